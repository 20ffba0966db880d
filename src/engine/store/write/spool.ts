/**
 * Stores a request body on the drives temporarily, such as an archive that is to be extracted into objects. The body is
 * written as the part files of a transaction that is never staged or committed. So it never appears as an object, and
 * crash recovery removes any files that are left.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { freeMemory } from '../../../shared/base/index.js';
import { writeQuorum } from '../../cluster/index.js';
import { NULL_VERSION_ID, SYSTEM_VOLUME, type ObjectVersion } from '../../../shared/format/index.js';
import { objectRef, type StoreContext } from '../context.js';
import { StripeReader } from '../read/stripe-reader.js';
import { storedPart } from '../read/stored-part.js';
import type { Body, SpooledBody } from '../types.js';
import { setForNewVersion } from './full-pool.js';
import { BodyReader } from '../encode/body-reader.js';
import { shapeFor } from '../commit/shape.js';
import { chargeUpload, stripedNeeds } from '../encode/upload-charge.js';
import { ShardWriters } from '../encode/shard-writers.js';
import { writeStripes } from '../encode/stripe-writer.js';

/**
 * The objects made from the body may require server-side encryption, so the body must not reach the drives unencrypted.
 * Its key exists only in memory.
 */
const CIPHER = 'aes-256-ctr';

/** Throws size-mismatch, aborted, write-quorum, storage-full, and what the body throws. */
export async function spoolBody(
  context: StoreContext,
  bucket: string,
  key: string,
  source: Pick<Body, 'size' | 'stream'>,
  signal: AbortSignal | undefined,
): Promise<SpooledBody> {
  const secret = [randomBytes(32), randomBytes(16)] as const;
  const body = { size: source.size, stream: encrypted(source.stream, ...secret), digests: [] };
  const ref = objectRef(bucket, key);
  const set = await setForNewVersion(context, ref, body.size);
  const { erasure } = shapeFor(set, ref, undefined);
  const [transaction, dataDir] = [context.random.uuid(), context.random.uuid()];
  const quorum = writeQuorum(erasure.dataShards, erasure.parityShards);
  const target = { bucket, key, drives: set.drives, quorum, transaction, dataDir, partNumber: 1 };
  const needs = { ...stripedNeeds(set.drives.length, body.size), startsOthers: true };
  const release = await chargeUpload(needs, ref, signal);
  const writers = new ShardWriters(context.driveQueues, target);
  const reader = new BodyReader(body, { bucket, key }, signal);
  let stripes: StripeReader | undefined;
  context.uploads.add(writers, set);

  async function discard(): Promise<void> {
    stripes?.close();
    context.uploads.delete(writers);
    await writers.abort();
    release();
  }

  async function* decrypted(size: number): AsyncGenerator<Uint8Array, void> {
    if (size === 0) return;
    const slots = writers.failures.flatMap((failure, slot) => (failure === undefined ? [slot] : []));
    const files = { set, slots, volume: SYSTEM_VOLUME, path: 'tmp', dataDir: `${transaction}.${dataDir}` };
    const version = { ...UNNAMED_VERSION, dataDir, erasure };
    const stored = storedPart({ ...files, version }, { number: 1, size, actualSize: size });
    stripes?.close();
    stripes = new StripeReader(stored, context.dataLatency);
    const decipher = createDecipheriv(CIPHER, ...secret);
    for await (const slice of stripes.read({ start: 0, length: size }, signal)) yield decipher.update(slice);
  }

  try {
    const { size } = await writeStripes(reader, body, { set, layout: erasure, writers });
    await writers.close();
    return { read: () => decrypted(size), discard };
  } catch (error) {
    await Promise.allSettled([reader.close(), discard()]);
    throw error;
  }
}

const UNNAMED_VERSION: Omit<ObjectVersion, 'dataDir' | 'erasure'> = {
  kind: 'object',
  versionId: NULL_VERSION_ID,
  modTimeNs: 0n,
  size: 0,
  parts: [],
  metaUser: new Map(),
  metaSys: new Map(),
};

async function* encrypted(stream: Body['stream'], key: Uint8Array, iv: Uint8Array): AsyncGenerator<Uint8Array, void> {
  const cipher = createCipheriv(CIPHER, key, iv);
  for await (const chunk of stream) {
    const bytes = cipher.update(chunk);
    yield bytes;
    freeMemory(bytes);
  }
}
