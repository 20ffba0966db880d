/** The plan, the progress and the next step of a resize as text. */
import { plural, sanitize, shell } from '../../../shared/base/index.js';
import type { JobDetails } from '../../../shared/client/index.js';
import type { LayoutSummary, NodeArguments, ResizeStatus } from '../../../shared/health/index.js';
import { formatSize } from '../output/size.js';
import { renderTable } from '../output/table.js';
import { jobText } from './jobs.js';

type Resize = Exclude<ResizeStatus, { stage: 'done' }>;

interface Typed {
  readonly alias: string;
  readonly drives: readonly string[];
  readonly starts: boolean;
  readonly allowsLowerTolerance: boolean;
}

const failures = ({ reads, writes }: LayoutSummary['tolerance']['drives']): string =>
  `${reads} for reads, ${writes} for writes`;
const quoted = (words: readonly string[]): string => words.map((word) => shell`${sanitize(word)}`).join(' ');

const ROWS: Readonly<Record<string, (layout: LayoutSummary) => string>> = {
  Nodes: ({ nodes }) => String(nodes),
  Drives: ({ drives }) => String(drives),
  'Sets (data+parity)': ({ pools }) =>
    pools.map(({ sets, dataShards, parityShards }) => `${sets} of ${dataShards}+${parityShards}`).join(', '),
  Capacity: ({ capacityBytes }) => (capacityBytes === undefined ? 'unknown' : formatSize(capacityBytes)),
  'Disks that can fail': ({ tolerance }) => failures(tolerance.drives),
  'Nodes that can fail': ({ tolerance }) => failures(tolerance.nodes),
};

export async function resizeText(resize: Resize, job: JobDetails | undefined, typed: Typed): Promise<string> {
  const { before, after, problems, warnings } = resize;
  const rows = Object.entries(ROWS).map(([name, cell]) => [name, cell(before), cell(after)]);
  return [
    await renderTable(['', 'Before', 'After'], rows),
    moveText(resize),
    job === undefined ? '' : await jobText(job),
    warnings.map((warning) => `Warning: ${sanitize(warning)}.`).join('\n'),
    problems.length > 0 ? '' : stepsText(resize, typed),
  ]
    .filter((section) => section !== '')
    .join('\n\n');
}

function moveText({ move }: Resize): string {
  if (move === undefined) return '';
  const { bytes, counted, fits } = move;
  const amount =
    counted === undefined
      ? `about ${formatSize(bytes)}, estimated from the drives' usage`
      : `${formatSize(bytes)} in ${plural(counted.versions, 'version')} and ${plural(counted.uploads, 'open upload')}`;
  const unknown = 'Whether it fits is unknown until all new drives are online.';
  return `To move: ${amount}. ${fits === undefined ? unknown : fits ? 'It fits.' : 'It does not fit.'}`;
}

function restartText({ nodes, args }: NodeArguments, running: readonly string[]): string {
  const who =
    nodes.length > 1 || running.length > 1
      ? `stop all nodes, and start ${sanitize(nodes.join(', '))}`
      : 'restart the server';
  return `${who} with the same flags and variables, and these drives (or MINIO_VOLUMES):\n     mts server ${quoted(args)}`;
}

function stepsText({ stage, from, both, to }: Resize, { alias, drives, starts, allowsLowerTolerance }: Typed): string {
  const start = `\n     mts cluster resize --start ${allowsLowerTolerance ? '--allow-lower-tolerance ' : ''}${quoted([alias, ...drives])}`;
  const add = `To add the new layout, ${restartText(both, from.nodes)}`;
  const move = `Start the move:${start}`;
  const wait = `Wait until this reports that all data has moved:\n     mts cluster resize ${quoted([alias, ...drives])}`;
  const drop = `To drop the other layout, ${restartText(to, both.nodes)}`;
  const [state, ...steps] = {
    planned: starts
      ? ['The new drives of the running nodes are reserved.', add, move, wait, drop]
      : ['Nothing was changed.', `Reserve the new drives:${start}`, add, move, wait, drop],
    ready: ['The server has both layouts.', move, wait, drop],
    moving: ['The data is moving.', wait, drop],
    failed: [
      'The move has stopped, and both layouts are still needed.',
      `Fix the cause, then resume:${start}`,
      wait,
      drop,
    ],
    moved: ['All data has moved.', drop],
  }[stage];
  return [
    `${state} Next:`,
    ...steps.map((step, index) => `${index + 1}. ${step}`),
    'MinIO cannot open the drives while the server has both layouts.',
  ].join('\n');
}
