/** Creates the buckets of MINIO_DEFAULT_BUCKETS. Existing buckets and their policies are left as they are. */
import type { Recorder } from '../../../shared/history/index.js';
import { errorMessage, isStorageError, pause, type Log } from '../../../shared/base/index.js';
import type { ObjectStore } from '../../../engine/store/index.js';
import type { DefaultBucket } from '../settings/index.js';

const RETRY_MS = 5000;

/** Resolves after the first attempt, with the function that stops the retries. */
export async function createDefaultBuckets(
  buckets: readonly DefaultBucket[],
  store: ObjectStore,
  log: Log,
  recorder?: Recorder,
): Promise<() => Promise<void>> {
  const created = new Set<string>();
  const pending = new Set(buckets);
  const create = async ({ name, access }: DefaultBucket): Promise<void> => {
    if (!created.has(name)) await store.makeBucket(name, {});
    created.add(name);
    if (access !== 'private') {
      const { withAccess } = await import('../../../shared/bucket/anonymous.js');
      const policy = Buffer.from(JSON.stringify(withAccess(undefined, name, '', access)));
      await store.updateBucket(name, new Map([['PolicyConfigJSON', policy]]));
    }
    const by = { user: 'provisioning', service: 'provisioning' } as const;
    recorder?.changed(by, 'CreateBucket', name, { anonymous: access });
    log.info(`created the bucket ${name} from MINIO_DEFAULT_BUCKETS`, { anonymous: access });
  };
  const attempt = async (): Promise<void> => {
    for (const bucket of pending) {
      try {
        await create(bucket);
      } catch (error) {
        if (!isStorageError(error, 'bucket-exists')) {
          const reason = errorMessage(error);
          return log.warn(`creating the default bucket ${bucket.name} failed; retrying in 5 s`, { reason });
        }
      }
      pending.delete(bucket);
    }
  };
  await attempt();
  const closing = new AbortController();
  const retries = (async () => {
    while (pending.size > 0) {
      await pause(RETRY_MS, closing.signal);
      if (closing.signal.aborted) return;
      await attempt();
    }
  })();
  return () => {
    closing.abort();
    return retries;
  };
}
