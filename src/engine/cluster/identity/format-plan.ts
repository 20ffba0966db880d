/**
 * Plans what to do with a pool's drives, based on their format.json. `planPool` is a pure function that runs at startup
 * and whenever a drive comes back online.
 *
 * The drive table is the list in format.json of all drive IDs by erasure set, and a slot is a position in it. The slot
 * of a formatted drive follows from its ID, never from its argument position. A drive is not formatted unless its slot
 * is certain.
 *
 * Formats agree if they have the same deployment ID, drive table and algorithm (MinIO compares only the drive count, so
 * it adopts drives of other deployments). The pool starts with the format on which a strict majority of the readable
 * formats agree. At least half of the pool's drives must have that format, unless the first formatting was interrupted.
 */
import { UsageError } from '../../../shared/base/index.js';
import { unifyOldFormats } from './old-formats.js';
import {
  driveCountOf,
  formatKey,
  sameFormat,
  type FormatResponse,
  type NamedLayout,
  type PoolFormat,
} from './pool-format.js';
import { refuseVanishedMounts, type PlanOptions } from './root-device.js';
import { planDrives, type DrivePlan } from './slot-plan.js';
import { halfOf, majorityOf } from '../quorum.js';

export type PoolPlan =
  | { readonly kind: 'format-new' }
  | {
      readonly kind: 'start';
      readonly format: PoolFormat;
      /** In the order of the arguments. */
      readonly drives: readonly DrivePlan[];
      /** True if the initial formatting was interrupted: the drives to format are new and need no healing. */
      readonly isFirstFormatting: boolean;
    };

/** Too few drives are readable so far. In a cluster, the others may still come online. */
export class DrivesMissingError extends UsageError {}

/**
 * True if the formats that agree cover more than half of the drives, counted by the arguments or by the format's drive
 * table. Responses that arrive later cannot change the result then.
 */
export function isCertain(layout: NamedLayout, answers: readonly FormatResponse[]): boolean {
  const formats = answers.flatMap((answer) => (answer.kind === 'formatted' ? [answer.format] : []));
  return formats.some((format) => {
    const agreeing = formats.filter((other) => sameFormat(other, format)).length;
    return agreeing >= majorityOf(layout.drives.length) || agreeing >= majorityOf(driveCountOf(format));
  });
}

/** Plans one pool from the responses in argument order. Throws a UsageError if the pool must not be started. */
export function planPool(layout: NamedLayout, given: readonly FormatResponse[], options: PlanOptions): PoolPlan {
  refuseRustFs(layout, given);
  const answers = unifyOldFormats(given);
  const readable = answers.filter((answer) => answer.kind === 'formatted');
  if (readable.length === 0) {
    refuseUnlessAllNew(layout, answers);
    refuseVanishedMounts(layout, answers, answers, options);
    return { kind: 'format-new' };
  }
  const format = referenceFormat(layout, answers);
  checkGeometry(layout, answers, format);
  const agreeing = readable.filter((answer) => sameFormat(answer.format, format));
  const isUnused = answers.every(
    (answer) =>
      answer.kind === 'unformatted' ||
      (answer.kind === 'formatted' && answer.isEmpty && sameFormat(answer.format, format)),
  );
  const isFirstFormatting = isUnused && agreeing.length < halfOf(layout.drives.length);
  if (!isFirstFormatting && agreeing.length < halfOf(layout.drives.length))
    refuseQuorum(layout, answers, agreeing.length);
  return {
    kind: 'start',
    format,
    drives: planDrives(layout, answers, format, { ...options, isUnused }),
    isFirstFormatting,
  };
}

/**
 * Throws if even one drive has RustFS's data: RustFS has then served the pool, perhaps while other drives were offline.
 */
function refuseRustFs(layout: NamedLayout, answers: readonly FormatResponse[]): void {
  const path = layout.drives.find((_, index) => answers[index]?.kind === 'rustfs');
  if (path === undefined) return;
  throw new UsageError(
    `drive ${path} was used by RustFS, which keeps users, policies and bucket settings in .rustfs.sys; serving it ` +
      'would lose those, and restore outdated ones from .minio.sys',
    'start RustFS on these drives and mts on empty ones, then copy the data with `mts mirror`; nothing was written',
  );
}

function refuseUnlessAllNew(layout: NamedLayout, answers: readonly FormatResponse[]): void {
  answers.forEach((answer, index) => {
    const path = layout.drives[index] ?? '';
    if (answer.kind === 'old')
      throw new UsageError(
        `drive ${path} uses ${answer.generation}, which has no erasure coding, and cannot be combined with ` +
          'other drives',
        answer.hint,
      );
    if (answer.kind === 'damaged') {
      throw new UsageError(
        `format.json on drive ${path} is corrupted (${answer.reason}), and no other drive has a valid copy`,
        `restore ${path}/.minio.sys/format.json from a backup; it is never overwritten`,
      );
    }
    if (answer.kind === 'offline') {
      throw new DrivesMissingError(
        `drive ${path} cannot be used: ${answer.reason}`,
        layout.drives.length === 1
          ? 'specify a directory that this user can read and write'
          : 'new drives are formatted only when all of them are readable and writable',
      );
    }
  });
}

/** The format that a strict majority of the readable ones agree on. */
function referenceFormat(layout: NamedLayout, answers: readonly FormatResponse[]): PoolFormat {
  const groups = new Map<string, { format: PoolFormat; paths: string[] }>();
  answers.forEach((answer, index) => {
    if (answer.kind !== 'formatted') return;
    const key = formatKey(answer.format);
    const group = groups.get(key) ?? { format: answer.format, paths: [] };
    group.paths.push(layout.drives[index] ?? '');
    groups.set(key, group);
  });
  const sorted = [...groups.values()].sort((a, b) => b.paths.length - a.paths.length);
  const [largest] = sorted;
  const readableCount = sorted.reduce((sum, group) => sum + group.paths.length, 0);
  if (largest !== undefined && largest.paths.length >= majorityOf(readableCount)) return largest.format;
  const sides = sorted.map(
    (group) =>
      `${group.paths.join(', ')}: deployment ${group.format.deploymentId} of ${driveCountOf(group.format)} drives`,
  );
  if (new Set(sorted.map((group) => group.format.deploymentId)).size === 1 && largest?.format.deploymentId !== '')
    throw new UsageError(
      `the drives of "${layout.commandLine}" belong to different pools of one deployment, none with a majority ` +
        `(${sorted.map((group) => group.paths.join(', ')).join('; ')})`,
      'mount each drive at a path of its own pool; `mts format inspect` with all drives shows where each belongs',
    );
  throw new UsageError(
    `the drives of "${layout.commandLine}" belong to different deployments, none with a majority (${sides.join('; ')})`,
    'specify the drives of only one deployment',
  );
}

const RESIZE_HINT =
  'To change the layout, start with the previous arguments and run `mts cluster resize ALIAS NEW-DRIVES...`';

function checkGeometry(layout: NamedLayout, answers: readonly FormatResponse[], format: PoolFormat): void {
  const witness =
    layout.drives[answers.findIndex((answer) => answer.kind === 'formatted' && sameFormat(answer.format, format))] ??
    '';
  const formatted = driveCountOf(format);
  const given = layout.drives.length;
  if (formatted !== given) {
    throw new UsageError(
      `drive ${witness} belongs to a pool of ${formatted} drive${formatted === 1 ? '' : 's'}, but ` +
        `"${layout.commandLine}" specifies ${given}`,
      given < formatted
        ? `specify all ${formatted} drives; for a lost drive, use the path where its replacement will be mounted. ${RESIZE_HINT}`
        : `specify the ${formatted} drive${formatted === 1 ? '' : 's'} of the pool; to add drives, pass them as ` +
            `a new pool in a separate argument with a range. ${RESIZE_HINT}`,
    );
  }
  const setSize = format.sets[0]?.length ?? 0;
  if (setSize !== layout.setSize) {
    throw new UsageError(
      `drive ${witness} is formatted with ${setSize} drives per erasure set, but the arguments result in sets ` +
        `of ${layout.setSize}; the set size cannot be changed`,
      `set MINIO_ERASURE_SET_DRIVE_COUNT=${setSize}, or use the arguments that the drives were formatted with`,
    );
  }
}

function refuseQuorum(layout: NamedLayout, answers: readonly FormatResponse[], agreeing: number): never {
  const problems = answers.flatMap((answer, index) =>
    answer.kind === 'formatted' ? [] : [`${layout.drives[index] ?? ''}: ${stateOf(answer)}`],
  );
  throw new DrivesMissingError(
    `only ${agreeing} of ${layout.drives.length} drives of "${layout.commandLine}" are usable, but at least ` +
      `${halfOf(layout.drives.length)} are required (${problems.join('; ')})`,
    'mount or repair the listed drives (`mts format rebuild` restores a lost format.json), then start the server ' +
      'again; nothing was written',
  );
}

/** A short clause about a drive that has no readable format. */
export function stateOf(answer: FormatResponse): string {
  switch (answer.kind) {
    case 'formatted':
      return 'formatted';
    case 'unformatted':
      return 'has no format.json';
    case 'missing':
      return 'the directory does not exist';
    case 'old':
      return `uses ${answer.generation}`;
    case 'rustfs':
      return 'was used by RustFS';
    case 'damaged':
      return `format.json is corrupted (${answer.reason})`;
    case 'offline':
      return answer.reason;
  }
}
