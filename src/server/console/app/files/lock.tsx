/** The retention and legal hold of one object version. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { expectUnchanged, readDocument, useDocument } from '../base/documents.js';
import { fullTime, localTime } from '../base/format.js';
import { onObject, usePermissions } from '../base/permissions.js';
import { parse, pathOf, put } from '../base/s3.js';
import { t } from '../base/text.js';
import { retentionModes, Switch } from '../bucket/parts.js';
import { textIn } from '../bucket/rules.js';
import { confirmAction } from '../ui/confirm.js';
import { Editable, Select } from '../ui/controls.js';
import { Pending, showToast } from '../ui/notes.js';

interface LockProps {
  readonly bucket: string;
  readonly objectKey: string;
  /** Required even for the latest version, so that a change never applies to a version that was uploaded later. */
  readonly versionId: string;
}

/**
 * Reads the legal hold and the retention with their own S3 calls. HeadObject also returns them, but silently omits them
 * if the user may not read them, which would look as if they were not set.
 */
export function Lock({ bucket, objectKey, versionId }: LockProps): JSX.Element {
  const needs = (action: string) => [onObject(action, bucket, objectKey, versionId)];
  const may = usePermissions({ hold: needs('s3:PutObjectLegalHold'), retain: needs('s3:PutObjectRetention') });
  return (
    <>
      <Editable isAllowed={may.hold}>
        <LegalHold path={pathOf(bucket, objectKey, { 'legal-hold': '', versionId })} />
      </Editable>
      <Editable isAllowed={may.retain}>
        <Retention path={pathOf(bucket, objectKey, { retention: '', versionId })} />
      </Editable>
    </>
  );
}

function LegalHold({ path }: { readonly path: string }): JSX.Element {
  const loaded = useDocument(path);
  if (loaded.value === undefined || loaded.error !== undefined) return <Pending of={loaded} />;
  const set = async (status: 'ON' | 'OFF'): Promise<void> => {
    await put(path, `<LegalHold><Status>${status}</Status></LegalHold>`);
    await loaded.reload();
  };
  const release = (): void =>
    confirmAction({
      title: t('Remove the legal hold?'),
      action: t('Remove'),
      read: async (signal) => expectUnchanged(loaded.value, await readDocument(path, signal)),
      consequences: () => [t('Users and lifecycle rules can then delete this version, unless it is under retention.')],
      run: () => set('OFF'),
    });
  const isOn = textIn(parse(loaded.value).documentElement, 'Status') === 'ON';
  return (
    <>
      <Switch label={t('Legal hold')} isOn={isOn} onEnable={() => set('ON')} onDisable={release} />
      {isOn && (
        <p class="hint">{t('While the hold is on, no user can delete this version, whatever its retention.')}</p>
      )}
    </>
  );
}

interface Period {
  /** Empty, GOVERNANCE or COMPLIANCE. */
  readonly mode: string;
  /** A time that `Date` parses; without a zone it is local. */
  readonly until: string;
}

function explain({ mode, until }: Period): string {
  if (mode === '') return t('This version has no retention.');
  const values = { time: fullTime(until) };
  if (Date.parse(until) <= Date.now()) return t('The retention ended on {time}.', values);
  return mode === 'COMPLIANCE'
    ? t(
        'Compliance mode: until {time}, no user, including root, can delete this version or shorten its retention.',
        values,
      )
    : t(
        'Governance mode: until {time}, only users with s3:BypassGovernanceRetention can delete this version or shorten its retention.',
        values,
      );
}

function Retention({ path }: { readonly path: string }): JSX.Element {
  const loaded = useDocument(path);
  const [draft, setDraft] = useState<Partial<Period>>({});
  const seen = loaded.value;
  if (seen === undefined || loaded.error !== undefined) return <Pending of={loaded} />;
  const root = parse(seen).documentElement;
  const current: Period = { mode: textIn(root, 'Mode'), until: textIn(root, 'RetainUntilDate') };
  const { mode, until } = { ...current, ...draft };
  const active = Date.parse(current.until) > Date.now() ? current.mode : '';
  const isShorter = Date.parse(until) < Date.parse(current.until);
  const needsBypass = active === 'GOVERNANCE' && (mode !== active || isShorter);
  const isChanged = mode !== current.mode || (mode !== '' && Date.parse(until) !== Date.parse(current.until));
  const save = async (): Promise<void> => {
    const period =
      mode === '' ? '' : `<Mode>${mode}</Mode><RetainUntilDate>${new Date(until).toISOString()}</RetainUntilDate>`;
    const headers = needsBypass ? { 'x-amz-bypass-governance-retention': 'true' } : {};
    await put(path, `<Retention>${period}</Retention>`, { headers });
    await loaded.reload();
    setDraft({});
    showToast(t('Saved.'));
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    confirmAction({
      title: t('Change the retention of this version?'),
      action: t('Save'),
      read: async (signal) => expectUnchanged(seen, await readDocument(path, signal)),
      consequences: () => [
        mode === '' ? t('The version can then be deleted, unless it has a legal hold.') : explain({ mode, until }),
        needsBypass && t('This bypasses the current governance retention and requires s3:BypassGovernanceRetention.'),
      ],
      run: save,
    });
  };
  const earliest = active === 'COMPLIANCE' ? current.until : new Date(Date.now() + 60_000).toISOString();
  return (
    <>
      <p class="hint">{explain(current)}</p>
      <form class="joined" onSubmit={submit}>
        <Select
          label={t('Retention mode')}
          disabled={active === 'COMPLIANCE'}
          value={mode}
          options={retentionModes(t('No retention'))}
          onChange={(chosen) => setDraft({ ...draft, mode: chosen })}
        />
        {mode !== '' && (
          <input
            type="datetime-local"
            required
            min={localTime(earliest)}
            max="9999-01-01T00:00"
            aria-label={t('Retain until')}
            value={draft.until ?? localTime(current.until)}
            onInput={(event) => setDraft({ ...draft, until: event.currentTarget.value })}
          />
        )}
        <button type="submit" disabled={!isChanged}>
          {t('Save')}
        </button>
      </form>
    </>
  );
}
