/** Anonymous access to a bucket: one of the usual presets, or a custom bucket policy. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { expectUnchanged } from '../base/documents.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { Select } from '../ui/controls.js';
import { Pending } from '../ui/notes.js';
import { PolicyText, problemOf } from '../ui/policy-text.js';
import { useSetting, type PartProps, type Setting } from './parts.js';
import { Prefixes } from './prefixes.js';
import { Section } from './section.js';

type Choice = 'none' | 'download' | 'upload' | 'public' | 'custom';

/** The actions of each preset, as `mts anonymous set` and `mc anonymous set` write them. */
const GRANTS: Readonly<
  Record<
    Exclude<Choice, 'none' | 'custom'>,
    { readonly bucket: readonly string[]; readonly objects: readonly string[] }
  >
> = {
  download: { bucket: ['s3:GetBucketLocation', 's3:ListBucket'], objects: ['s3:GetObject'] },
  upload: {
    bucket: ['s3:GetBucketLocation', 's3:ListBucketMultipartUploads'],
    objects: ['s3:AbortMultipartUpload', 's3:DeleteObject', 's3:ListMultipartUploadParts', 's3:PutObject'],
  },
  public: {
    bucket: ['s3:GetBucketLocation', 's3:ListBucket', 's3:ListBucketMultipartUploads'],
    objects: [
      's3:AbortMultipartUpload',
      's3:DeleteObject',
      's3:GetObject',
      's3:ListMultipartUploadParts',
      's3:PutObject',
    ],
  },
};

function policyFor(bucket: string, choice: keyof typeof GRANTS): string {
  const { bucket: ofBucket, objects } = GRANTS[choice];
  const statement = (actions: readonly string[], resource: string): object => ({
    Effect: 'Allow',
    Principal: { AWS: ['*'] },
    Action: actions,
    Resource: [`arn:aws:s3:::${resource}`],
  });
  const document = {
    Version: '2012-10-17',
    Statement: [statement(ofBucket, bucket), statement(objects, `${bucket}/*`)],
  };
  return JSON.stringify(document, null, 2);
}

/**
 * A canonical form of a policy, for comparing policies: one sorted line for each combination of action and resource,
 * with the other fields of its statement except `Sid`.
 */
function grantsOf(text: string): string {
  const { Statement = [] } = JSON.parse(text) as { Statement?: Readonly<Record<string, unknown>>[] };
  const lines = [Statement].flat().flatMap(({ Effect, Principal, Action, Resource, Condition, ...rest }) => {
    const principal = (Principal as { AWS?: unknown } | undefined)?.AWS ?? Principal;
    return [Action]
      .flat()
      .flatMap((action) =>
        [Resource]
          .flat()
          .map((one) =>
            JSON.stringify([Effect, [principal].flat(), action, one, Condition ?? {}, { ...rest, Sid: '' }]),
          ),
      );
  });
  return [...new Set(lines)].sort().join('\n');
}

/** The preset that grants exactly what the policy grants, to everyone and on the whole bucket; otherwise `custom`. */
function choiceOf(bucket: string, text: string): Choice {
  if (text === '') return 'none';
  const presets = Object.keys(GRANTS) as (keyof typeof GRANTS)[];
  return presets.find((name) => grantsOf(policyFor(bucket, name)) === grantsOf(text)) ?? 'custom';
}

const choices = (): Readonly<Record<Choice, readonly [label: string, effect: string]>> => ({
  none: [t('Private'), t('The bucket has no policy. Anonymous requests are denied.')],
  download: [t('Public read'), t('Anyone can list and download all objects without credentials.')],
  upload: [t('Public write'), t('Anyone can upload, overwrite and delete objects without credentials.')],
  public: [
    t('Public read and write'),
    t('Anyone can list, download, upload, overwrite and delete objects without credentials.'),
  ],
  custom: [t('Custom policy'), t('The bucket policy determines access, including access without credentials.')],
});

/** Two sections that edit the same bucket policy: access to the whole bucket, and access by prefix. */
export function AnonymousAccess({
  bucket,
  mayChange,
  onChange,
}: PartProps<string> & { readonly mayChange: boolean | undefined }): JSX.Element {
  const { loaded, read, save } = useSetting(bucket, 'policy', onChange);
  const value = loaded.error === undefined ? loaded.value : undefined;
  return (
    <>
      <Section
        mayChange={mayChange}
        title={t('Anonymous access')}
        about={t('The bucket policy controls what clients can do without credentials.')}
      >
        {value === undefined ? (
          <Pending of={loaded} />
        ) : (
          <Policy bucket={bucket} value={value} read={read} save={save} />
        )}
      </Section>
      {value !== undefined && (
        <Section
          mayChange={mayChange}
          title={t('Public prefixes')}
          about={t('Allow anonymous access to part of the bucket. This edits the bucket policy.')}
        >
          <Prefixes bucket={bucket} policy={value} onChange={() => loaded.reload().then(onChange)} />
        </Section>
      )}
    </>
  );
}

interface PolicyProps extends Omit<Setting, 'loaded'> {
  readonly bucket: string;
  readonly value: string;
}

function Policy({ bucket, value, read, save }: PolicyProps): JSX.Element {
  // `basis` is the policy as it was when the user began to edit `text`. It can differ from `value`, which is reloaded
  // when the section for prefixes changes the policy.
  const [draft, setDraft] = useState<{ readonly choice?: Choice; readonly text?: string; readonly basis?: string }>({});
  const current = choiceOf(bucket, value);
  const stored = value === '' ? '' : JSON.stringify(JSON.parse(value), null, 2);
  const { choice = current, text = stored || policyFor(bucket, 'download'), basis = value } = draft;
  const submit = (event: Event): void => {
    event.preventDefault();
    const next = choice === 'none' ? '' : choice === 'custom' ? text : policyFor(bucket, choice);
    confirmAction({
      title: t('Change access to {bucket}?', { bucket }),
      action: t('Save'),
      read: async (signal) => {
        if (choice === 'custom') expectUnchanged(basis, value);
        await read(signal);
      },
      consequences: () => [
        choices()[choice][1],
        current === 'custom' &&
          choice !== 'custom' &&
          t('The current custom policy is discarded, including its Deny statements.'),
      ],
      run: (consent) => save(consent, next).then(() => setDraft({})),
    });
  };
  const isBlocked = choice === 'custom' ? text === stored || problemOf(text) !== undefined : choice === current;
  return (
    <form onSubmit={submit}>
      <span class="joined">
        <Select
          label={t('Access policy')}
          value={choice}
          options={Object.entries(choices()).map(([name, [label]]) => [name, label])}
          onChange={(chosen) => setDraft({ ...draft, choice: chosen })}
        />
        <button type="submit" disabled={isBlocked}>
          {t('Save')}
        </button>
      </span>
      <p class="hint">{choices()[current][1]}</p>
      {choice === 'custom' && (
        <PolicyText
          label={t('Bucket policy')}
          value={text}
          onChange={(typed) => setDraft({ ...draft, text: typed, basis })}
        />
      )}
    </form>
  );
}
