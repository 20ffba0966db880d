/**
 * A resize moves all objects from one layout (a list of drive arguments) to another. Meanwhile the server runs with
 * both layouts: `OLD resize-to NEW`.
 *
 * The resize mark is a file on each drive that may lack objects because a resize moves them to or from other drives. It
 * holds the server's arguments with both layouts; after the resize, the old drives' mark holds the new arguments.
 *
 * Normally the stored pool list (pool.bin) keeps the server from starting with only one of the two layouts. The mark
 * prevents such a start if that list is not written yet, is unreadable, or was written by MinIO.
 */
import { orUndefined, UsageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { RESIZE_TO, type PoolLayout } from '../layout/endpoints.js';
import type { GivenPool, PoolList } from './known-pools.js';

/** The mark's path inside `.minio.sys`. */
export const RESIZE_MARK = 'mts/resizing';

const FINISHED = 'resized-to ';

export const finishedMark = (args: readonly string[]): string => FINISHED + args.join(' ');

const newArgumentsIn = (mark: string | undefined): string | undefined =>
  mark?.startsWith(FINISHED) === true ? mark.slice(FINISHED.length) : undefined;

/** The error for starting on the old drives of a completed resize; undefined if the mark says anything else. */
export function finishedResize(drives: string, mark: string | undefined): UsageError | undefined {
  const args = newArgumentsIn(mark);
  if (args === undefined) return undefined;
  return new UsageError(
    `the objects are missing from "${drives}", because a resize has moved them to other drives`,
    `start the server with "${args}"`,
  );
}

type NamedPool = Pick<PoolLayout, 'commandLine' | 'isAdded'>;
type MarkedPool = GivenPool &
  NamedPool & { readonly resizeMark: string | undefined; readonly list: PoolList | undefined };

/** Writes the mark to each drive, and returns one promise per drive. */
export function markDrives(drives: readonly Drive[], pools: readonly NamedPool[]): Promise<void>[] {
  const first = pools.find(({ isAdded }) => isAdded);
  const text = pools.map((pool) => (pool === first ? `${RESIZE_TO} ` : '') + pool.commandLine).join(' ');
  return drives.map((drive) =>
    drive.writeFile(SYSTEM_VOLUME, RESIZE_MARK, Buffer.from(text), { isFormatting: drive.id === undefined }),
  );
}

/** Ignores failures: the next start removes any mark that is left. */
export async function unmarkDrives(drives: readonly Drive[]): Promise<void> {
  await Promise.allSettled(drives.map((drive) => drive.remove(SYSTEM_VOLUME, RESIZE_MARK)));
}

export async function readMark(drives: readonly Drive[]): Promise<string | undefined> {
  const marks = await Promise.all(drives.map((drive) => orUndefined(drive.readFile(SYSTEM_VOLUME, RESIZE_MARK))));
  const texts = marks.flatMap((bytes) => (bytes === undefined ? [] : Buffer.from(bytes).toString()));
  // Prefer the mark of a completed resize: the drives of a node that left before the end still have the earlier mark.
  return texts.find((text) => text.startsWith(FINISHED)) ?? texts[0];
}

const markOf = (pools: readonly MarkedPool[]): string | undefined =>
  pools.find(({ resizeMark }) => resizeMark !== undefined)?.resizeMark;

/** True if the pool's own copy of the pool list calls it decommissioned; undefined if that list lacks the pool. */
function isEmptied({ list, format }: MarkedPool): boolean | undefined {
  const entry = list?.pools.find(({ id }) => id !== undefined && id === format?.sets[0]?.[0]);
  return entry && entry.decommission?.isComplete === true;
}

/** Tells the operator which arguments to start marked drives with; undefined if no drive has a mark. */
export function resizeHint(pools: readonly MarkedPool[]): string | undefined {
  const mark = markOf(pools);
  if (newArgumentsIn(mark) !== undefined) return `start with "${newArgumentsIn(mark)}"`;
  const sides = mark?.split(` ${RESIZE_TO} `) ?? [];
  const other = sides[1 - sides.indexOf(pools.map(({ commandLine }) => commandLine).join(' '))];
  if (other !== undefined && pools.every(isEmptied))
    return `a resize has moved all data, so start with "${other}"; only to reverse it, start with "${mark}"`;
  return mark && `mount all drives, start with "${mark}", and run \`mts cluster resize\` for the next step`;
}

/** The error for arguments that could hide objects because of a resize. Missing pools are left to `checkPools`. */
export function resizeRefusal(pools: readonly MarkedPool[], lists: readonly PoolList[]): UsageError | undefined {
  const added = pools.filter(({ isAdded }) => isAdded);
  const current = pools.filter(({ isAdded }) => !isAdded);
  const empty = current.find(({ format }) => format === undefined);
  if (added.length > 0 && empty !== undefined)
    return new UsageError(
      `the drives of "${empty.commandLine}" are empty, but the drives before ${RESIZE_TO} must be the current ones`,
      `mount them, or correct the order; if the resize is complete, specify only the drives after ${RESIZE_TO}`,
    );
  // A second resize may have moved the objects back to this pool. A drive that was offline then still has the mark of
  // the first resize, which says that the objects are gone. So ignore the mark if the pool list has the pool and does
  // not call it decommissioned.
  const [finished] = (added.length > 0 ? [] : current).flatMap((pool) =>
    isEmptied(pool) === false ? [] : (finishedResize(pool.commandLine, pool.resizeMark) ?? []),
  );
  if (finished !== undefined) return finished;
  const mark = markOf(current);
  // Only MinIO writes a pool list without IDs. Such a list on the new drives means that MinIO was started on them
  // alone, which is possible until objects begin to move.
  const served = added.find(
    ({ resizeMark, list }) => resizeMark !== undefined && list?.pools.every(({ id }) => id === undefined),
  );
  if (mark === undefined && served !== undefined)
    return new UsageError(
      `MinIO has served "${served.commandLine}" without the current drives, and its settings would replace theirs`,
      `start with only the drives before ${RESIZE_TO}, copy any objects from that MinIO with \`mts mirror\`, ` +
        'and resize to empty drives',
    );
  if (mark === undefined || markOf(added.filter(({ format }) => format !== undefined)) !== undefined) return undefined;
  const hasList = lists.some((list) => list.pools.some(({ id }) => id !== undefined));
  // Refuse arguments that name both layouts without `resize-to` between them, although they match the pool list. The
  // layouts would become ordinary pools, and the second would get the parity of the first.
  const lacksSeparator = mark.replace(` ${RESIZE_TO}`, '') === current.map(({ commandLine }) => commandLine).join(' ');
  if (hasList && !lacksSeparator) return undefined;
  return new UsageError(
    `the drives belong to the unfinished resize "${mark}"`,
    `${resizeHint(current) ?? ''}; only if that resize was abandoned before its move, ` +
      `remove ${SYSTEM_VOLUME}/${RESIZE_MARK} from each drive`,
  );
}
