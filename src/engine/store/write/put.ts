/** PutObject: small objects go into xl.meta, larger ones stripe by stripe into part files; both become visible by a transaction. */
import { freeMemory, LARGE_BUFFER_BYTES, StorageError } from '../../../shared/base/index.js';
import { writeQuorum, type ErasureSet, type Held } from '../../cluster/index.js';
import {
  INLINE_DATA_KEY,
  NULL_VERSION_ID,
  encodeVersion,
  withShardIndex,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import { createDigest } from '../../../shared/hash/index.js';
import { BodyReader } from '../encode/body-reader.js';
import {
  checkPrecondition,
  lockName,
  modTimeAfter,
  nextModTime,
  objectRef,
  withLock,
  type ObjectRef,
  type StoreContext,
} from '../context.js';
import { encodeInline } from '../encode/inline-shards.js';
import { rejectIfReplacingLocked } from '../locks.js';
import type { ChangeRecorder } from './change-recorder.js';
import { setForNewVersion } from './full-pool.js';
import { markedIfOlder, supersedeOtherPools } from './superseded.js';
import { writeOnlyCopy } from './only-copy.js';
import { hasSpareShard, isHealable, restoreRedundancy } from './redundancy.js';
import { reportingRemoval, type RemovalObserver } from './removed-bytes.js';
import { isInlineSize, shapeFor, storageClassMeta, type Shape } from '../commit/shape.js';
import { chargeUpload, stripedNeeds } from '../encode/upload-charge.js';
import { ShardWriters } from '../encode/shard-writers.js';
import { UNTHREADED_DIGEST_BYTES_MAX, writeStripes } from '../encode/stripe-writer.js';
import { runTransaction, type DriveChange, type TransactionResult } from '../commit/transaction.js';
import { currentVersioning, type KeyVersioning } from './versioning.js';
import type { Body, BodyMetadata, ObjectInfo, PutOptions } from '../types.js';

type VersionedPut = PutOptions &
  RemovalObserver & { readonly versioning: KeyVersioning; readonly recorder?: ChangeRecorder };

/**
 * An upload that is stored inline needs this multiple of its size in memory: the data is held as shards, and again in
 * the messages to the drives.
 */
const INLINE_COPIES = 4;
/**
 * An inline upload that needs at most this much memory does not reserve it with `chargeUpload`. The memory that was
 * reserved for the request itself is enough.
 */
const UNCHARGED_BYTES_MAX = 128 * 1024;

const INLINE_MARK = [INLINE_DATA_KEY, Buffer.from('true')] as const;

/**
 * Stores an object. Nothing is visible until the whole body has arrived, `finalize` has accepted it and a quorum of drives
 * has it. Throws object-name-invalid, object-name-too-long, bucket-not-found, size-mismatch, aborted, object-locked,
 * write-quorum, storage-full, and what the body, `finalize` and the precondition throw.
 */
export async function putObject(
  context: StoreContext,
  bucket: string,
  key: string,
  body: Body,
  options: VersionedPut,
): Promise<ObjectInfo> {
  const ref = objectRef(bucket, key);
  const reader = new BodyReader(body, { bucket, key }, options.signal);
  let release: (() => void) | undefined;
  try {
    const size = body.size ?? body.clientSize;
    const set = await setForNewVersion(context, ref, size, options.origin);
    const shape = shapeFor(set, ref, options.storageClass);
    const put = { context, ref, set, shape, options };
    const isInline = isInlineSize(size, shape.erasure, await currentVersioning(options.versioning));
    const needs = isInline ? { bytes: INLINE_COPIES * (size ?? 0), files: 0 } : stripedNeeds(set.drives.length, size);
    if (!isInline || needs.bytes > UNCHARGED_BYTES_MAX) release = await chargeUpload(needs, ref, options.signal);
    return await (isInline ? putInline(put, reader, body) : putStriped(put, reader, body));
  } finally {
    release?.();
    await reader.close().catch(() => undefined);
  }
}

interface Put {
  readonly context: StoreContext;
  readonly ref: ObjectRef;
  readonly set: ErasureSet;
  readonly shape: Shape;
  readonly options: VersionedPut;
}

async function putInline(put: Put, reader: BodyReader, body: Body): Promise<ObjectInfo> {
  const bytes = await reader.readAll();
  const digest = createDigest(body.digests, { threaded: bytes.length > UNTHREADED_DIGEST_BYTES_MAX });
  await digest.update(bytes);
  const bodyMetadata = put.options.finalize(await digest.finish(), bytes.length);
  const committed = commitInline(put, bytes, bodyMetadata);
  // The body can be freed, because the shards are copies.
  if (bytes.length >= LARGE_BUFFER_BYTES) freeMemory(bytes);
  return committed;
}

function commitInline(put: Put, bytes: Uint8Array, bodyMetadata: BodyMetadata): Promise<ObjectInfo> {
  const streams = encodeInline(bytes, put.shape.erasure);
  return commit(put, {
    size: bytes.length,
    dataDir: put.context.random.uuid(),
    transaction: put.context.random.uuid(),
    bodyMetadata,
    inline: streams,
  });
}

async function putStriped(put: Put, reader: BodyReader, body: Body): Promise<ObjectInfo> {
  const { context, ref, set, shape, options } = put;
  const transaction = context.random.uuid();
  const dataDir = context.random.uuid();
  const { dataShards, parityShards } = shape.erasure;
  const quorum = writeQuorum(dataShards, parityShards);
  const { bucket, key } = ref;
  const writers = new ShardWriters(context.driveQueues, {
    bucket,
    key,
    drives: set.drives,
    quorum,
    transaction,
    dataDir,
    partNumber: 1,
  });
  context.uploads.add(writers, set);
  let isStaging = false;
  try {
    const target = { set, layout: shape.erasure, writers };
    const { size, digests } = await writeStripes(reader, body, target);
    const bodyMetadata = options.finalize(digests, size);
    if (size === 0) return await commitInline(put, new Uint8Array(), bodyMetadata);
    await writers.close();
    const onStaging = (): void => {
      isStaging = true;
    };
    return await commit(put, { size, dataDir, transaction, bodyMetadata, failures: writers.failures, onStaging });
  } finally {
    context.uploads.delete(writers);
    // Staging is the first phase of the transaction. Once it has begun, the transaction decides whether the part files
    // are removed or kept, so they must not be removed here.
    if (!isStaging) await writers.abort();
  }
}

interface Written {
  readonly size: number;
  readonly dataDir: string;
  readonly transaction: string;
  readonly bodyMetadata: BodyMetadata;
  /** Shard streams by shard index, where the data is inline. */
  readonly inline?: readonly Uint8Array[];
  /** By position in the set: why a drive has no part file. */
  readonly failures?: readonly (StorageError | undefined)[];
  /** Called when the transaction takes ownership of the part files. */
  readonly onStaging?: () => void;
}

async function commit(put: Put, written: Written): Promise<ObjectInfo> {
  const { context, ref, set, options } = put;
  const { bucket, key, path } = ref;
  const work = async (lock: Held): Promise<readonly [ObjectInfo, TransactionResult]> => {
    if (options.signal?.aborted === true)
      throw new StorageError('aborted', `The client disconnected while uploading ${key}`, { bucket, key });
    if (options.precondition !== undefined) await checkPrecondition(context, ref, options.precondition);
    if (options.origin?.versionId !== undefined) await rejectIfReplacingLocked(context, ref, options.origin.versionId);
    const versioning = await currentVersioning(options.versioning);
    const isNew = options.origin?.versionId === undefined && versioning === 'enabled';
    const versionId = isNew ? context.random.uuid() : (options.origin?.versionId ?? NULL_VERSION_ID);
    const place = { ref, set, lock, versionId: isNew ? undefined : versionId };
    const others = await supersedeOtherPools(context, place, options.origin?.modTimeNs);
    const modTimeNs = options.origin?.modTimeNs ?? nextModTime(context, key, versionId, others.newestNs);
    let version = markedIfOlder(newVersion(put, written, { versionId, modTimeNs }), others);
    if (options.recorder !== undefined) version = await options.recorder.created(version);
    const { dataShards, parityShards, distribution } = version.erasure;
    const changes = (newestModTimeNs: bigint | undefined): DriveChange[] => {
      // Make the new version later than the key's newest one. The exception is a version that brings its time from its
      // origin, such as a replica: it keeps that time, which determines its position among the versions.
      if (newestModTimeNs !== undefined && options.origin?.modTimeNs === undefined)
        version = { ...version, modTimeNs: modTimeAfter(key, versionId, newestModTimeNs) };
      const entry = encodeVersion(version, { shardIndex: 1 });
      return set.drives.map((_, slot) => {
        const shardIndex = distribution[slot] ?? 0;
        const inline = written.inline?.[shardIndex - 1];
        return (
          written.failures?.[slot] ?? {
            kind: 'put',
            entry: withShardIndex(entry, shardIndex),
            isLimited: true,
            ...(inline && { inline }),
          }
        );
      });
    };
    const write = (): Promise<TransactionResult> => {
      written.onStaging?.();
      return runTransaction(
        context.driveQueues,
        {
          bucket,
          key,
          id: written.transaction,
          drives: set.drives,
          volume: bucket,
          path,
          changes,
          ...(options.origin?.modTimeNs === undefined && { modTimeNs: () => version.modTimeNs }),
          quorum: writeQuorum(dataShards, parityShards),
          lock,
          what: `Writing ${key}`,
        },
        context.log,
      );
    };
    const copy = { ...place, isAlone: others.areEmpty, record: version };
    const result = await reportingRemoval(context, copy, options, () => writeOnlyCopy(context, copy, write));
    return [{ key, ...version, isLatest: true }, result];
  };
  const [info, { missed, unreachable }] = await withLock(context, lockName(ref), work, options.signal);
  const version = { set, ref, erasure: put.shape.erasure, lacking: missed };
  // If the version would not survive the loss of one more shard, heal the drives that were only briefly unreachable
  // before responding. Drives that are full or failing are not retried, which would slow every write in vain.
  if (!hasSpareShard(version) && unreachable.some((slot) => isHealable(context, set, slot)))
    await restoreRedundancy(context, version);
  return info;
}

function newVersion(
  put: Put,
  written: Written,
  { versionId, modTimeNs }: Pick<ObjectVersion, 'versionId' | 'modTimeNs'>,
): ObjectVersion {
  const { shape, options } = put;
  const { size, dataDir, bodyMetadata, inline } = written;
  return {
    kind: 'object',
    versionId,
    modTimeNs,
    size,
    dataDir,
    erasure: shape.erasure,
    parts: [
      {
        number: 1,
        size,
        actualSize: bodyMetadata.clientSize ?? size,
        ...(bodyMetadata.index !== undefined && { index: bodyMetadata.index }),
      },
    ],
    metaUser: new Map([
      ...options.metaUser,
      ...storageClassMeta(options.storageClass),
      ...(bodyMetadata.metaUser ?? []),
      ['etag', bodyMetadata.etag],
    ]),
    metaSys: new Map([
      ...shape.metaSys,
      ...(options.metaSys ?? []),
      ...(bodyMetadata.metaSys ?? []),
      ...(inline ? [INLINE_MARK] : []),
    ]),
  };
}
