/** The stored tier configuration: an ordinary object, encrypted with SSE-S3 if the server has a KMS. */
import { Readable } from 'node:stream';
import { isStorageError, type OuterLock } from '../../shared/base/index.js';
import { Content, isTransformed, NewContent, type Kms } from '../../engine/content/index.js';
import { encodeTierConfig, parseTierConfig, SYSTEM_VOLUME, type Tier } from '../../shared/format/index.js';
import type { Store } from '../../engine/store/index.js';

const TIERS_PATH = 'config/tier-config.bin';
const NAME = { bucket: SYSTEM_VOLUME, key: TIERS_PATH };

export type ConfigStore = Pick<Store, 'open' | 'put'>;

export async function readTierConfig(store: ConfigStore, kms: Kms | undefined): Promise<ReadonlyMap<string, Tier>> {
  try {
    const object = await store.open(SYSTEM_VOLUME, TIERS_PATH, {});
    const content = isTransformed(object.info) ? await Content.open(object.info, NAME, { kms }) : undefined;
    const chunks: Uint8Array[] = [];
    for await (const chunk of content?.read((range) => object.read(range)) ?? object.read())
      chunks.push(Uint8Array.from(chunk));
    return parseTierConfig(Buffer.concat(chunks));
  } catch (error) {
    if (isStorageError(error, 'object-not-found', 'delete-marker', 'bucket-not-found')) return new Map();
    throw error;
  }
}

export async function writeTierConfig(
  store: ConfigStore,
  kms: Kms | undefined,
  tiers: ReadonlyMap<string, Tier>,
  outerLock?: OuterLock,
): Promise<void> {
  const bytes = encodeTierConfig(tiers);
  const content = await NewContent.ofObject({ encryption: kms && { kind: 'SSE-S3' } }, NAME, kms);
  const { body, finalize } = content.keep(
    { size: bytes.length, stream: Readable.from([bytes]), digests: ['md5'] },
    (digests) => ({ etag: Buffer.from(digests.get('md5') ?? []).toString('hex') }),
  );
  const metaUser = new Map([['content-type', 'application/octet-stream']]);
  await store.put(SYSTEM_VOLUME, TIERS_PATH, body, { metaUser, finalize, outerLock });
}
