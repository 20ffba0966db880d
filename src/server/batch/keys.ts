/** The keys that a job visits, each with its versions, newest first. */
import { groupByKey, mapInOrder } from '../../shared/base/index.js';
import { decodeVersion, isHidden, type XlVersionEntry } from '../../shared/format/index.js';
import type { Task } from '../../engine/jobs/index.js';
import type { ObjectStore, VersionInfo } from '../../engine/store/index.js';

export const KEYS_AT_ONCE = 8;
const PAGE = 1000;

export interface KeyVersions<V> {
  readonly key: string;
  readonly versions: readonly V[];
}

/** Lists the versions below a prefix whose keys are greater than `after`. */
export type Lister<V> = (prefix: string, after: string) => AsyncIterable<V>;

export function visibleVersions(key: string, entries: readonly XlVersionEntry[]): VersionInfo[] {
  return entries
    .filter((entry) => !isHidden(entry))
    .map((entry, index) => ({ ...decodeVersion(entry), key, isLatest: index === 0 }));
}

export function localLister(store: Pick<ObjectStore, 'listVersions'>, bucket: string): Lister<VersionInfo> {
  return async function* (prefix, first) {
    let from: { after: string; afterVersionId?: string } = { after: first };
    for (;;) {
      const page = await store.listVersions(bucket, { prefix, delimiter: '', limit: PAGE, ...from });
      yield* page.versions;
      const { isTruncated, nextKey, nextVersionId } = page;
      if (!isTruncated || nextKey === undefined) return;
      from = { after: nextKey, ...(nextVersionId !== undefined && { afterVersionId: nextVersionId }) };
    }
  };
}

export async function* byKey<V extends { readonly key: string }>(
  listed: AsyncIterable<V>,
): AsyncGenerator<KeyVersions<V>, void> {
  for await (const versions of groupByKey(listed)) yield { key: versions[0].key, versions };
}

/**
 * Visits the keys under each prefix in order. It continues at `task.position`, the progress that the job has saved.
 * `position.pass` is an index into `prefixes`.
 */
export async function walkListing<V extends { readonly key: string }>(
  task: Task,
  {
    bucket,
    prefixes,
    list,
  }: { readonly bucket: string; readonly prefixes: readonly string[]; readonly list: Lister<V> },
  visit: (key: KeyVersions<V>) => Promise<void>,
): Promise<void> {
  const { pass: firstPass = 0, key: after = '' } = task.position ?? {};
  for (const [pass, prefix] of prefixes.entries()) {
    if (pass < firstPass) continue;
    const visited = mapInOrder(byKey(list(prefix, pass === firstPass ? after : '')), KEYS_AT_ONCE, async (listed) => {
      await task.paced(() => visit(listed));
      return listed.key;
    });
    for await (const key of visited) {
      task.signal.throwIfAborted();
      task.position = { pass, bucket, prefix, key };
    }
  }
}
