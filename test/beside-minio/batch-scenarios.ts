/** Generated histories of writes and batch jobs, and what they leave in a bucket. Uses the AWS SDK, not mts's client. */
import {
  CopyObjectCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  GetObjectTaggingCommand,
  ListObjectVersionsCommand,
  PutObjectCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import fc from 'fast-check';

const KEYS = ['logs/a', 'logs/b c+ü', 'logs2', 'data/a'];

const write = fc.record({
  action: fc.constantFrom('put', 'put', 'put', 'put', 'relabel', 'delete'),
  key: fc.constantFrom(...KEYS),
  // Few bodies, so that different objects often have the same ETag.
  body: fc.constantFrom('one', 'two', 'three'),
  label: fc.constantFrom('red', 'blue'),
  checksum: fc.constantFrom(undefined, 'CRC32', 'SHA256'),
});
export type Write = typeof write extends fc.Arbitrary<infer T> ? T : never;

const writes = (minLength: number): fc.Arbitrary<Write[]> => fc.array(write, { minLength, maxLength: 7 });

const rule = fc.record(
  {
    type: fc.constantFrom('object', 'object', 'deleted'),
    name: fc.constantFrom('*a', 'logs*', '*'),
    purge: fc.record({ retainVersions: fc.constantFrom(0, 1, 2) }),
  },
  { requiredKeys: ['type'], noNullPrototype: true },
);

const scenario = fc.record({
  type: fc.constantFrom('minio', 'minio', 's3'),
  /** `late`: enabled after the first writes, so that the bucket has null versions. */
  sourceVersioning: fc.constantFrom('never', 'never', 'always', 'late'),
  isTargetVersioned: fc.constantFrom(true, true, false),
  prefix: fc.constantFrom('', '', 'logs', 'logs/', '/logs/', ['logs/', 'data/']),
  targetPrefix: fc.constantFrom('', '', 'copy', 'copy/'),
  filter: fc.constantFrom(
    {},
    {},
    { tags: [{ key: 'label', value: 'r*' }] },
    { metadata: [{ key: 'x-amz-meta-label', value: 'blue' }] },
  ),
  rules: fc.array(rule, { minLength: 1, maxLength: 2 }),
  /** Written before versioning is enabled. */
  earlyOnSource: writes(2),
  earlyOnTarget: writes(0),
  /** Rounds of writes to the source. The batch job runs after each round. */
  rounds: fc.array(writes(4), { minLength: 2, maxLength: 3 }),
});

const KINDS = ['push', 'pull', 'push', 'expire'] as const;

export type Scenario = (typeof scenario extends fc.Arbitrary<infer T> ? T : never) & {
  readonly kind: (typeof KINDS)[number];
};

/** Leaves out the jobs that MinIO refuses or gets wrong. */
export function scenarioOf(seed: number): Scenario {
  const drawn = fc.sample(fc.noBias(scenario), { seed, numRuns: 1 })[0]!;
  const kind = KINDS[seed % KINDS.length]!;
  const { type, sourceVersioning, isTargetVersioned, prefix, filter } = drawn;
  return {
    ...drawn,
    kind,
    // Bucket replication needs versioning on both sides.
    ...(kind === 'expire' && { sourceVersioning: 'always', earlyOnTarget: [] }),
    isTargetVersioned: isTargetVersioned || kind === 'expire' || (type === 'minio' && sourceVersioning !== 'never'),
    // MinIO inverts the filters of a pull, and with a filter it pushes noncurrent versions over the current one.
    filter: kind === 'push' && type === 'minio' ? filter : {},
    // With a leading slash in the prefix, MinIO's pull finds nothing, and its expire job matches names with the slash.
    prefix: prefix === '/logs/' && kind !== 'push' ? 'logs/' : prefix,
  };
}

export interface Bucket {
  readonly s3: S3Client;
  readonly name: string;
}

export async function apply({ s3, name: Bucket }: Bucket, all: readonly Write[], prefix = ''): Promise<void> {
  for (const { action, key, body, label, checksum } of all) {
    const Key = prefix + key;
    const described = { Bucket, Key, Metadata: { label }, ContentType: `text/${label}` };
    const exists = async (): Promise<boolean> =>
      (await contentsOf({ s3, name: Bucket }, Key))[Key]?.[0]?.body !== undefined;
    if (action === 'put')
      await s3.send(
        new PutObjectCommand({ ...described, Body: body, Tagging: `label=${label}`, ChecksumAlgorithm: checksum }),
      );
    else if (!(await exists())) continue;
    else if (action === 'delete') await s3.send(new DeleteObjectCommand({ Bucket, Key }));
    else {
      const CopySource = `${Bucket}/${encodeURIComponent(Key)}`;
      await s3.send(new CopyObjectCommand({ ...described, CopySource, MetadataDirective: 'REPLACE' }));
    }
  }
}

/** A delete marker has only an ID. */
export interface Stored {
  readonly id: string;
  readonly body?: string;
  readonly labels?: string;
  readonly tag?: string | undefined;
  readonly checksum?: string | undefined;
}

/** The versions of each key, newest first. */
export type Contents = Record<string, Stored[]>;

export async function contentsOf({ s3, name: Bucket }: Bucket, Prefix = ''): Promise<Contents> {
  const { Versions = [], DeleteMarkers = [] } = await s3.send(new ListObjectVersionsCommand({ Bucket, Prefix }));
  const listed = [...Versions, ...DeleteMarkers].sort(
    (a, b) => Number(b.IsLatest) - Number(a.IsLatest) || Number(b.LastModified) - Number(a.LastModified),
  );
  const contents: Contents = {};
  for (const entry of listed) {
    const { Key = '', VersionId: id = '' } = entry;
    const versions = (contents[Key] ??= []);
    if (DeleteMarkers.includes(entry)) {
      versions.push({ id });
      continue;
    }
    const version = { Bucket, Key, VersionId: id };
    const object = await s3.send(new GetObjectCommand({ ...version, ChecksumMode: 'ENABLED' }));
    const body = await object.Body!.transformToString();
    const { TagSet } = await s3.send(new GetObjectTaggingCommand(version));
    const labels = [object.ContentType, object.Metadata?.['label']].join(' ');
    versions.push({
      id,
      body,
      labels,
      tag: TagSet?.[0]?.Value,
      checksum: object.ChecksumCRC32 ?? object.ChecksumSHA256,
    });
  }
  return contents;
}
