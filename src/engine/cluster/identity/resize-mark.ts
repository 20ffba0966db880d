/**
 * A file on each drive of a layout that may lack objects because of a resize. It holds the arguments with both layouts.
 * The pool list decides whether a layout may start alone. The mark prevents such a start where that list is not written
 * yet, is unreadable, or is MinIO's. When the resize is complete, the mark of the old drives holds only the new arguments.
 */
import { orUndefined, UsageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { RESIZE_TO, type PoolLayout } from '../layout/endpoints.js';
import type { GivenPool, PoolList } from './known-pools.js';

/** In the system volume. */
export const RESIZE_MARK = 'mts/resizing';

const FINISHED = 'resized-to ';

export const finishedMark = (args: readonly string[]): string => FINISHED + args.join(' ');

const newArgumentsIn = (mark: string | undefined): string | undefined =>
  mark?.startsWith(FINISHED) === true ? mark.slice(FINISHED.length) : undefined;

/** The refusal of the old drives of a complete resize; undefined for any other mark. */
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

/** Returns the write of each drive. */
export function markDrives(drives: readonly Drive[], pools: readonly NamedPool[]): Promise<void>[] {
  const first = pools.find(({ isAdded }) => isAdded);
  const text = pools.map((pool) => (pool === first ? `${RESIZE_TO} ` : '') + pool.commandLine).join(' ');
  return drives.map((drive) =>
    drive.writeFile(SYSTEM_VOLUME, RESIZE_MARK, Buffer.from(text), { isFormatting: drive.id === undefined }),
  );
}

/** A mark that stays is removed by a later start. */
export async function unmarkDrives(drives: readonly Drive[]): Promise<void> {
  await Promise.allSettled(drives.map((drive) => drive.remove(SYSTEM_VOLUME, RESIZE_MARK)));
}

export async function readMark(drives: readonly Drive[]): Promise<string | undefined> {
  const marks = await Promise.all(drives.map((drive) => orUndefined(drive.readFile(SYSTEM_VOLUME, RESIZE_MARK))));
  const texts = marks.flatMap((bytes) => (bytes === undefined ? [] : Buffer.from(bytes).toString()));
  // The drives of a node that has left keep the earlier mark.
  return texts.find((text) => text.startsWith(FINISHED)) ?? texts[0];
}

const markOf = (pools: readonly MarkedPool[]): string | undefined =>
  pools.find(({ resizeMark }) => resizeMark !== undefined)?.resizeMark;

/** According to the pool's own copy of the list; undefined if that does not name it. */
function isEmptied({ list, format }: MarkedPool): boolean | undefined {
  const entry = list?.pools.find(({ id }) => id !== undefined && id === format?.sets[0]?.[0]);
  return entry && entry.decommission?.isComplete === true;
}

/** How to start marked drives; undefined if there are none. */
export function resizeHint(pools: readonly MarkedPool[]): string | undefined {
  const mark = markOf(pools);
  if (newArgumentsIn(mark) !== undefined) return `start with "${newArgumentsIn(mark)}"`;
  const sides = mark?.split(` ${RESIZE_TO} `) ?? [];
  const other = sides[1 - sides.indexOf(pools.map(({ commandLine }) => commandLine).join(' '))];
  if (other !== undefined && pools.every(isEmptied))
    return `a resize has moved all data, so start with "${other}"; only to reverse it, start with "${mark}"`;
  return mark && `mount all drives, start with "${mark}", and run \`mts cluster resize\` for the next step`;
}

/** Why these arguments could hide objects, apart from pools that are known to be missing. */
export function resizeRefusal(pools: readonly MarkedPool[], lists: readonly PoolList[]): UsageError | undefined {
  const added = pools.filter(({ isAdded }) => isAdded);
  const current = pools.filter(({ isAdded }) => !isAdded);
  const empty = current.find(({ format }) => format === undefined);
  if (added.length > 0 && empty !== undefined)
    return new UsageError(
      `the drives of "${empty.commandLine}" are empty, but the drives before ${RESIZE_TO} must be the current ones`,
      `mount them, or correct the order; if the resize is complete, specify only the drives after ${RESIZE_TO}`,
    );
  // A drive can keep its mark if it was offline while its pool was filled again, so the list overrules the mark.
  const [finished] = (added.length > 0 ? [] : current).flatMap((pool) =>
    isEmptied(pool) === false ? [] : (finishedResize(pool.commandLine, pool.resizeMark) ?? []),
  );
  if (finished !== undefined) return finished;
  const mark = markOf(current);
  // Only MinIO writes a list without IDs. Until the move starts, nothing keeps it from serving the new drives.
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
  // As ordinary pools, both layouts would have the parity of the first.
  const lacksSeparator = mark.replace(` ${RESIZE_TO}`, '') === current.map(({ commandLine }) => commandLine).join(' ');
  if (hasList && !lacksSeparator) return undefined;
  return new UsageError(
    `the drives belong to the unfinished resize "${mark}"`,
    `${resizeHint(current) ?? ''}; only if that resize was abandoned before its move, ` +
      `remove ${SYSTEM_VOLUME}/${RESIZE_MARK} from each drive`,
  );
}
