/**
 * Grants anonymous access by prefix. It writes the same bucket policy statements as `mts anonymous set`, and keeps the
 * policy's other statements.
 */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import {
  accessRules,
  withAccess,
  type BucketPolicy,
  type SettableAccess,
} from '../../../../shared/bucket/anonymous.js';
import type { Consent } from '../base/consent.js';
import { readDocument, replaceDocument } from '../base/documents.js';
import { pathOf } from '../base/s3.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { IconButton, Select } from '../ui/controls.js';
import { Problem } from '../ui/notes.js';
import { Filter } from './rules.js';

type Grant = Exclude<SettableAccess, 'private'>;

const grants = (): Readonly<Record<Grant, readonly [label: string, effect: string]>> => ({
  download: [t('Public read'), t('Anyone can list and download these objects.')],
  upload: [t('Public write'), t('Anyone can upload, overwrite and delete these objects.')],
  public: [t('Public read and write'), t('Anyone can list, download, upload, overwrite and delete these objects.')],
});

const parsePolicy = (text: string): BucketPolicy | undefined =>
  text === '' ? undefined : (JSON.parse(text) as BucketPolicy);

interface Rule {
  readonly prefix: string;
  readonly access: Grant;
}

const rulesIn = (bucket: string, policy: string): readonly Rule[] =>
  accessRules(parsePolicy(policy), bucket, '').flatMap(({ resource, access }) => {
    const prefix = resource.slice(bucket.length + 1, -1);
    return !resource.endsWith('*') || prefix === '' || access === 'custom' || access === 'private'
      ? []
      : [{ prefix, access }];
  });

const describe = ({ prefix, access }: Rule): JSX.Element => (
  <>
    <Filter conditions={[[t('Prefix'), prefix]]} />
    <p>{grants()[access][1]}</p>
  </>
);

function problemOf(prefix: string): string | undefined {
  // A policy reads `*` and `?` as wildcards and `${` as a variable, and would grant access beyond the prefix.
  if (/[*?]|\$\{/.test(prefix)) return t('A prefix cannot contain wildcards or variables. Use a custom policy.');
  // The prefixes `/album/` and `album/ ` look like `album/`, but match none of the objects under `album/`.
  if (/^[/\s]|\s$/.test(prefix)) return t('A prefix cannot start with a slash, or start or end with a space.');
  return undefined;
}

interface PrefixesProps {
  readonly bucket: string;
  readonly policy: string;
  readonly onChange: () => Promise<void>;
}

export function Prefixes({ bucket, policy, onChange }: PrefixesProps): JSX.Element {
  const [draft, setDraft] = useState<Rule>({ prefix: '', access: 'download' });
  const rules = rulesIn(bucket, policy);
  const path = pathOf(bucket, '', { policy: '' });
  const read = (signal: AbortSignal): Promise<string> => readDocument(path, signal);
  const apply = async (consent: Consent, seen: string, prefix: string, access: SettableAccess): Promise<void> => {
    const next = withAccess(parsePolicy(seen), bucket, prefix, access);
    await replaceDocument(consent, path, seen, next === undefined ? '' : JSON.stringify(next));
    await onChange();
  };
  const others = t('The other statements of the bucket policy still apply.');
  const add = (event: Event): void => {
    event.preventDefault();
    confirmAction({
      title: t('Change access to {bucket}?', { bucket }),
      action: t('Add prefix'),
      read,
      subject: () => describe(draft),
      consequences: () => [
        t('This applies to every key that starts with the prefix. No credentials are needed.'),
        others,
      ],
      run: (consent, seen) =>
        apply(consent, seen, draft.prefix, draft.access).then(() => setDraft({ ...draft, prefix: '' })),
    });
  };
  const remove = (rule: Rule): void =>
    confirmAction({
      title: t('Remove this rule?'),
      action: t('Remove'),
      read,
      subject: () => describe(rule),
      consequences: () => [others],
      run: (consent, seen) => apply(consent, seen, rule.prefix, 'private'),
    });
  const problem = problemOf(draft.prefix);
  return (
    <>
      {rules.length === 0 && (
        <p class="rules hint">
          {policy === '' ? t('No rules.') : t('No prefix rules. The bucket policy above applies.')}
        </p>
      )}
      {rules.length > 0 && (
        <ul class="rules">
          {rules.map((rule) => (
            <li key={rule.prefix}>
              <div>{describe(rule)}</div>
              <IconButton
                icon="close"
                label={t('Remove prefix {name}', { name: rule.prefix })}
                onClick={() => remove(rule)}
              />
            </li>
          ))}
        </ul>
      )}
      <form class="joined" onSubmit={add}>
        <input
          aria-label={t('Prefix')}
          placeholder={t('Prefix, such as logs/')}
          aria-invalid={problem !== undefined}
          value={draft.prefix}
          onInput={(event) => setDraft({ ...draft, prefix: event.currentTarget.value })}
        />
        <Select
          label={t('Permission')}
          value={draft.access}
          options={Object.entries(grants()).map(([name, [label]]) => [name, label])}
          onChange={(access) => setDraft({ ...draft, access })}
        />
        <button type="submit" disabled={draft.prefix === '' || problem !== undefined}>
          {t('Add prefix')}
        </button>
      </form>
      {problem !== undefined && <Problem error={new Error(problem)} />}
    </>
  );
}
