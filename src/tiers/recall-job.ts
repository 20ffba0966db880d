/** The job that moves all data of a tier back to the drives and deletes it from the tier. */
import { isStorageError, StorageError } from '../base/index.js';
import { bucketLifecycle, tiersOfRule, transitionRules } from '../bucket/index.js';
import { decodeVersion, placeOnTier, tieredObject, type XlVersionEntry } from '../format/index.js';
import { JobError, type JobKind, type Task } from '../jobs/index.js';
import { walkSet, type Store, type Tiers, type WalkedKey } from '../store/index.js';

export interface RecallParams {
  readonly tier: string;
}

type RecallStore = Pick<Store, 'listBuckets' | 'bucketSettings' | 'tiering'>;

/** For an object that fails while the tier itself answers. */
const ATTEMPTS_MAX = 3;

export function recallJob(store: RecallStore, tiers: Tiers): JobKind<RecallParams> {
  return {
    begin: ({ params }) => refuseRules(store, params.tier),
    async run(task, { params: { tier } }) {
      const isOnTier = (entry: XlVersionEntry): boolean =>
        tieredObject(entry) !== undefined && placeOnTier(decodeVersion(entry)).tier === tier;
      await walkSet(task, {
        ranges: (await store.listBuckets()).map(({ name }) => ({ bucket: name })),
        concurrency: 4,
        visit: async (walked) => {
          if (walked.versions.some(isOnTier)) await recallKey({ store, tiers, task, tier }, walked);
        },
      });
    },
    async finish({ params }, { state }) {
      // A rule that was added meanwhile has transitioned objects behind the walk.
      if (state === 'completed') await refuseRules(store, params.tier);
    },
  };
}

async function recallKey(
  { store, tiers, task, tier }: { store: RecallStore; tiers: Tiers; task: Task; tier: string },
  { bucket, key }: WalkedKey,
): Promise<void> {
  const { signal } = task;
  for (let attempt = 1; ; attempt++) {
    try {
      return await store.tiering.recall({
        bucket,
        key,
        tier,
        signal,
        onMoved: (bytes) => task.done({ objects: 1, bytes }),
      });
    } catch (error) {
      if (!isStorageError(error)) throw error;
      if (error.code === 'bucket-not-found') return;
      // The job waits for these, and continues at this key.
      if (['aborted', 'write-quorum', 'timed-out'].includes(error.code)) throw error;
      if (error.code === 'tier-away')
        await (await tiers.target(tier)).ping(signal).catch(() => {
          throw new StorageError('timed-out', error.message);
        });
      if (error.code !== 'tier-away' || attempt === ATTEMPTS_MAX)
        return task.fail({ bucket, key, reason: error.message });
    }
  }
}

async function refuseRules(store: RecallStore, tier: string): Promise<void> {
  for (const { name } of await store.listBuckets()) {
    const rules = transitionRules(bucketLifecycle(await store.bucketSettings(name))?.rules ?? []);
    const rule = rules.find((one) => tiersOfRule(one).includes(tier));
    if (rule !== undefined)
      throw new JobError(
        'job-conflict',
        `The lifecycle rule ${rule.id} of bucket ${name} transitions objects to ${tier}. Remove or disable it first.`,
      );
  }
}
