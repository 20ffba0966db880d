/**
 * Verifies every shard against its bitrot hash and every stripe (the shards of one erasure block) against its parity,
 * and reports the faults of each drive. It reads the data once, and writes nothing.
 */
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import {
  heldStripes,
  checkStripe,
  describeTier,
  type SalvageState,
  type SalvagedVersion,
} from '../../../engine/store/index.js';
import { bucketsOf, rescuedKeys, type KeyInSet } from './keys.js';
import type { Rescue } from './open.js';

/** `unfit`: the shard has a valid hash but comes from a different write than the others. */
export type VerifiedState = SalvageState | 'unfit';

export interface ShardMismatch {
  readonly bucket: string;
  readonly key: string;
  readonly versionId: string;
  readonly set: string;
  readonly verdict: SalvagedVersion['verdict'];
  readonly drives: readonly { readonly path: string; readonly state: VerifiedState }[];
  /** True if shards are inconsistent and the faulty one cannot be identified. */
  readonly isUnclear: boolean;
}

export interface VerifySummary {
  readonly versions: number;
  readonly wrongVersions: number;
  readonly bytes: number;
  /** Versions without redundant shards: their hashes are valid, but their parity could not be checked. */
  readonly unproven: number;
  /** Versions whose data is on a remote tier: only their metadata was checked. */
  readonly tiered: number;
  readonly drives: readonly {
    readonly path: string;
    readonly set: string;
    readonly slot: number | undefined;
    readonly wrong: number;
    readonly states: Readonly<Partial<Record<VerifiedState, number>>>;
  }[];
  /** For each set, the positions (from 0) whose drives were not given. */
  readonly missing: readonly { readonly set: string; readonly slots: readonly number[] }[];
}

export interface VerifyOptions {
  readonly bucket: string | undefined;
  readonly prefix: string;
  readonly signal?: AbortSignal | undefined;
  readonly onWrong: (wrong: ShardMismatch) => Promise<void> | void;
  readonly onFailure: (path: string, error: unknown) => void;
}

/** Throws the StorageError `aborted` if `options.signal` aborts. */
export async function verifyDrives(rescue: Rescue, options: VerifyOptions): Promise<VerifySummary> {
  const states = new Map<string, Partial<Record<VerifiedState, number>>>();
  const sum = { versions: 0, wrongVersions: 0, bytes: 0, unproven: 0, tiered: 0 };
  for (const bucket of options.bucket === undefined
    ? [...(await bucketsOf(rescue)), SYSTEM_VOLUME]
    : [options.bucket]) {
    for await (const { copies } of rescuedKeys(rescue, bucket, { ...options, scan: 'normal' })) {
      for (const keyInSet of copies) {
        for (const salvaged of keyInSet.versions) {
          const found = await verifyVersion(keyInSet, salvaged);
          sum.versions++;
          const isTiered = salvaged.version.kind === 'object' && describeTier(salvaged.version) !== undefined;
          if (isTiered) sum.tiered++;
          else sum.bytes += salvaged.version.kind === 'object' ? salvaged.version.size : 0;
          if (found.isUnproven) sum.unproven++;
          const drives = found.states.map((state, i) => ({ path: keyInSet.set.drives[i]?.path ?? '', state }));
          for (const { path, state } of drives) {
            const own = states.get(path) ?? {};
            states.set(path, { ...own, [state]: (own[state] ?? 0) + 1 });
          }
          const wrong = drives.filter(({ state }) => state !== 'ok');
          if (wrong.length === 0 && !found.isUnclear) continue;
          sum.wrongVersions++;
          await options.onWrong({
            bucket,
            key: keyInSet.key,
            versionId: salvaged.version.versionId,
            set: keyInSet.set.name,
            verdict: salvaged.verdict,
            drives: wrong,
            isUnclear: found.isUnclear,
          });
        }
      }
    }
  }
  const drives = rescue.sets.flatMap((set) =>
    set.drives.map(({ path, slot }) => {
      const own = states.get(path) ?? {};
      const wrong = Object.entries(own).reduce((total, [state, count]) => total + (state === 'ok' ? 0 : count), 0);
      return { path, set: set.name, slot, wrong, states: own };
    }),
  );
  const missing = rescue.sets.map(({ name, size, drives: own }) => ({
    set: name,
    slots: Array.from({ length: size }, (_, slot) => slot).filter((slot) => !own.some((drive) => drive.slot === slot)),
  }));
  return { ...sum, drives, missing: missing.filter(({ slots }) => slots.length > 0) };
}

interface Verified {
  readonly states: readonly VerifiedState[];
  readonly isUnclear: boolean;
  readonly isUnproven: boolean;
}

async function verifyVersion({ bucket, path }: KeyInSet, salvaged: SalvagedVersion): Promise<Verified> {
  const { version } = salvaged;
  const states: VerifiedState[] = [...salvaged.states];
  const nothing = { states, isUnclear: false, isUnproven: false };
  if (
    version.kind !== 'object' ||
    version.size === 0 ||
    salvaged.verdict === 'leftover' ||
    describeTier(version) !== undefined
  )
    return nothing;
  const { dataShards, parityShards } = version.erasure;
  const blame = (shard: number, state: VerifiedState): void => {
    const source = salvaged.shards.find(({ index }) => index === shard)?.source ?? -1;
    if (source >= 0 && (states[source] === 'ok' || states[source] === 'misplaced')) states[source] = state;
  };
  let [isUnclear, isUnproven] = [false, false];
  for await (const { shards } of heldStripes({ ...salvaged, version, volume: bucket, path })) {
    for (let shard = 0; shard < dataShards + parityShards; shard++)
      if (shards[shard] === undefined) blame(shard, 'corrupt');
    const verdict = checkStripe(shards, dataShards);
    if (verdict.kind === 'odd') for (const shard of verdict.shards) blame(shard, 'unfit');
    isUnclear ||= verdict.kind === 'unclear';
    isUnproven ||= verdict.kind === 'unproven' && parityShards > 0;
  }
  return { states, isUnclear, isUnproven };
}
