/**
 * Maps seeds to test cases. Each round of consecutive seeds combines every fault with every route (such as upload or
 * download) to which it applies, at each of its file sizes. `cp`, `mv` and `mirror` take turns, and the seed chooses
 * everything else.
 */
import { copies, isLarge, type Case, type Cell, type Command, type Operation, type Options } from './case.js';
import type { Route, Size } from './case.js';
import { CHANGE_FAULTS } from './faults/changes.js';
import { DISK_FAULTS } from './faults/disk.js';
import { LISTING_FAULTS } from './faults/listings.js';
import { NETWORK_FAULTS } from './faults/network.js';
import { PROCESS_FAULTS } from './faults/processes.js';
import { RESPONSE_FAULTS } from './faults/responses.js';
import { SELECTION_FAULTS } from './faults/selection.js';
import { Random } from './random.js';

const FAULTS = [
  ...SELECTION_FAULTS,
  ...NETWORK_FAULTS,
  ...RESPONSE_FAULTS,
  ...LISTING_FAULTS,
  ...CHANGE_FAULTS,
  ...PROCESS_FAULTS,
  ...DISK_FAULTS,
];

const ROUTES: readonly Route[] = ['upload', 'download', 'relay', 'server-copy', 'local'];
const SIZES: readonly Size[] = ['tiny', 'medium', 'mixed', 'many', 'large', 'huge'];

const on = (command: Command, routes: readonly Route[]): Operation[] => routes.map((route) => ({ command, route }));

/** The operations of one group share their way of moving bytes. `mv` has two turns, because it risks the most. */
const GROUPS: readonly (readonly Operation[])[] = [
  ...ROUTES.map((route) => (['mv', 'cp', 'mv', 'mirror'] as const).map((command) => ({ command, route }))),
  ...[
    ...on('watch', ROUTES),
    ...on('pipe', ['upload', 'local']),
    ...(['cat', 'head', 'rm'] as const).flatMap((command) => on(command, ['download', 'local'])),
  ].map((operation) => [operation]),
];

/** Returns one round's combinations of fault, operation and size. Those that CI runs come first. */
function roundOf(round: number): { cells: Cell[]; ciCount: number } {
  const cells = FAULTS.flatMap((fault) => {
    let turn = new Random(fault.name).between(0, 3) + round;
    return GROUPS.flatMap((group) =>
      SIZES.flatMap((size): Cell[] => {
        const operations = group.filter((operation) => (fault.sizes(operation) || []).includes(size));
        if (operations.length === 0) return [];
        const chosen =
          fault.isForEachCommand && size === 'mixed'
            ? [...new Map(operations.map((operation) => [operation.command, operation])).values()]
            : [operations[turn++ % operations.length]!];
        return chosen.map((operation) => ({ ...operation, size, fault }));
      }),
    );
  });
  const shuffled = new Random(`round ${round}`).shuffled(cells);
  const isInCi = (cell: Cell): boolean => {
    const { fault, route, command } = cell;
    if (isLarge(cell)) return cell.size === 'large' && fault.largeInCi === (copies(cell) ? route : command);
    const index = shuffled.filter((each) => each.fault === fault && !isLarge(each)).indexOf(cell);
    return fault.isMinor ? index === 0 : index % 28 === 0;
  };
  return {
    cells: [...shuffled.filter(isInCi), ...shuffled.filter((cell) => !isInCi(cell))],
    ciCount: shuffled.filter(isInCi).length,
  };
}

const rounds = new Map([[0, roundOf(0)]]);

export const ROUND_SIZE: number = rounds.get(0)!.cells.length;
/** CI runs this many seeds, from 0. */
export const CI_SEEDS: number = rounds.get(0)!.ciCount;

export function caseOf(seed: number): Case {
  const round = Math.floor(seed / ROUND_SIZE);
  if (!rounds.has(round)) rounds.set(round, roundOf(round));
  const random = new Random(`case ${seed}`);
  const planned = rounds.get(round)!.cells[seed % ROUND_SIZE]!;
  const cell = round === 0 ? planned : { ...planned, size: grown(planned, random) };
  const options = { ...optionsOf(cell, random), ...cell.fault.options?.(cell, random) };
  const isMirror = cell.command === 'mirror' || cell.command === 'watch';
  return {
    seed,
    ...cell,
    ...options,
    isRecursive: isMirror || (options.isRecursive && (copies(cell) || cell.command === 'rm')),
    isRemoving: isMirror && options.isRemoving,
    hasOldTarget: options.hasOldTarget && (isMirror || copies(cell) || cell.command === 'pipe'),
  };
}

/** Later rounds also try the sizes that cost too much for CI. */
function grown({ command, size }: Cell, random: Random): Size {
  if (size === 'large') return random.chance(0.15) ? 'huge' : size;
  const mayGrow = (size === 'mixed' || size === 'medium') && !['watch', 'rm', 'head'].includes(command);
  return mayGrow && random.chance(0.15) ? 'large' : size;
}

function optionsOf(cell: Cell, random: Random): Options {
  const mayPreserve = copies(cell) && random.chance(0.15);
  const mayChecksum = ['upload', 'relay'].includes(cell.route) && random.chance(0.15);
  return {
    isRecursive: random.chance(0.5),
    layout: isLarge(cell)
      ? random.pick(['single', 'equal-parts', 'equal-parts', 'unequal-parts', 'encrypted'])
      : random.pick(['single', 'single', 'single', 'equal-parts', 'encrypted', 'checksum']),
    isVersioned: random.chance(0.35),
    isTls: random.chance(0.1),
    hasOldTarget: cell.size !== 'many' && random.chance(0.5),
    isRemoving: random.chance(0.6),
    isPartial: random.chance(0.3),
    flags: [
      ...(mayPreserve ? ['--preserve'] : []),
      ...(mayChecksum ? ['--checksum', random.pick(['CRC32C', 'SHA256', 'CRC64NVME'])] : []),
    ],
  };
}
