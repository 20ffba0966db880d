/** Cases without a fault, in which only flags decide what a command may touch. */
import { copies, prints, type Fault, type Operation, type Size } from '../case.js';
import type { Scene } from '../scene.js';

type Filter = readonly (readonly ['--include' | '--exclude', string])[];

const PATTERNS = ['*.log', '*.txt', '2025/*', '2024/*', '*/deep/*', 'file ?.*'];
const CLASS_PATTERNS = ['202[45]/*', '202[!4]/*', '*[0-1].*'];

/** As in the AWS CLI: everything is included, and the last pattern that matches decides. */
function selects(filter: Filter, name: string): boolean {
  const expression = (pattern: string): string =>
    pattern.replaceAll('.', '\\.').replaceAll('*', '.*').replaceAll('?', '.').replace('[!', '[^');
  return filter.findLast(([, pattern]) => new RegExp(`^${expression(pattern)}$`).test(name))?.[0] !== '--exclude';
}

function filtered(name: string, isAmbiguous: boolean, filterOf: (pick: (from: string[]) => string) => Filter): Fault {
  return {
    name,
    sizes: ({ command, route }) =>
      (command === 'mirror' ? route === 'upload' : route === 'download' && ['mv', 'rm'].includes(command)) && ['mixed'],
    options: () => ({ isRecursive: true, isRemoving: true }),
    mustSucceed: true,
    arm: (scene) => {
      const filter = filterOf((patterns) => scene.random.pick(patterns));
      scene.flags.push(...filter.flat());
      for (const subject of scene.subjects) subject.isSelected = selects(filter, subject.name);
      scene.mayRefuse = isAmbiguous;
      scene.hasStruck = true;
    },
  };
}

function sizesWithoutFault(operation: Operation): Size[] {
  const { command, route } = operation;
  if (command === 'watch' || command === 'rm') return ['mixed'];
  if (prints(operation)) return route === 'local' ? ['medium'] : ['mixed', 'many'];
  if (command === 'pipe') return ['mixed', 'tiny', 'large'];
  if (route === 'upload' || route === 'download') return ['mixed', 'huge'];
  return route === 'relay' ? ['mixed', 'many', 'large'] : ['mixed', 'large'];
}

const nothing = (scene: Scene): void => void (scene.hasStruck = true);

export const SELECTION_FAULTS: readonly Fault[] = [
  {
    name: 'no fault',
    largeInCi: 'download',
    sizes: sizesWithoutFault,
    options: ({ command, size }) => {
      // The `mixed` input of `pipe` is empty, and `pipe` refuses to replace content with empty input.
      if (command === 'pipe' && size === 'mixed') return { hasOldTarget: false };
      return command === 'watch' || command === 'mirror' ? { hasOldTarget: true, isRemoving: true } : {};
    },
    mustSucceed: true,
    arm: nothing,
  },
  {
    name: 'no fault, without --overwrite',
    sizes: ({ command, route }) => command === 'watch' && (route === 'upload' || route === 'local') && ['mixed'],
    options: () => ({ hasOldTarget: false }),
    mustSucceed: true,
    arm: nothing,
  },
  {
    name: '--no-overwrite, and some targets exist',
    sizes: (operation) =>
      copies(operation) &&
      (operation.route === 'upload' && operation.command !== 'mirror' ? ['mixed', 'many'] : ['mixed']),
    options: () => ({ flags: ['--no-overwrite'], hasOldTarget: false }),
    mustSucceed: true,
    arm: async (scene) => {
      const sources = scene.subjects.filter(({ latest }) => latest !== undefined);
      for (const subject of scene.random.shuffled(sources).slice(1, 3)) {
        subject.old = scene.random.bytes(subject.latest!.length + 1);
        subject.isSelected = false;
        await scene.target.put(subject.target, subject.old);
      }
      scene.hasStruck = true;
    },
  },
  filtered('a plain filter', false, (pick) =>
    pick(['exclude', 'include']) === 'exclude'
      ? [['--exclude', pick(PATTERNS.slice(0, 5))]]
      : [
          ['--exclude', '*'],
          ['--include', pick(PATTERNS)],
        ],
  ),
  filtered('a filter with a character class', true, (pick) => [['--exclude', pick(CLASS_PATTERNS)]]),
  filtered('a filter whose order matters', true, (pick) =>
    pick(['exception', 'override']) === 'exception'
      ? [
          ['--exclude', pick(PATTERNS.slice(0, 2))],
          ['--include', pick(PATTERNS.slice(2))],
        ]
      : [
          ['--include', pick(PATTERNS)],
          ['--exclude', '*'],
        ],
  ),
];
