/** Seeded trees and command lines for mc and mts. `m/BUCKET` and `./tree` hold the tree; `m/BUCKET-to` is empty. */
import { createHash } from 'node:crypto';

export interface TreeFile {
  readonly name: string;
  readonly body: string;
  readonly tags: string;
  readonly metadata: Readonly<Record<string, string>>;
}

export interface Scenario {
  readonly files: readonly TreeFile[];
  readonly lines: readonly (readonly string[])[];
}

export const KINDS = ['find', 'du', 'cp', 'mv', 'rm', 'mirror', 'pipe'] as const;
export type Kind = (typeof KINDS)[number];

const DIRECTORIES = ['', 'keep/', 'daily/', 'daily/keep/', 'a b/', 'été/'];
const NAMES = ['a.txt', 'b.txt', 'A.TXT', 'report.csv', '1.tar', '2.tar', 'x+y.json', '.hidden'];

type Pick = <T>(choices: readonly T[]) => T;

function picker(seed: string): Pick {
  let count = 0;
  return <T>(choices: readonly T[]): T =>
    choices[createHash('sha256').update(`${seed} ${count++}`).digest().readUInt32BE() % choices.length] as T;
}

function tree(pick: Pick): TreeFile[] {
  const names = new Set(['keep/report.csv', 'daily/report.csv']);
  while (names.size < 8) names.add(pick(DIRECTORIES) + pick(NAMES));
  return [...names].map((name) => ({
    name,
    body: name.repeat(pick([1, 2, 20])),
    tags: pick(['', 'keep=forever', 'keep=', 'Keep=no&tier=cold']),
    metadata: pick<Record<string, string>>([{}, { owner: 'ann' }, { owner: 'bob', stage: 'raw' }]),
  }));
}

/** Each command line of a scenario works on the result of the previous command line. */
function linesOf(kind: Kind, files: readonly TreeFile[], pick: Pick): string[][] {
  const file = (): string => pick(files).name;
  const folder = (): string => pick(['keep', 'keep/', 'daily', 'daily/']);
  const attributes = (): string[] =>
    pick([[], ['--attr', 'Cache-Control=max-age=9;color=red'], ['--tags', 'a=1&b=2'], ['--sc', 'REDUCED_REDUNDANCY']]);
  const target = (): string => pick(['m/BUCKET-to/', 'm/BUCKET-to/in/', './out/']);
  switch (kind) {
    case 'find': {
      const filters = [
        ['--ignore', pick(['keep/*', 'daily/*', 'd*.csv', 'keep/report.csv'])],
        ['--path', pick(['daily/*', '*/keep/*', 'k??p/*', '*gen*', '*.tar'])],
        ['--regex', pick(['^daily/', 'gen', '(?i)\\.txt$', '^[^/]+$', '[[:digit:]]\\.tar\\z'])],
        ['--name', pick(['*.txt', '[ab12].*', '[^a-c]*', 'keep', 'report.???'])],
        ['--tags', pick(['keep=', 'keep=^for', 'Keep=.', 'tier='])],
        ['--metadata', pick(['owner=^a', 'X-Amz-Meta-Owner=b', 'X-Amz-Meta-Stage=', 'Owner=.'])],
      ];
      const size = (): string[] => pick([[], [], [], ['--larger', '20'], ['--smaller', '100']]);
      return filters.map((filter) => ['find', pick(['m/BUCKET', 'm/BUCKET', 'm/BUCKET/daily']), ...filter, ...size()]);
    }
    case 'du':
      return [
        ['du', '--json', ...pick([[], ['--depth', '2'], ['-r']]), pick(['m/BUCKET', `m/BUCKET/${folder()}`])],
        ['du', '--json', './tree'],
      ];
    case 'cp':
      return [
        ['cp', '-r', ...attributes(), `./tree/${folder()}`, 'm/BUCKET-to/up/'],
        ['cp', '-r', `m/BUCKET/${folder()}`, target()],
        ['cp', `m/BUCKET/${file()}`, target() + pick(['', 'renamed'])],
      ];
    case 'mv': {
      const from = pick(['m/BUCKET', './tree']);
      return [
        ['mv', ...pick([[`${from}/${file()}`], ['-r', `${from}/${folder()}`]]), target()],
        [
          'mv',
          ...['keep', 'daily'].map((name) => `${from === './tree' ? 'm/BUCKET' : './tree'}/${name}/report.csv`),
          target(),
        ],
      ];
    }
    case 'rm':
      return [
        ['rm', `m/BUCKET/${file()}`],
        [
          'rm',
          '-r',
          '--force',
          ...pick([[], ['--older-than', '1d'], ['--newer-than', '1d']]),
          `m/BUCKET/${pick(['keep/', 'daily/'])}`,
        ],
      ];
    case 'mirror': {
      const to = pick(['m/BUCKET-to', 'm/BUCKET-to/in']);
      return [
        [
          'mirror',
          ...pick([[], ['--exclude', '*.csv'], ['--exclude', 'keep/*']]),
          pick(['./tree/daily', 'm/BUCKET']),
          to,
        ],
        ['mirror', '--remove', '--overwrite', 'm/BUCKET/keep', to],
      ];
    }
    case 'pipe':
      return [['pipe', ...attributes(), `m/BUCKET-to/${file()}`]];
  }
}

export function scenario(kind: Kind, seed: number): Scenario {
  const pick = picker(`${kind} ${seed}`);
  const files = tree(pick);
  return { files, lines: linesOf(kind, files, pick) };
}
