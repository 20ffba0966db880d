/** A bucket's lifecycle rules, each with its whole filter and all of its actions. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useDocument } from '../base/documents.js';
import { size } from '../base/format.js';
import { escapeXml, parse, pathOf } from '../base/s3.js';
import { t } from '../base/text.js';
import { deletionConsequence, readVersioning } from '../base/versioning.js';
import { confirmAction } from '../ui/confirm.js';
import { Select, TextInput } from '../ui/controls.js';
import { Pending } from '../ui/notes.js';
import type { PartProps } from './parts.js';
import { addRule, Filter, Rules, tagCondition, textIn, type Condition, type RuleDocument } from './rules.js';

function conditionsOf(rule: Element): readonly Condition[] {
  const bytes = (name: string): string => (Number(textIn(rule, name)) > 0 ? size(Number(textIn(rule, name))) : '');
  return [
    [t('Prefix'), textIn(rule, 'Prefix')],
    ...[...rule.querySelectorAll('Tag')].map(tagCondition),
    [t('Larger than'), bytes('ObjectSizeGreaterThan')],
    [t('Smaller than'), bytes('ObjectSizeLessThan')],
  ];
}

/** The lines that describe one child element of a rule; none if the element is not an action. */
function describe(action: Element): readonly (string | false)[] {
  const date = textIn(action, 'Date').slice(0, 10);
  const days = textIn(action, 'Days, NoncurrentDays, DaysAfterInitiation');
  const when = date === '' ? t('after {count|day|days}', { count: Number(days) }) : t('on {date}', { date });
  const tier = textIn(action, 'StorageClass');
  const newer = Number(textIn(action, 'NewerNoncurrentVersions'));
  const kept = newer > 0 && t('Except the newest {count|noncurrent version|noncurrent versions}', { count: newer });
  switch (action.tagName) {
    case 'Expiration':
      return [
        days + date !== '' &&
          (textIn(action, 'ExpiredObjectAllVersions') === 'true'
            ? t('Permanently delete all versions {when}', { when })
            : t('Expire current versions {when}', { when })),
        textIn(action, 'ExpiredObjectDeleteMarker') === 'true' && t('Remove expired delete markers'),
      ];
    case 'NoncurrentVersionExpiration':
      return [t('Permanently delete noncurrent versions {when}', { when }), kept];
    case 'DelMarkerExpiration':
      return [t('Permanently delete all versions of deleted objects {when}', { when })];
    case 'AbortIncompleteMultipartUpload':
      return [t('Abort incomplete multipart uploads {when}', { when })];
    case 'Transition':
      return [t('Transition current versions to tier {tier} {when}', { tier, when })];
    case 'NoncurrentVersionTransition':
      return [t('Transition noncurrent versions to tier {tier} {when}', { tier, when }), kept];
    default:
      return [];
  }
}

function Rule({ rule }: { readonly rule: Element }): JSX.Element {
  const id = textIn(rule, 'ID');
  return (
    <>
      <Filter conditions={conditionsOf(rule)} />
      {textIn(rule, 'Status') === 'Disabled' && <span class="badge">{t('Disabled')}</span>}
      {[...rule.children].flatMap(describe).map((text) => text !== false && <p key={text}>{text}</p>)}
      {id !== '' && <p class="hint">ID: {id}</p>}
    </>
  );
}

interface Draft {
  readonly prefix: string;
  readonly days: string;
  readonly isNoncurrent: boolean;
}

const EMPTY: Draft = { prefix: '', days: '', isNoncurrent: false };

/** The XML of a new rule. The rule has no ID, so the server assigns a unique one. */
function ruleFrom({ prefix, days, isNoncurrent }: Draft): string {
  const action = isNoncurrent
    ? `<NoncurrentVersionExpiration><NoncurrentDays>${Number(days)}</NoncurrentDays></NoncurrentVersionExpiration>`
    : `<Expiration><Days>${Number(days)}</Days></Expiration>`;
  return `<Rule><Status>Enabled</Status><Filter><Prefix>${escapeXml(prefix)}</Prefix></Filter>${action}</Rule>`;
}

export function Lifecycle({ bucket, onChange }: PartProps<string>): JSX.Element {
  const path = pathOf(bucket, '', { lifecycle: '' });
  const loaded = useDocument(path);
  const [draft, setDraft] = useState<Draft>(EMPTY);
  if (loaded.value === undefined || loaded.error !== undefined) return <Pending of={loaded} />;
  const document: RuleDocument = {
    path,
    wrap: (rules) => (rules === '' ? '' : `<LifecycleConfiguration>${rules}</LifecycleConfiguration>`),
    onChange: () => loaded.reload().then(onChange),
  };
  const add = (event: Event): void => {
    event.preventDefault();
    const rule = ruleFrom(draft);
    confirmAction({
      title: t('Add this lifecycle rule?'),
      action: t('Add rule'),
      read: (signal) => readVersioning(bucket, signal),
      subject: () => <Rule rule={parse(rule).documentElement} />,
      consequences: (versioning) => [
        draft.prefix === '' && t('The rule has no prefix, so it applies to every object in {bucket}.', { bucket }),
        t('It also applies to existing objects. Those that are already due are deleted during the next scan.'),
        draft.isNoncurrent
          ? t('Deleting a version is permanent and cannot be undone.')
          : deletionConsequence(versioning, [{ key: draft.prefix, isFolder: true }]),
      ],
      run: (consent) => addRule(consent, document, rule).then(() => setDraft(EMPTY)),
    });
  };
  return (
    <>
      <Rules
        document={document}
        text={loaded.value}
        consequence={t('Its actions are no longer applied to any object.')}
      >
        {(rule) => <Rule rule={rule} />}
      </Rules>
      <form class="joined" onSubmit={add}>
        <Select
          label={t('Versions to expire')}
          value={draft.isNoncurrent ? 'noncurrent' : 'current'}
          options={Object.entries({ current: t('Current versions'), noncurrent: t('Noncurrent versions') })}
          onChange={(chosen) => setDraft({ ...draft, isNoncurrent: chosen === 'noncurrent' })}
        />
        <TextInput
          label={t('Prefix')}
          placeholder={t('Prefix, such as logs/')}
          value={draft.prefix}
          onChange={(prefix) => setDraft({ ...draft, prefix })}
        />
        <span class="joined">
          <input
            type="number"
            min="1"
            class="short"
            aria-label={t('Days')}
            value={draft.days}
            onInput={(event) => setDraft({ ...draft, days: event.currentTarget.value })}
          />
          <span class="unit">{t('days')}</span>
        </span>
        <button type="submit" disabled={!(Number(draft.days) >= 1)}>
          {t('Add rule')}
        </button>
      </form>
      <p class="hint">{t('This form adds expiration rules. Add transitions with mts ilm rule add.')}</p>
    </>
  );
}
