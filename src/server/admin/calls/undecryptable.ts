/** `mts/undecryptable`: the identities, settings and objects that this server's keys do not decrypt. */
import { Content, encryptionKind, kmsKeyName } from '../../../engine/content/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import { forEachParallel, orUndefined, plural, withLimit } from '../../../shared/base/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';

const BUCKETS_AT_ONCE = 16;
/** Only this many keys at the start of each bucket's listing are examined. */
const SAMPLE_KEYS = 200;
/**
 * The time limit for examining the buckets of a server without a KMS. Most such servers have never had one, and so have
 * no encrypted objects that would be worth a longer wait.
 */
const WITHOUT_KMS_MS = 1000;

/** Responds with one sentence for each problem. An object is named only if the requester may list its bucket. */
export async function listUndecryptable(
  context: AdminContext,
  { permission, signal }: AdminRequest,
): Promise<AdminResponse> {
  const { changes, settings, store, kms } = context;
  const problems: string[] = [];
  const { length: documents } = await changes.unusable();
  if (documents > 0)
    problems.push(`${plural(documents, 'IAM document')} cannot be decrypted or read; the server log has the names`);
  if (await lacksKey(settings.read())) problems.push('the stored settings cannot be decrypted');

  let count = 0;
  let example = '';
  let isOver = false;
  const sample = async (): Promise<void> =>
    forEachParallel(await store.listBuckets(), BUCKETS_AT_ONCE, async ({ name }) => {
      const key = isOver || signal.aborted ? undefined : await undecryptableKey(context, name);
      if (key === undefined) return;
      count++;
      if (await permission.may('ListBucket', name, '')) example ||= `, such as ${name}/${key}`;
    });
  await (kms === undefined ? withLimit(orUndefined(sample(), 'read-quorum'), WITHOUT_KMS_MS) : sample());
  isOver = true;
  if (count > 0) problems.push(`objects in ${plural(count, 'bucket')} cannot be decrypted${example}`);
  return { json: { problems } };
}

/**
 * Returns the key of an object that cannot be decrypted, if it finds one among the bucket's first `SAMPLE_KEYS`. For
 * each KMS key name, it tries the oldest and the newest object, because the KMS key may have been replaced by another
 * one of the same name between those two writes.
 */
async function undecryptableKey({ store, kms }: AdminContext, bucket: string): Promise<string | undefined> {
  const listing = store.list(bucket, { prefix: '', delimiter: '', after: '', limit: SAMPLE_KEYS });
  const { objects = [] } = (await orUndefined(listing, 'bucket-not-found')) ?? {};
  const encrypted = objects
    .filter(({ metaSys }) => ['SSE-S3', 'SSE-KMS'].includes(encryptionKind(metaSys) ?? ''))
    .sort((a, b) => Number(a.modTimeNs - b.modTimeNs));
  const lastOfEachKey = (all: readonly ObjectInfo[]): Iterable<ObjectInfo> =>
    new Map(all.map((info) => [kmsKeyName(info.metaSys), info])).values();
  for (const info of new Set([...lastOfEachKey(encrypted), ...lastOfEachKey(encrypted.toReversed())]))
    if (await lacksKey(Content.open(info, { bucket, key: info.key }, { kms }))) return info.key;
  return undefined;
}

/**
 * True if the read fails for a missing or wrong key. Any other failure is thrown, because the result is then unknown.
 */
async function lacksKey(reading: Promise<object>): Promise<boolean> {
  return (
    (await orUndefined(
      reading,
      'key-wrong',
      'kms-key-missing',
      'kms-key-unknown',
      'content-unknown',
      'content-corrupt',
    )) === undefined
  );
}
