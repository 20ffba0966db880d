/** Object and bucket event types, as named in notification rules and event records. */

const KINDS = {
  ObjectCreated: [
    'CompleteMultipartUpload',
    'Copy',
    'Post',
    'Put',
    'PutRetention',
    'PutLegalHold',
    'PutTagging',
    'DeleteTagging',
  ],
  ObjectRemoved: ['Delete', 'DeleteMarkerCreated', 'NoOP', 'DeleteAllVersions'],
  ObjectAccessed: ['Get', 'Head', 'GetRetention', 'GetLegalHold', 'Attributes'],
  ObjectRestore: ['Post', 'Completed'],
  ObjectTransition: ['Failed', 'Complete'],
  Replication: [
    'OperationFailedReplication',
    'OperationCompletedReplication',
    'OperationNotTracked',
    'OperationMissedThreshold',
    'OperationReplicatedAfterThreshold',
  ],
  BucketCreated: ['*'],
  BucketRemoved: ['*'],
  LifecycleDelMarkerExpiration: ['Delete'],
  Scanner: ['ManyVersions', 'LargeVersions', 'BigPrefix'],
} as const;

type Kind = keyof typeof KINDS;
export type EventName = { [K in Kind]: `s3:${K}:${(typeof KINDS)[K][number]}` }[Kind];

/** MinIO rejects the `*` wildcard for these kinds. */
const ONE_BY_ONE: readonly string[] = ['LifecycleDelMarkerExpiration', 'Scanner'];

const NAMES: ReadonlySet<string> = new Set(
  Object.entries(KINDS).flatMap(([kind, what]) => [
    ...what.map((name) => `s3:${kind}:${name}`),
    ...(ONE_BY_ONE.includes(kind) ? [] : [`s3:${kind}:*`]),
  ]),
);

/** The event type for the result of a deletion. */
export function removalEvent(
  { isDeleteMarker, wasMissing }: { readonly isDeleteMarker: boolean; readonly wasMissing?: true },
  /** The version ID in the request; undefined if the object was deleted without one. */
  versionId: string | undefined,
): EventName {
  if (wasMissing === true) return 's3:ObjectRemoved:NoOP';
  return isDeleteMarker && versionId === undefined ? 's3:ObjectRemoved:DeleteMarkerCreated' : 's3:ObjectRemoved:Delete';
}

/** True for an event name, or a pattern that ends in `*`. */
export const isEventPattern = (text: string): boolean => NAMES.has(text);

/** The first sentence is Amazon's wording, which clients search for. */
export const unknownEventMessage = (name: string): string =>
  `A specified event is not supported for notifications. Unknown event type ${JSON.stringify(name.slice(0, 80))}.`;

export const isEventIn = (name: EventName, patterns: readonly string[]): boolean =>
  patterns.some((pattern) => pattern === name || (pattern.endsWith('*') && name.startsWith(pattern.slice(0, -1))));
