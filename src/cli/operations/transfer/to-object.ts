/** Copies a source into an object with its description. A property that the bucket refuses is left out and reported. */
import { getOrInsert, PUT_SIZE_MAX } from '../../../shared/base/index.js';
import {
  checksumAlgorithmOf,
  descriptionHeaders,
  headWithChecksum,
  isS3Error,
  isTransient,
  remoteLayout,
  type S3,
  type VersionDescription,
  type VersionOrigin,
} from '../../../shared/client/index.js';
import type { TransferContext } from './context.js';
import { locationName, type RemoteLocation } from './location.js';
import { changedHeaders, describeSource, type LocalEntry, type PropertyOptions } from './metadata.js';
import { ObjectSink } from './sink/object-sink.js';
import { ServerCopy } from './sink/server-copy.js';
import { ObjectSource } from './source/object-source.js';
import type { Source } from './source/source.js';
import { transfer, type Evidence, type TransferOptions } from './transfer.js';

interface ObjectCopy extends PropertyOptions, TransferOptions {
  readonly keepsExisting?: boolean | undefined;
  readonly isOnOneServer: boolean;
  readonly origin: VersionOrigin | undefined;
}

type Wanted = VersionDescription & { readonly checksum?: string | undefined };

interface Optional {
  readonly name: string;
  /** Matches the code or message with which servers refuse the property. */
  readonly refusal: RegExp;
  /** A bucket that refuses one value may accept another. */
  readonly valueIn: (wanted: Wanted) => string | undefined;
  readonly without: Partial<Wanted>;
}

export const LOCK_PROPERTY = 'retention or legal hold';

/** If an error names no property, they are given up in this order. */
const OPTIONAL: readonly Optional[] = [
  { name: LOCK_PROPERTY, refusal: /object.?lock/i, valueIn: ({ lock }) => lock && 'on', without: { lock: undefined } },
  {
    name: 'KMS key',
    refusal: /kms|encryption/i,
    valueIn: ({ encryption }) => encryption?.kmsKey,
    without: { encryption: { kind: 'SSE-KMS' } },
  },
  {
    name: 'storage class',
    refusal: /storage.?class/i,
    valueIn: ({ storageClass }) => storageClass,
    without: { storageClass: undefined },
  },
  {
    name: 'checksum',
    refusal: /^(?:Invalid|NotImplemented).*checksum/i,
    valueIn: ({ checksum }) => checksum,
    without: { checksum: undefined },
  },
  {
    name: 'encryption',
    refusal: /kms|encryption/i,
    valueIn: ({ encryption }) => encryption?.kind,
    without: { encryption: undefined },
  },
];

interface BucketFacts {
  /** The properties, with their values, that the bucket has refused by name. */
  readonly refused: Set<string>;
  /** The headers for which a copy was inspected. */
  readonly inspected: Set<string>;
  encrypts?: Promise<boolean>;
}

const buckets = new WeakMap<S3, Map<string, BucketFacts>>();

function factsOf({ s3, bucket }: RemoteLocation): BucketFacts {
  const ofServer = buckets.get(s3) ?? new Map<string, BucketFacts>();
  buckets.set(s3, ofServer);
  return getOrInsert(ofServer, bucket, () => ({ refused: new Set(), inspected: new Set() }));
}

export async function copyToObject(
  source: ObjectSource | (Source & LocalEntry),
  target: RemoteLocation,
  options: ObjectCopy,
  context: TransferContext,
): Promise<Evidence> {
  const isServerSide =
    source instanceof ObjectSource && options.isOnOneServer && source.state !== '' && source.sizeBytes !== undefined;
  const { keepsExisting, origin } = options;
  if (!(source instanceof ObjectSource) || options.isPreserving !== true) {
    if (isServerSide) return transfer(source, new ServerCopy(source, target, options, context), context, options);
    const headers = { ...descriptionHeaders(await describeSource(source, options)), ...changedHeaders(options) };
    return transfer(source, new ObjectSink(target, { headers, keepsExisting, origin }, context), context, options);
  }
  return withAccepted(await wantedOf(source, target, options, context), target, context, async (wanted) => {
    if (isServerSide) {
      const copy = new ServerCopy(
        source,
        target,
        { ...options, description: wanted, checksum: wanted.checksum },
        context,
      );
      return transfer(source, copy, context, options);
    }
    const { sizeBytes: size = Infinity } = source;
    const version = { ...source.location, signal: context.signal, headers: { 'if-match': `"${source.state}"` } };
    const layout =
      wanted.checksum && size < Infinity ? await remoteLayout(version, await source.head(), { size }) : undefined;
    // The checksum of an object without parts can be verified only in one request.
    const hasWholeChecksum = layout?.checksum !== undefined && !layout.parts;
    // A version keeps its ETag only if it is uploaded as its original was.
    const partCount = origin && Number(/-(\d+)$/.exec(source.state)?.[1] ?? 0);
    const isWhole = size <= PUT_SIZE_MAX && (hasWholeChecksum || partCount === 0 || partCount === 1);
    const isOnePart = isWhole && partCount === 1 && !hasWholeChecksum && !context.isMultipartDisabled;
    const own = isWhole ? { ...context, isMultipartDisabled: true } : context;
    const headers = { ...descriptionHeaders(wanted), ...changedHeaders(options) };
    const etag = origin && (await opaqueEtag(source, wanted));
    const sink = new ObjectSink(
      target,
      { headers, keepsExisting, origin, etag, isOnePart, layout, keepsParts: true },
      own,
    );
    const evidence = await transfer(source, sink, own, options);
    if (wanted.checksum && !sink.hasChecksum)
      context.onLoss(
        'checksum',
        locationName(target),
        'it does not apply to the parts of the copy. --checksum computes a new one',
      );
    return evidence;
  });
}

/** The source's ETag, if it results from an encryption that the copy gets too. */
async function opaqueEtag(source: ObjectSource, { encryption }: Wanted): Promise<string | undefined> {
  if (encryption === undefined) return undefined;
  const { headers } = await source.head();
  const algorithm = headers['x-amz-server-side-encryption'];
  if (algorithm !== (encryption.kind === 'SSE-KMS' ? 'aws:kms' : 'AES256')) return undefined;
  return algorithm === 'aws:kms' || (await source.parts()) !== undefined ? source.state : undefined;
}

/** Flags and the default encryption of the target's bucket take precedence over the source. */
async function wantedOf(
  source: ObjectSource,
  target: RemoteLocation,
  options: ObjectCopy,
  context: TransferContext,
): Promise<Wanted> {
  const { s3, bucket, key } = target;
  const [description, head] = [await describeSource(source, options), await source.head()];
  const isSameBucket = options.isOnOneServer && source.location.bucket === bucket;
  const encrypts = async (): Promise<boolean> =>
    s3.encryptionStamp(bucket, key) !== '' ||
    (!isSameBucket &&
      (factsOf(target).encrypts ??= s3.encryptionOf(bucket).then(
        ({ algorithm }) => algorithm !== '',
        () => false,
      )));
  if ('x-amz-server-side-encryption-customer-algorithm' in head.headers && !(await encrypts()))
    context.onLoss('encryption', locationName(target), '--enc-c has no key for it');
  return {
    ...description,
    storageClass: options.storageClass === undefined ? description.storageClass : undefined,
    encryption: description.encryption && !(await encrypts()) ? description.encryption : undefined,
    checksum: context.checksum === undefined ? checksumAlgorithmOf(head) : undefined,
  };
}

/** Calls `write` with fewer properties until the server accepts them. */
async function withAccepted(
  all: Wanted,
  target: RemoteLocation,
  context: TransferContext,
  write: (wanted: Wanted) => Promise<Evidence>,
): Promise<Evidence> {
  const { refused } = factsOf(target);
  let wanted = all;
  const idOf = ({ name, valueIn }: Optional): string => `${name} ${valueIn(all)}`;
  for (const each of OPTIONAL) if (refused.has(idOf(each))) wanted = { ...wanted, ...each.without };
  const dropped: { readonly property: Optional; readonly reason: string; readonly isNamed: boolean }[] = [];
  for (;;) {
    try {
      const evidence = await write(wanted);
      for (const { property, reason, isNamed } of dropped) {
        if (isNamed) refused.add(idOf(property));
        context.onLoss(property.name, locationName(target), `the server refuses it (${reason})`);
      }
      await inspect(target, wanted, evidence, context);
      return evidence;
    } catch (error) {
      if (!isS3Error(error) || isTransient(error)) throw error;
      const sent = OPTIONAL.filter(({ valueIn }) => valueIn(wanted) !== undefined);
      const named = sent.find(({ refusal }) => refusal.test(`${error.code} ${error.message}`));
      const property = named ?? (['AccessDenied', 'NotImplemented'].includes(error.code) ? sent[0] : undefined);
      if (property === undefined) throw error;
      dropped.push({ property, reason: error.message, isNamed: named !== undefined });
      wanted = { ...wanted, ...property.without };
    }
  }
}

/** Some services ignore what they do not support, so the first copy with each header is read back. */
async function inspect(
  target: RemoteLocation,
  wanted: Wanted,
  { targetState }: Evidence,
  context: TransferContext,
): Promise<void> {
  const { inspected } = factsOf(target);
  const names = Object.keys(descriptionHeaders({ ...wanted, tags: '' })).filter(
    (name) => !name.startsWith('x-amz-meta-'),
  );
  if (wanted.checksum) names.push(`x-amz-checksum-${wanted.checksum.toLowerCase()}`);
  const open = names.filter((name) => !inspected.has(name) && !name.endsWith('-context'));
  if (open.length === 0) return;
  for (const name of open) inspected.add(name);
  // The copy is complete, even if this user cannot read it.
  const head = await headWithChecksum({ ...target, signal: context.signal }).catch(() => undefined);
  if (head?.etag !== targetState) return;
  for (const name of open)
    if (!(name in head.headers))
      context.onLoss(
        name.startsWith('x-amz-checksum-') ? 'checksum' : `${name} header`,
        locationName(target),
        'the server accepted it, but does not return it',
      );
}
