/**
 * Adds corrupt shards to the health statistics of their drives. Reads, scans and rebuilds all hand a damaged object to
 * a heal, and only the heal reports the corruption, because it holds the object's lock. A read holds no lock, and could
 * report a shard that a heal has just repaired.
 */
import { decodeObjectPath } from '../../../shared/format/index.js';
import type { HealSubject, Survey } from './survey.js';
import type { HealItem } from './types.js';

/** `before` is what the heal found, and `items` is its result. A damaged xl.meta counts as one shard. */
export function noteCorruption({ set, volume, path }: HealSubject, before: Survey, items: readonly HealItem[]): void {
  const note = (slot: number, shard: string, results: readonly HealItem[]): void =>
    set.drives[slot]?.note?.({
      kind: 'corrupt',
      object: `${volume}/${decodeObjectPath(path)}`,
      shard,
      isRepaired: results.length > 0 && results.every(({ drives }) => drives[slot]?.after === 'ok'),
    });
  for (const [slot, response] of before.responses.entries())
    if (response.kind === 'corrupt' && response.isDenied !== true) note(slot, 'xl.meta', items);
  let byVersion: ReadonlyMap<string, HealItem> | undefined;
  for (const { state, shards } of before.versions)
    for (const { source, own, hasBitrot } of shards) {
      // Skip a drive whose xl.meta is not up to date: its files may be from a write that it missed in part, which is
      // not bitrot.
      if (hasBitrot !== true || state.kind !== 'agreed' || state.metas[source] !== 'ok') continue;
      const item = (byVersion ??= new Map(items.map((one) => [one.versionId, one]))).get(state.versionId);
      note(source, `${own.versionId} ${own.modTimeNs}`, item === undefined ? [] : [item]);
    }
}
