/** The job that moves all data of a tier back to the drives and deletes it from the tier. */
import { isStorageError, StorageError } from '../../shared/base/index.js';
import { bucketLifecycle, tiersOfRule, transitionRules } from '../../shared/bucket/index.js';
import { decodeVersion, tierLocation, tieredObject, type XlVersionEntry } from '../../shared/format/index.js';
import { JobError, type JobKind, type Task } from '../../engine/jobs/index.js';
import { walkSet, type Store, type WalkedKey } from '../../engine/store/index.js';

export interface RecallParams {
  readonly tier: string;
}

interface RecallState {
  readonly hasFailed: boolean;
}

type RecallStore = Pick<Store, 'listBuckets' | 'bucketSettings' | 'tiering'>;

export function recallJob(store: RecallStore): JobKind<RecallParams, RecallState> {
  return {
    restartsOnResume: true,
    paramsSchema: (v) => v.openFields({ tier: v.string() }),
    stateSchema: (v) => v.openFields({ hasFailed: v.boolean() }),
    begin: ({ params }) => refuseRules(store, params.tier),
    async run(task, { params: { tier } }) {
      const walk = async (pass: number): Promise<void> =>
        walkSet(task, {
          ranges: (await store.listBuckets()).map(({ name }) => ({ bucket: name })),
          pass,
          concurrency: 4,
          visit: async (walked) => {
            if (walked.versions.some((entry) => isOnTier(entry, tier))) await recallKey(store, task, tier, walked);
          },
        });
      await walk(0);
      // Walk again: a lifecycle rule that was added and removed meanwhile may have moved visited objects to the tier.
      if (task.state?.hasFailed !== true) await walk(1);
    },
    async finish({ params }, { state }) {
      // Fail if a transition rule was added meanwhile: it may have moved objects that the job had already visited.
      if (state === 'completed') await refuseRules(store, params.tier);
    },
  };
}

function isOnTier(entry: XlVersionEntry, tier: string): boolean {
  return tieredObject(entry) !== undefined && tierLocation(decodeVersion(entry)).tier === tier;
}

async function recallKey(
  store: RecallStore,
  task: Task<RecallState>,
  tier: string,
  { bucket, key }: WalkedKey,
): Promise<void> {
  try {
    const onMoved = (bytes: number): void => task.done({ objects: 1, bytes });
    await store.tiering.recall({ bucket, key, tier, signal: task.signal, onMoved });
  } catch (error) {
    // Throwing a temporary error makes the job wait and continue at this key. The three codes below are temporary, and
    // so is `tier-away` (the tier is offline), which is thrown as `timed-out`.
    if (!isStorageError(error) || ['aborted', 'write-quorum', 'timed-out'].includes(error.code)) throw error;
    if (error.code === 'tier-away') throw new StorageError('timed-out', error.message);
    if (error.code === 'bucket-not-found') return;
    task.state = { hasFailed: true };
    task.fail({ bucket, key, reason: error.message });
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
