/**
 * The plan, the progress and the next step of `cluster resize`, which moves all data to a new layout of nodes and
 * drives.
 */
import { plural, sanitize, shell } from '../../../shared/base/index.js';
import type { JobDetails } from '../../../shared/client/index.js';
import type { LayoutSummary, NodeArguments, ResizeStatus } from '../../../shared/health/index.js';
import { formatRemaining } from '../output/short-time.js';
import { formatSize } from '../output/size.js';
import { renderTable } from '../output/table.js';
import { jobText } from './jobs.js';

type Resize = Exclude<ResizeStatus, { stage: 'done' }>;

interface Typed {
  readonly alias: string;
  readonly drives: readonly string[];
  readonly starts: boolean;
  /** True if the command keeps running, and takes the further steps itself. */
  readonly waits?: boolean;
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
    problems.length > 0 ? '' : typed.waits === true ? waitingText(resize, typed) : stepsText(resize, typed),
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

/** What the operator does next while the command waits. */
export function waitingText({ stage, from, both, to }: Resize, { alias }: Pick<Typed, 'alias'>): string {
  if (stage === 'planned')
    return `The new drives of the running nodes are reserved.\n\n${nodeLines('1 of 2 adds the new layout', both, from, alias)}`;
  if (stage === 'moved') return `All data has moved.\n\n${nodeLines('2 of 2 drops the other layout', to, both, alias)}`;
  return 'The data is moving. MinIO cannot open the drives until the second restart.';
}

function nodeLines(title: string, { nodes, args }: NodeArguments, before: NodeArguments, alias: string): string {
  const all = [...new Set([...nodes, ...before.nodes])];
  const line = `  mts server ${quoted(args)}`;
  const same = 'with the same flags and variables, and these drives (or MINIO_VOLUMES):';
  const lines =
    all.length > 1
      ? [
          `Stop all nodes, then start them ${same}`,
          ...all.map((node) => `On ${sanitize(node)}:\n${nodes.includes(node) ? line : '  Leave the server stopped.'}`),
        ]
      : [`Restart the server ${same}`, line];
  if (all.length > Math.max(1, nodes.length))
    lines.push(`If ${sanitize(alias)} points to a node that leaves, point it to another, and run this command again.`);
  return [`Restart ${title}.`, ...lines, 'Waiting for the restart.'].join('\n');
}

export function progressText({ percent, done, etaSeconds, error }: JobDetails): string {
  return [
    `Moved ${plural(done.objects, 'version')}, ${formatSize(done.bytes)}${percent === undefined ? '' : ` (${percent}%)`}`,
    ...(etaSeconds === undefined ? [] : [`time left: ${formatRemaining(etaSeconds * 1000)}`]),
    ...(error ? [sanitize(error)] : []),
  ].join('; ');
}

const LEFT_MAX = 10;
const UNEXAMINED =
  'The drives of a node that has left keep their marker, empty directories, bookkeeping and any files that did not ' +
  'move. The deployment no longer uses them, and nothing has to be deleted.';

export function doneText({ oldDrives = [] }: Extract<ResizeStatus, { stage: 'done' }>): string {
  const section = (heading: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : [heading, ...lines.map((line) => `  ${sanitize(line)}`)];
  const names = (left: readonly string[]): string =>
    left.slice(0, LEFT_MAX).join(', ') + (left.length > LEFT_MAX ? ` and ${left.length - LEFT_MAX} more` : '');
  return [
    'The deployment has this layout, and no other.',
    ...section(
      'These old drives hold only a marker, which prevents a start with the old arguments. Nothing has to be deleted:',
      oldDrives.flatMap(({ endpoint, left }) => (left?.length === 0 ? endpoint : [])),
    ),
    ...section(
      'These old drives also hold files that did not move, and that the deployment does not use:',
      oldDrives.flatMap(({ endpoint, left = [] }) => (left.length > 0 ? `${endpoint}: ${names(left)}` : [])),
    ),
    ...section(
      'These old drives were emptied, but no running node has examined what is left on them:',
      oldDrives.flatMap(({ endpoint, left, problem }) =>
        left === undefined ? `${endpoint}${problem === undefined ? '' : `: ${problem}`}` : [],
      ),
    ),
    ...(oldDrives.some(({ left, problem }) => left === undefined && problem === undefined) ? [UNEXAMINED] : []),
  ].join('\n');
}
