/** Copies a source into an object with its description. A property that the bucket refuses is left out and reported. */
import { getOrInsert, PUT_SIZE_MAX, shell, UsageError } from '../../../shared/base/index.js';
import {
  checksumAlgorithmOf,
  descriptionHeaders,
  headWithChecksum,
  isS3Error,
  isTransient,
  remoteLayout,
  type ObjectHead,
  type S3,
  type VersionDescription,
  type VersionOrigin,
} from '../../../shared/client/index.js';
import type { TransferContext } from './context.js';
import { Unprotected } from './errors.js';
import { storedAttributes, TIME_HEADER } from './file-attributes.js';
import { defaultEncryption, isSameServer, keptEncryption } from './kept-encryption.js';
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
  readonly isMove?: boolean;
  readonly origin: VersionOrigin | undefined;
  /** The modification time to store, unless the copy gets one from its source. */
  readonly timeMs?: number | undefined;
  /** The target has the content already, so a copy without its protection would gain nothing. */
  readonly hasContent?: boolean | undefined;
}

/** `loss` is thrown once the copy is stored. */
type Wanted = VersionDescription & { readonly checksum?: string | undefined; readonly loss?: Error | undefined };

interface Optional {
  readonly name: string;
  /** Matches the code or message with which servers refuse the property. */
  readonly refusal: RegExp;
  /** A bucket that refuses one value may accept another. */
  readonly valueIn: (wanted: Wanted) => string | undefined;
  readonly without: Partial<Wanted>;
  /** A copy that lacks it counts as a failure. */
  readonly isProtection?: boolean;
}

/** The headers of SSE-C begin like it. */
const ENCRYPTION_HEADER = 'x-amz-server-side-encryption';
const ENCRYPTION_REFUSAL = /kms|encryption/i;

const MOVE_REMEDY = 'Give that server a KMS, or use `mts cp` and then `mts rm` to keep only an unencrypted copy.';

export const LOCK_PROPERTY = 'retention or legal hold';

/** If an error names no property, they are given up in this order. */
const OPTIONAL: readonly Optional[] = [
  {
    name: LOCK_PROPERTY,
    refusal: /object.?lock/i,
    valueIn: ({ lock }) => lock && 'on',
    without: { lock: undefined },
    isProtection: true,
  },
  {
    name: 'KMS key',
    refusal: ENCRYPTION_REFUSAL,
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
    refusal: ENCRYPTION_REFUSAL,
    valueIn: ({ encryption }) => encryption?.kind,
    without: { encryption: undefined },
    isProtection: true,
  },
];

interface BucketFacts {
  /** The properties, with their values, that the bucket has refused by name, and its reasons. */
  readonly refused: Map<string, string>;
  /** The headers for which a copy was inspected, and whether it lacked them. */
  readonly inspected: Map<string, Promise<boolean>>;
}

const buckets = new WeakMap<S3, Map<string, BucketFacts>>();

function factsOf({ s3, bucket }: RemoteLocation): BucketFacts {
  const ofServer = buckets.get(s3) ?? new Map<string, BucketFacts>();
  buckets.set(s3, ofServer);
  return getOrInsert(ofServer, bucket, () => ({ refused: new Map(), inspected: new Map() }));
}

export async function copyToObject(
  source: ObjectSource | (Source & LocalEntry),
  target: RemoteLocation,
  given: ObjectCopy,
  context: TransferContext,
): Promise<Evidence> {
  const options = await withTime(source, given);
  const isServerSide =
    source instanceof ObjectSource && options.isOnOneServer && source.state !== '' && source.sizeBytes !== undefined;
  const { keepsExisting, origin } = options;
  if (!(source instanceof ObjectSource) || options.isPreserving !== true) {
    const write = async ({ encryption }: Pick<Wanted, 'encryption'>): Promise<Evidence> => {
      const own = { ...options, encryption };
      if (isServerSide) return transfer(source, new ServerCopy(source, target, own, context), context, options);
      const headers = { ...descriptionHeaders(await describeSource(source, options)), ...changedHeaders(own) };
      return transfer(source, new ObjectSink(target, { headers, keepsExisting, origin }, context), context, options);
    };
    const encryption =
      source instanceof ObjectSource ? await keptEncryption(source, target, context.signal) : undefined;
    const wanted = encryption && { headers: {}, tags: '', encryption };
    // Another server may have no KMS. A copy there is like a download, but a move would leave only the plain object.
    if (wanted && source instanceof ObjectSource && !isSameServer(source, target))
      return withAccepted(wanted, target, options.isMove === true ? 'refuse' : 'warn', context, write, MOVE_REMEDY);
    const evidence = await write({ encryption }).catch((error: unknown) => {
      throw encryption !== undefined && isS3Error(error) && ENCRYPTION_REFUSAL.test(`${error.code} ${error.message}`)
        ? encryptionRefused(target, error)
        : error;
    });
    await inspect(target, wanted, evidence, context);
    return evidence;
  }
  const all = await wantedOf(source, target, options, context);
  return withAccepted(all, target, options.hasContent === true ? 'refuse' : 'fail', context, async (wanted) => {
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

const encryptionRefused = ({ alias, bucket }: RemoteLocation, { message }: Error): UsageError =>
  new UsageError(
    `The server refuses a copy with the encryption of its source (${message}).`,
    shell`To choose another, add --enc-s3 ${`${alias}/${bucket}`}, or --enc-kms with a key.`,
  );

async function withTime(source: ObjectSource | LocalEntry, options: ObjectCopy): Promise<ObjectCopy> {
  const { timeMs, metadata, isPreserving } = options;
  if (timeMs === undefined) return options;
  const hasTime =
    source instanceof ObjectSource ? storedAttributes((await source.head()).headers)?.mtimeMs : isPreserving;
  return hasTime ? options : { ...options, metadata: { [TIME_HEADER]: (timeMs / 1000).toFixed(6), ...metadata } };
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
    s3.encryptionStamp(bucket, key) !== '' || (!isSameBucket && (await defaultEncryption(target)) !== undefined);
  const despiteDefault = async (): Promise<Wanted['encryption']> =>
    isSameServer(source, target) ? keptEncryption(source, target, context.signal) : undefined;
  const lacksKey = 'x-amz-server-side-encryption-customer-algorithm' in head.headers && !(await encrypts());
  const hidden = options.omitsLock ? undefined : await checkLockVisible(source, locationName(target), context);
  return {
    ...description,
    loss: lacksKey ? new Unprotected(locationName(target), 'encryption', '--enc-c has no key for it') : hidden,
    storageClass: options.storageClass === undefined ? description.storageClass : undefined,
    encryption: description.encryption && ((await encrypts()) ? await despiteDefault() : description.encryption),
    checksum: context.checksum === undefined ? checksumAlgorithmOf(head) : undefined,
  };
}

export const locksOf = async ({ location }: Pick<ObjectSource, 'location'>): Promise<string> =>
  (await import('../object-lock/hidden.js')).lockVisibility(location);

/** Returns the failure if the server hides the lock of `source` from this user, and warns if its bucket may have none. */
export async function checkLockVisible(
  source: ObjectSource,
  copy: string,
  { onLoss }: Pick<TransferContext, 'onLoss'>,
): Promise<Unprotected | undefined> {
  const locks = await locksOf(source);
  const reason = 'reading it requires s3:GetObjectRetention and s3:GetObjectLegalHold';
  if (locks === 'unknown') onLoss(`${LOCK_PROPERTY}, if the source has one`, copy, reason);
  return locks === 'hidden' ? new Unprotected(copy, LOCK_PROPERTY, reason) : undefined;
}

/**
 * Calls `write` with fewer properties until the server accepts them.
 * @param ifUnprotected for a copy without its lock or encryption: `refuse` throws Unprotected instead of writing it, `fail`
 * throws after writing it, and `warn` only reports it
 */
async function withAccepted(
  all: Wanted,
  target: RemoteLocation,
  ifUnprotected: 'refuse' | 'fail' | 'warn',
  context: TransferContext,
  write: (wanted: Wanted) => Promise<Evidence>,
  remedy?: string,
): Promise<Evidence> {
  const { refused } = factsOf(target);
  const idOf = ({ name, valueIn }: Optional): string => `${name} ${valueIn(all)}`;
  const isRequired = ({ isProtection }: Optional): boolean => isProtection === true && ifUnprotected !== 'warn';
  const dropped = OPTIONAL.flatMap((property) => {
    const reason = refused.get(idOf(property));
    return reason === undefined ? [] : { property, reason, isNamed: true };
  });
  for (;;) {
    const wanted = dropped.reduce((rest, { property }) => ({ ...rest, ...property.without }), all);
    const lost = dropped.find(({ property }) => isRequired(property));
    const loss = lost ? new Unprotected(locationName(target), lost.property.name, lost.reason, remedy) : all.loss;
    if (loss !== undefined && ifUnprotected === 'refuse') throw loss;
    try {
      const evidence = await write(wanted);
      for (const { property, reason, isNamed } of dropped) {
        if (isNamed) refused.set(idOf(property), reason);
        if (!isRequired(property)) context.onLoss(property.name, locationName(target), reason);
      }
      await inspect(target, wanted, evidence, context);
      if (loss !== undefined) throw loss;
      return evidence;
    } catch (error) {
      if (!isS3Error(error) || isTransient(error)) throw error;
      const sent = OPTIONAL.filter(({ valueIn }) => valueIn(wanted) !== undefined);
      const named = sent.find(({ refusal }) => refusal.test(`${error.code} ${error.message}`));
      const property = named ?? (['AccessDenied', 'NotImplemented'].includes(error.code) ? sent[0] : undefined);
      if (property === undefined) throw error;
      dropped.push({ property, reason: `the server refuses it (${error.message})`, isNamed: named !== undefined });
    }
  }
}

/** Some services ignore what they do not support, so the first copy with each header is read back. Throws Unprotected. */
async function inspect(
  target: RemoteLocation,
  wanted: Wanted | undefined,
  { targetState }: Evidence,
  context: TransferContext,
): Promise<void> {
  const { inspected } = factsOf(target);
  const headers = wanted === undefined ? {} : descriptionHeaders({ ...wanted, tags: '' });
  const names = Object.keys(headers).filter((name) => !name.startsWith('x-amz-meta-'));
  if (wanted?.checksum) names.push(`x-amz-checksum-${wanted.checksum.toLowerCase()}`);
  if (target.s3.encryptionStamp(target.bucket, target.key) !== '') names.push(ENCRYPTION_HEADER);
  let reading: Promise<ObjectHead | undefined> | undefined;
  for (const name of names.filter((each) => !inspected.has(each) && !each.endsWith('-context'))) {
    // The copy is complete, even if this user cannot read it.
    reading ??= headWithChecksum({ ...target, signal: context.signal }).catch(() => undefined);
    inspected.set(
      name,
      reading.then(
        (head) => head?.etag === targetState && !Object.keys(head.headers).some((each) => each.startsWith(name)),
      ),
    );
  }
  const [copy, reason] = [locationName(target), 'the server accepted it, but does not return it'];
  for (const name of names) {
    if ((await inspected.get(name)) !== true) continue;
    if (name === ENCRYPTION_HEADER) throw new Unprotected(copy, 'encryption', reason, "Check the server's KMS.");
    // A server also omits the lock for a user who may not read it.
    if (name.startsWith('x-amz-object-lock-') && ['none', 'visible'].includes(await locksOf({ location: target })))
      throw new Unprotected(copy, LOCK_PROPERTY, reason);
    context.onLoss(name.startsWith('x-amz-checksum-') ? 'checksum' : `${name} header`, copy, reason);
  }
}
