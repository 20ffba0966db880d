/** Lists a bucket's keys in order across all sets, with their surviving versions, by merging the sets' listings. */
import { compareKeys, orUndefined } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { salvagedKeys, type SalvagedKey, type SalvagedVersion } from '../../../engine/store/index.js';
import type { Rescue, RescueSet } from './open.js';

export interface KeysOptions {
  readonly prefix: string;
  readonly selects?: ((bucket: string, key: string) => boolean) | undefined;
  /** `deep` also reads the part files and verifies every bitrot hash in them. */
  readonly scan: 'normal' | 'deep';
  readonly signal?: AbortSignal | undefined;
  /** Called once for a drive whose listing fails. */
  readonly onFailure?: ((path: string, error: unknown) => void) | undefined;
}

/** One key in one set. */
export interface KeyInSet extends SalvagedKey {
  readonly set: RescueSet;
  readonly bucket: string;
}

/**
 * A key with what each erasure set has of it. If several pools hold it, the copy with the newest content comes first.
 */
export interface RescuedKey {
  readonly bucket: string;
  readonly key: string;
  readonly copies: readonly KeyInSet[];
  /**
   * True if this key is on drives of another deployment than most of the given drives, and a key of the same name has
   * already been yielded for a different deployment.
   */
  readonly isNamesake: boolean;
}

/** Buckets that any drive has, by name. */
export async function bucketsOf({ sets }: Rescue): Promise<string[]> {
  const names = new Set<string>();
  for (const { drives } of sets) {
    for (const { drive } of drives) {
      for (const { name } of (await orUndefined(drive.listVolumes())) ?? []) names.add(name);
    }
  }
  return [...names].sort(compareKeys);
}

/** Prefixes of system data that a server cannot recreate: users, policies and bucket settings. */
const SYSTEM_PREFIXES = ['buckets/', 'config/'] as const;

/** Yields the keys of a bucket in order. Throws the StorageError `aborted` if `options.signal` aborts. */
export async function* rescuedKeys(
  { sets }: Rescue,
  bucket: string,
  options: KeysOptions,
): AsyncGenerator<RescuedKey, void> {
  const streams = sets.map((set) => ({
    set,
    keys: keysOfSet(set, bucket, options),
    next: undefined as KeyInSet | undefined,
    isFresh: false,
  }));
  try {
    for (;;) {
      await Promise.all(
        streams.map(async (stream) => {
          if (stream.isFresh) return;
          const step = await stream.keys.next();
          stream.next = step.done === true ? undefined : { ...step.value, set: stream.set, bucket };
          stream.isFresh = true;
        }),
      );
      const first = streams
        .flatMap(({ next }) => next?.key ?? [])
        .reduce<string | undefined>(
          (least, key) => (least === undefined || compareKeys(key, least) < 0 ? key : least),
          undefined,
        );
      if (first === undefined) return;
      const copies: KeyInSet[] = [];
      for (const stream of streams) {
        if (stream.next?.key !== first) continue;
        copies.push(stream.next);
        stream.isFresh = false;
      }
      if (options.selects?.(bucket, first) === false) continue;
      yield* byDeployment(copies).map((own, i) => ({
        bucket,
        key: first,
        copies: withoutDoubles(own.sort((a, b) => newestOf(b) - newestOf(a))),
        isNamesake: i > 0,
      }));
    }
  } finally {
    await Promise.allSettled(streams.map(({ keys }) => keys.return()));
  }
}

/**
 * Groups the copies of a key by deployment, starting with the deployment that most drives belong to. They are kept
 * apart because a newer version supersedes an older one only within a deployment.
 */
function byDeployment(copies: readonly KeyInSet[]): KeyInSet[][] {
  const others = [...new Set(copies.flatMap(({ set }) => set.foreign ?? []))];
  return [undefined, ...others]
    .map((name) => copies.filter(({ set }) => set.foreign === name))
    .filter((own) => own.length > 0);
}

/**
 * Two pools may both hold a version ID after the version was rewritten. If the newer one is readable, the older one
 * gets the verdict `leftover`, so that it is neither copied nor counted as lost.
 */
function withoutDoubles(copies: readonly KeyInSet[]): readonly KeyInSet[] {
  if (copies.length === 1) return copies;
  const newest = new Map<string, SalvagedVersion>();
  for (const one of copies.flatMap(({ versions }) => versions)) {
    const { versionId, modTimeNs } = one.version;
    const isReadable = one.verdict === 'whole' || one.verdict === 'degraded';
    if (isReadable && modTimeNs > (newest.get(versionId)?.version.modTimeNs ?? 0n)) newest.set(versionId, one);
  }
  const isDouble = (one: SalvagedVersion): boolean => {
    const other = newest.get(one.version.versionId);
    return other !== undefined && other !== one && other.version.modTimeNs >= one.version.modTimeNs;
  };
  return copies.map((keyInSet) => ({
    ...keyInSet,
    versions: keyInSet.versions.map((one) => (isDouble(one) ? { ...one, verdict: 'leftover' as const } : one)),
  }));
}

async function* keysOfSet(
  set: RescueSet,
  bucket: string,
  { prefix, scan, signal, onFailure }: KeysOptions,
): AsyncGenerator<SalvagedKey, void> {
  const failed = (index: number, error: unknown): void => onFailure?.(set.drives[index]?.path ?? '', error);
  const prefixes =
    bucket === SYSTEM_VOLUME
      ? SYSTEM_PREFIXES.filter((one) => one.startsWith(prefix) || prefix.startsWith(one)).map((one) =>
          one.length > prefix.length ? one : prefix,
        )
      : [prefix];
  for (const one of prefixes) {
    for await (const key of salvagedKeys(set.salvage, bucket, { prefix: one, scan, signal, onFailure: failed })) {
      if (bucket !== SYSTEM_VOLUME || isWorthKeeping(key.key)) yield key;
    }
  }
}

/** Excludes the usage caches and listings below `buckets/`, which servers recreate. */
function isWorthKeeping(key: string): boolean {
  return key.startsWith('config/') || /^buckets\/[^/]+\/(?:\.metadata\.bin|[a-z-]+\.(?:json|xml))$/.test(key);
}

function newestOf({ versions }: KeyInSet): number {
  const latest = versions.find(({ isLatest }) => isLatest) ?? versions[0];
  return latest === undefined ? 0 : Number(latest.entry.header.modTimeNs / 1_000_000n);
}

/**
 * The newest readable version of the key, which may be a delete marker, and the set that has it. Undefined if no
 * version can be read.
 */
export function latestOf({
  copies,
}: RescuedKey): { readonly keyInSet: KeyInSet; readonly salvaged: SalvagedVersion } | undefined {
  for (const keyInSet of copies) {
    const salvaged = keyInSet.versions.find(({ isLatest }) => isLatest);
    if (salvaged !== undefined) return { keyInSet, salvaged };
  }
  return undefined;
}

/**
 * The version that decides whether the key exists: the newest readable one. If that is a delete marker and a later
 * version is lost, it is the lost version instead, because the key was written again after its deletion.
 */
export function currentOf(key: RescuedKey): SalvagedVersion | undefined {
  const latest = latestOf(key)?.salvaged;
  if (latest?.version.kind !== 'delete-marker') return latest;
  return key.copies
    .flatMap(({ versions }) => versions.filter(({ verdict }) => verdict === 'lost'))
    .reduce((newest, one) => (one.version.modTimeNs > newest.version.modTimeNs ? one : newest), latest);
}
