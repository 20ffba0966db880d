/** Bucket settings that are a single choice each: versioning, quota, default encryption and default retention. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { findBucket, quotaOf, adminRequest, type Bucket } from '../base/admin.js';
import { harmless, type Consent } from '../base/consent.js';
import { expectUnchanged, readDocument, replaceDocument, useDocument } from '../base/documents.js';
import { size } from '../base/format.js';
import { useAction, type Loaded } from '../base/load.js';
import { parse, pathOf } from '../base/s3.js';
import { t } from '../base/text.js';
import { parseVersioning } from '../base/versioning.js';
import { confirmAction } from '../ui/confirm.js';
import { Select } from '../ui/controls.js';
import { Pending, Problem } from '../ui/notes.js';
import { textIn } from './rules.js';

export interface PartProps<T> {
  readonly bucket: T;
  readonly onChange: () => void;
}

export interface Setting {
  readonly loaded: Loaded<string>;
  /** Rejects if the document has changed since it was loaded. Pass it to `confirmAction` as `read`. */
  readonly read: (signal: AbortSignal) => Promise<void>;
  /** Replaces the document, unless it has changed since it was loaded. */
  readonly save: (consent: Consent, next: string) => Promise<void>;
}

/** Loads and saves one configuration document of a bucket. `name` is its S3 subresource, such as `versioning`. */
export function useSetting(bucket: string, name: string, onChange: () => void): Setting {
  const path = pathOf(bucket, '', { [name]: '' });
  const loaded = useDocument(path);
  return {
    loaded,
    read: async (signal) => expectUnchanged(loaded.value, await readDocument(path, signal)),
    save: async (consent, next) => {
      await replaceDocument(consent, path, loaded.value ?? '', next);
      await loaded.reload();
      onChange();
    },
  };
}

interface SwitchProps {
  readonly label: string;
  readonly isOn: boolean;
  readonly onEnable: () => Promise<void>;
  /**
   * Called when the user turns the switch off. The callback is expected to ask for confirmation, so the switch stays on
   * until `isOn` changes.
   */
  readonly onDisable: () => void;
  readonly isFixed?: boolean;
}

export function Switch({ label, isOn, onEnable, onDisable, isFixed }: SwitchProps): JSX.Element {
  const { isBusy, error, run } = useAction();
  return (
    <>
      <label class="switch">
        <input
          type="checkbox"
          role="switch"
          checked={isOn || isBusy}
          disabled={isBusy || isFixed === true}
          onChange={(event) => {
            event.currentTarget.checked = true;
            if (isOn) onDisable();
            else run(onEnable);
          }}
        />
        {label}
      </label>
      {error !== undefined && <Problem error={error} />}
    </>
  );
}

export function Versioning({ bucket: { name, details }, onChange }: PartProps<Bucket>): JSX.Element {
  const { loaded, read, save } = useSetting(name, 'versioning', onChange);
  if (loaded.value === undefined || loaded.error !== undefined) return <Pending of={loaded} />;
  const { status, excludedPrefixes } = parseVersioning(loaded.value);
  const set = (consent: Consent, next: string): Promise<void> =>
    save(consent, `<VersioningConfiguration><Status>${next}</Status></VersioningConfiguration>`);
  const suspend = (): void =>
    confirmAction({
      title: t('Suspend versioning?'),
      action: t('Suspend'),
      read,
      consequences: () => [
        t('Existing versions are kept. Objects written from now on are lost permanently when overwritten or deleted.'),
        excludedPrefixes.length > 0 && t('The list of excluded prefixes is discarded.'),
      ],
      run: (consent) => set(consent, 'Suspended'),
    });
  return (
    <>
      <Switch
        label={t('Enable versioning')}
        isOn={status === 'enabled'}
        isFixed={details.locking}
        onEnable={() => set(harmless('keeps more versions'), 'Enabled')}
        onDisable={suspend}
      />
      {details.locking && <p class="hint">{t('Versioning cannot be suspended on a bucket with Object Lock.')}</p>}
      {status === 'unversioned' && <p class="hint">{t('Once enabled, versioning can only be suspended.')}</p>}
      {status === 'suspended' && <p class="hint">{t('Versioning is suspended. Existing versions are kept.')}</p>}
      {textIn(parse(loaded.value).documentElement, 'ExcludeFolders') === 'true' && (
        <p class="hint">{t('Folder objects are excluded from versioning.')}</p>
      )}
      {excludedPrefixes.length > 0 && (
        <p class="hint">{t('Excluded from versioning: {prefixes}', { prefixes: excludedPrefixes.join(', ') })}</p>
      )}
    </>
  );
}

const GIB = 1024 ** 3;

export function Quota({ bucket, onChange }: PartProps<Bucket>): JSX.Element {
  const { name } = bucket;
  const known = quotaOf(bucket);
  const shown = known === 0 ? '' : String(Number((known / GIB).toPrecision(6)));
  const [text, setText] = useState(shown);
  useEffect(() => setText(shown), [shown]);
  const { isBusy, error, run } = useAction();
  const bytes = Math.ceil(Number(text) * GIB);
  const read = async (signal: AbortSignal): Promise<void> => {
    const current = await findBucket(name, signal);
    expectUnchanged(known, current && quotaOf(current));
  };
  const apply = async (): Promise<void> => {
    await adminRequest('PUT', 'set-bucket-quota', { bucket: name }, { quota: bytes, size: bytes, quotatype: 'hard' });
    onChange();
  };
  const save = (event: Event): void => {
    event.preventDefault();
    if (bytes > bucket.size) return run((closed) => read(closed).then(apply));
    confirmAction({
      title: bytes === 0 ? t('Remove the quota?') : t('Set the quota to {size}?', { size: size(bytes) }),
      action: t('Save'),
      read,
      consequences: () => [
        bytes === 0
          ? t('The bucket can then grow without limit.')
          : t('The bucket already holds {size}, so all uploads will be rejected.', { size: size(bucket.size) }),
      ],
      run: apply,
    });
  };
  return (
    <form onSubmit={save}>
      <span class="joined">
        <input
          type="number"
          min="0"
          step="any"
          aria-label={t('Quota in GiB')}
          placeholder={t('No quota')}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <span class="unit">GiB</span>
        <button type="submit" disabled={isBusy || !(bytes >= 0) || text === shown || bytes === known}>
          {t('Save')}
        </button>
      </span>
      {known > 0 && <p class="hint">{t('{used} of {size} used', { used: size(bucket.size), size: size(known) })}</p>}
      {error !== undefined && <Problem error={error} />}
    </form>
  );
}

const SSE = `<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>`;

export function Encryption({ bucket, onChange }: PartProps<string>): JSX.Element {
  const { loaded, read, save } = useSetting(bucket, 'encryption', onChange);
  if (loaded.value === undefined || loaded.error !== undefined) return <Pending of={loaded} />;
  const root = parse(loaded.value).documentElement;
  const key = textIn(root, 'KMSMasterKeyID');
  const kind = textIn(root, 'SSEAlgorithm') === 'AES256' ? 'SSE-S3' : 'SSE-KMS';
  const current = key === '' ? kind : t('{kind} with key {name}', { kind, name: key });
  const disable = (): void =>
    confirmAction({
      title: t('Disable default encryption?'),
      action: t('Disable'),
      read,
      subject: () => current,
      consequences: () => [t('New objects are no longer encrypted by default. Existing objects stay encrypted.')],
      run: (consent) => save(consent, ''),
    });
  return (
    <>
      <Switch
        label={t('Encrypt new objects')}
        isOn={loaded.value !== ''}
        onEnable={() => save(harmless('adds a setting'), SSE)}
        onDisable={disable}
      />
      {loaded.value !== '' && <p class="hint">{current}</p>}
    </>
  );
}

interface DefaultRetention {
  /** Empty, GOVERNANCE or COMPLIANCE. */
  readonly mode: string;
  readonly period: string;
  readonly unit: 'Days' | 'Years';
}

export const retentionModes = (none: string): [string, string][] =>
  Object.entries({ '': none, GOVERNANCE: t('Governance'), COMPLIANCE: t('Compliance') });

function retentionIn(text: string): DefaultRetention {
  const root = parse(text).documentElement;
  const unit = Number(textIn(root, 'Years')) > 0 ? 'Years' : 'Days';
  return { mode: textIn(root, 'Mode'), period: textIn(root, unit), unit };
}

function explain({ mode, period, unit }: DefaultRetention): string {
  const count = Number(period);
  const values = { period: unit === 'Years' ? t('{count|year|years}', { count }) : t('{count|day|days}', { count }) };
  if (mode === '') return t('New object versions are not locked by default.');
  return mode === 'COMPLIANCE'
    ? t(
        'Compliance mode: for {period}, no user, including root, can delete a new object version or shorten its retention.',
        values,
      )
    : t(
        'Governance mode: for {period}, only users with s3:BypassGovernanceRetention can delete a new object version or shorten its retention.',
        values,
      );
}

export function Retention({ bucket, onChange }: PartProps<string>): JSX.Element {
  const { loaded, read, save } = useSetting(bucket, 'object-lock', onChange);
  const [edited, setDraft] = useState<DefaultRetention>();
  if (loaded.value === undefined || loaded.error !== undefined) return <Pending of={loaded} />;
  const current = retentionIn(loaded.value);
  const draft = edited ?? current;
  const { mode, period, unit } = draft;
  const submit = (event: Event): void => {
    event.preventDefault();
    const rule =
      mode === ''
        ? ''
        : `<Rule><DefaultRetention><Mode>${mode}</Mode><${unit}>${Number(period)}</${unit}></DefaultRetention></Rule>`;
    const document = `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>${rule}</ObjectLockConfiguration>`;
    confirmAction({
      title: t('Change the default retention?'),
      action: t('Save'),
      read,
      consequences: () => [explain(draft), t('Existing object versions keep their retention.')],
      run: (consent) => save(consent, document).then(() => setDraft(undefined)),
    });
  };
  return (
    <form onSubmit={submit}>
      <span class="joined">
        <Select
          label={t('Retention mode')}
          value={mode}
          options={retentionModes(t('None'))}
          onChange={(chosen) => setDraft({ ...draft, mode: chosen })}
        />
        <input
          type="number"
          class="short"
          min="1"
          max={unit === 'Years' ? '100' : '36500'}
          aria-label={t('Retention period')}
          disabled={mode === ''}
          value={period}
          onInput={(event) => setDraft({ ...draft, period: event.currentTarget.value })}
        />
        <Select
          class="short"
          label={t('Unit')}
          disabled={mode === ''}
          value={unit}
          options={Object.entries({ Days: t('days'), Years: t('years') })}
          onChange={(chosen) => setDraft({ ...draft, unit: chosen })}
        />
        <button type="submit" disabled={explain(draft) === explain(current) || (mode !== '' && !(Number(period) >= 1))}>
          {t('Save')}
        </button>
      </span>
      <p class="hint">{explain(current)}</p>
    </form>
  );
}
