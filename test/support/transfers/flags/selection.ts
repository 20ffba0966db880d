/** Generated names and filters. rclone decides what a filter selects. */
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { Random } from '../random.js';

const DIRECTORIES = ['a', 'ab', 'a.d', 'cache', '2024', '写真', 'x y'];
const FILES = [
  'a.jpg',
  'ba.jpg',
  'B.JPG',
  'axjpg',
  'n1.txt',
  'n22.txt',
  'a.tmp.txt',
  'c.tmp',
  '.hidden',
  '#note',
  ' pad',
  '[1].txt',
  'p+q,r',
  '😀.png',
  'cached',
];
const DIRECTORY_PATTERNS = [...DIRECTORIES, 'a', 'cache', '*', '**', 'a*', '??', '{a,cache}', '{a/ab,2024}', '[0-9]*'];
const FILE_PATTERNS = [
  ...[
    '*',
    '**',
    '*.jpg',
    '*.txt',
    '**.tmp',
    'a.jpg',
    'cache',
    'a**',
    '*a*t*',
    '**a*g',
    '**a**t',
    '?.*',
    'n?.txt',
    '.*',
  ],
  ...[
    '*.{jpg,png}',
    '[a-c].*',
    'n[^2]*',
    '[[:upper:]]*',
    'n[\\d].txt',
    '\\[1\\].txt',
    'p+q,r',
    '{{n\\d{2}}}.txt',
    'a?a.jpg',
  ],
];

const times = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make);

export function namesOf(random: Random, count: number): string[] {
  const name = (): string =>
    [...times(random.pick([0, 1, 1, 2, 3]), () => random.pick(DIRECTORIES)), random.pick(FILES)].join('/');
  return [...new Set(times(count, name))];
}

function patternOf(random: Random): string {
  const directories = times(random.pick([0, 0, 1, 1, 2]), () => `${random.pick(DIRECTORY_PATTERNS)}/`).join('');
  const file = directories !== '' && random.chance(0.6) ? random.pick(['', '*', '**']) : random.pick(FILE_PATTERNS);
  return `${random.chance(0.3) ? '/' : ''}${directories}${file}`;
}

export function rulesOf(random: Random): string[] {
  const rule = (): string => (random.chance(0.04) ? '!' : `${random.pick(['+', '-'])} ${patternOf(random)}`);
  return [...times(random.between(2, 6), rule), ...random.pick([[], [], ['- *'], ['- **']])];
}

/** Creates empty files for rclone to list. */
export function plant(root: string, names: Iterable<string>): string {
  for (const name of names) {
    fs.mkdirSync(dirname(join(root, name)), { recursive: true });
    fs.writeFileSync(join(root, name), '');
  }
  return root;
}

export async function selectedByRclone(root: string, flags: readonly string[]): Promise<string[]> {
  const { stdout } = await promisify(execFile)('rclone', ['lsf', '-R', '--files-only', '--config=', ...flags, root]);
  return stdout.split('\n').slice(0, -1).sort();
}

export const FILTER_KINDS = [
  'none',
  'filter',
  'files-from',
  'exclude-from',
  'files-from0',
  'filter-from',
  'files-from-raw',
] as const;

export interface Filter {
  readonly flags: readonly string[];
  readonly input: string;
  readonly selected: ReadonlySet<string>;
}

/** A filter that selects a good part of the names, but not all. Its files are created in `root`. */
export async function filterOf(
  kind: (typeof FILTER_KINDS)[number],
  names: readonly string[],
  root: string,
  random: Random,
): Promise<Filter> {
  if (kind === 'none') return { flags: [], input: '', selected: new Set(names) };
  const [tree, path] = [plant(join(root, 'names'), names), join(root, 'filter')];
  const isList = kind.startsWith('files');
  for (;;) {
    const rules = isList
      ? []
      : rulesOf(random)
          .slice(0, kind === 'filter' ? undefined : 2)
          .flatMap((rule) => ['--filter', rule]);
    const lines = isList
      ? [...names.filter(() => random.chance(0.6)).map((name) => random.pick(['', '', '/']) + name), 'missing', 'cache']
      : kind === 'exclude-from'
        ? times(3, () => patternOf(random))
        : rulesOf(random);
    const isRaw = kind === 'files-from0' || kind === 'files-from-raw';
    let text = isRaw ? lines.join('\n') : ['# comment', '', '; [', ...lines].join(random.pick(['\n', ' \r\n']));
    fs.writeFileSync(path, text);
    const flagsOf = (flag: string, file: string): string[] =>
      kind === 'filter' ? rules : random.shuffled([rules, [`--${flag}`, file]]).flat();
    // Older versions of rclone have no --files-from0.
    const selected = new Set(await selectedByRclone(tree, flagsOf(isRaw ? 'files-from-raw' : kind, path)));
    if (selected.size < names.length / 3 || selected.size > names.length - 3) continue;
    if (kind === 'files-from0') fs.writeFileSync(path, (text = text.replaceAll('\n', '\0')));
    return { flags: flagsOf(kind, random.pick([path, '-'])), input: text, selected };
  }
}
