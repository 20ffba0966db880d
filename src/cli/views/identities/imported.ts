/** The results of importing users, policies and bucket settings. */
import type { BucketImport, ImportedEntries, ImportReport } from '../../../shared/client/index.js';

const KINDS = {
  policies: 'policies',
  users: 'users',
  groups: 'groups',
  serviceAccounts: 'service accounts',
  userPolicies: 'policies for users',
  groupPolicies: 'policies for groups',
  stsPolicies: 'policies for sts',
} as const satisfies Record<keyof ImportedEntries, string>;

const VERBS = { skipped: 'Skipped', removed: 'Removed', added: 'Added', failed: 'Failed to add' } as const;

/** A line for each kind of entry: `Added users: alice, bob`. */
export function importText(report: ImportReport): string {
  const lines = (Object.keys(VERBS) as (keyof typeof VERBS)[]).flatMap((outcome) =>
    (Object.keys(KINDS) as (keyof typeof KINDS)[]).flatMap((kind) => {
      const names = (report[outcome]?.[kind] ?? []).flatMap(nameOf).sort();
      return names.length === 0 ? [] : [`${VERBS[outcome]} ${KINDS[kind]}: ${names.join(', ')}`];
    }),
  );
  return lines.join('\n');
}

export const hasFailures = ({ failed = {} }: ImportReport): boolean =>
  Object.values(failed).some((entries) => entries !== null && entries.length > 0);

const nameOf = (entry: string | Readonly<Record<string, unknown>>): readonly string[] =>
  typeof entry === 'string' ? [entry] : typeof entry['name'] === 'string' ? [entry['name']] : Object.keys(entry);

const SETTINGS = {
  olock: 'object lock',
  versioning: 'versioning',
  policy: 'policy',
  tagging: 'tags',
  sse: 'encryption',
  lifecycle: 'lifecycle',
  notification: 'events',
  quota: 'quota',
  cors: 'CORS rules',
} as const satisfies Record<Exclude<keyof BucketImport, 'error'>, string>;

type ImportedBuckets = Readonly<Record<string, BucketImport>>;

/** How many buckets were imported completely, and why the others were not. */
export function importedBucketsText(buckets: ImportedBuckets): string {
  const names = Object.keys(buckets).sort();
  const failures = names.map((name) => failuresOf(name, buckets[name] ?? {}));
  const whole = failures.filter((lines) => lines.length === 0).length;
  return [`${whole}/${names.length} buckets were imported successfully.`, ...failures.flat()].join('\n');
}

export const hasFailedBuckets = (buckets: ImportedBuckets): boolean =>
  Object.entries(buckets).some(([name, bucket]) => failuresOf(name, bucket).length > 0);

function failuresOf(name: string, bucket: BucketImport): string[] {
  const parts = (Object.keys(SETTINGS) as (keyof typeof SETTINGS)[]).flatMap((part) => {
    const error = bucket[part]?.error;
    return error === undefined ? [] : [`Failed to set ${SETTINGS[part]} of ${name}: ${error}`];
  });
  return bucket.error === undefined ? parts : [`Failed to import ${name}: ${bucket.error}`, ...parts];
}
