/** Heal output: mc's colours for an item's state before and after, the progress lines, and the summary. */
import { escapeControls, estimatedTimeLeftMs, plural } from '../../../shared/base/index.js';
import type { HealResultDrive, HealResultItem } from '../../../shared/client/index.js';
import { formatRemaining } from '../output/short-time.js';
import { formatSize } from '../output/size.js';
import type { Paint, Palette } from '../output/terminal.js';

export type HealColour = 'green' | 'yellow' | 'red' | 'grey';

/** Green: all drives have the item. Yellow: enough have it. Red: too few have it. Grey: unknown. */
export function healColour(item: HealResultItem, drives: readonly HealResultDrive[]): HealColour {
  if (drives.length === 0) return 'grey';
  const good = goodOf(drives);
  if (good === drives.length) return 'green';
  return good >= Math.max(1, item.type === 'object' ? (item.dataBlocks ?? 1) : 1) ? 'yellow' : 'red';
}

const before = (item: HealResultItem): readonly HealResultDrive[] => item.before.drives ?? [];
const after = (item: HealResultItem): readonly HealResultDrive[] => item.after.drives ?? [];
const goodOf = (drives: readonly HealResultDrive[]): number => drives.filter(({ state }) => state === 'ok').length;

export function healItemName({ bucket, object, versionId }: HealResultItem): string {
  const name = object === '' ? bucket : `${bucket}/${object}`;
  return versionId === undefined || versionId === '' || versionId === 'null' ? name : `${name} (${versionId})`;
}

/** True for a version that a deletion or a failed write has left behind on a few drives. It needs no healing. */
const isRemains = ({ mts }: HealResultItem): boolean => mts?.isRemains === true;

/**
 * True if MinIO listed a version, but found it on no drive when it came to heal it. MinIO gives the same result for a
 * version that it has just removed as unrecoverable.
 */
const isGone = (item: HealResultItem): boolean =>
  item.mts === undefined && /^(Object|Version) not found: /.test(item.detail ?? '') && goodOf(before(item)) === 0;

/** True if the item needed healing and was not healed. */
export function hasFailed(item: HealResultItem): boolean {
  if (isGone(item)) return false;
  const outcome = item.mts?.outcome;
  if (outcome !== undefined) return outcome === 'failed' || (outcome === 'dangling' && !isRemains(item));
  return (
    healColour(item, after(item)) === 'red' ||
    (item.detail ?? '') !== '' ||
    after(item).some(({ state }) => state.startsWith('unknown'))
  );
}

/** True if the heal repaired the item on a drive. */
export function wasHealed(item: HealResultItem): boolean {
  return item.mts?.outcome === undefined ? goodOf(after(item)) > goodOf(before(item)) : item.mts.outcome === 'healed';
}

/**
 * True unless the item is known to have needed healing. An unknown state (grey) counts as healthy, because MinIO's dry
 * run reports no state for buckets.
 */
export function wasHealthy(item: HealResultItem): boolean {
  return item.mts?.outcome === undefined
    ? ['green', 'grey'].includes(healColour(item, before(item)))
    : item.mts.outcome === 'ok';
}

/** `[Yellow -> Green] photos/cat.jpg`, followed by any remaining problem. */
export function healItemLine(item: HealResultItem, paint: Palette): string {
  const [from, to] = [healColour(item, before(item)), healColour(item, after(item))];
  const outcome = item.mts?.outcome;
  const note =
    item.mts?.isLost === true
      ? 'lost: '
      : outcome === 'quarantined' || outcome === 'dangling' || outcome === 'skipped'
        ? `${outcome}: `
        : '';
  const reason = item.detail === undefined || item.detail === '' ? lackText(after(item)) : `${note}${item.detail}`;
  const detail = reason === '' ? '' : `: ${reason}`;
  return `[${painted(from, paint)} -> ${painted(to, paint)}] ${healItemName(item)}${detail}`;
}

/** `missing on /d1, /d2; corrupt on /d3`. */
function lackText(drives: readonly HealResultDrive[]): string {
  const byState = new Map<string, string[]>();
  drives.forEach(({ state, endpoint = '' }, index) => {
    if (state !== 'ok')
      byState.set(state, [...(byState.get(state) ?? []), endpoint === '' ? `drive ${index + 1}` : endpoint]);
  });
  // Collapse the whitespace in each state: MinIO's `unknown` state can contain a node's whole multi-line response.
  return [...byState]
    .map(([state, endpoints]) => `${state.replace(/\s+/g, ' ')} on ${endpoints.join(', ')}`)
    .join('; ');
}

function painted(colour: HealColour, paint: Palette): string {
  const paints: Readonly<Record<HealColour, Paint>> = {
    green: paint.good,
    yellow: paint.size,
    red: paint.bad,
    grey: (text) => text,
  };
  return paints[colour](colour.charAt(0).toUpperCase() + colour.slice(1));
}

/** An item in mc's JSON format. */
export function healItemObject(item: HealResultItem): object {
  const side = (drives: readonly HealResultDrive[]): object => ({
    color: healColour(item, drives),
    offline: countOf(drives, 'offline'),
    online: goodOf(drives),
    missing: countOf(drives, 'missing'),
    corrupted: countOf(drives, 'corrupt'),
    drives,
  });
  return {
    status: hasFailed(item) ? 'error' : 'success',
    error: item.detail ?? '',
    type: item.type,
    name: item.object === '' ? item.bucket : `${item.bucket}/${item.object}`,
    versionId: item.versionId ?? '',
    before: side(before(item)),
    after: side(after(item)),
    size: item.objectSize ?? 0,
    ...(item.mts?.outcome !== undefined && { outcome: item.mts.outcome }),
    ...(item.mts?.isLost === true && { lost: true }),
    ...(isRemains(item) && { remains: true }),
    ...(isGone(item) && { gone: true }),
  };
}

const countOf = (drives: readonly HealResultDrive[], state: string): number =>
  drives.filter((drive) => drive.state === state).length;

/** Running totals of a heal. */
export class HealTally {
  items = 0;
  itemsHealed = 0;
  objects = 0;
  objectsHealed = 0;
  objectsWhole = 0;
  objectsFailed = 0;
  failed = 0;
  lost = 0;
  remains = 0;
  gone = 0;
  quarantined = 0;
  bytes = 0;
  bytesHealed = 0;
  current = '';
  /** Items that a drive still lacks, or that could not be checked on an offline drive. */
  incomplete = 0;
  /**
   * By drive endpoint: how many items were missing or corrupted (`bad`), how many still are (`left`), and how many were
   * not checked because the drive was offline (`skipped`).
   */
  readonly drives = new Map<string, { bad: number; left: number; skipped: number }>();

  add(item: HealResultItem): void {
    const isObject = item.type === 'object';
    const isHealed = wasHealed(item);
    this.items++;
    if (isRemains(item)) return void this.remains++;
    if (isGone(item)) return void this.gone++;
    this.objects += Number(isObject);
    this.bytes += item.objectSize ?? 0;
    this.current = escapeControls(healItemName(item));
    if (isHealed) {
      this.itemsHealed++;
      this.objectsHealed += Number(isObject);
      this.bytesHealed += item.objectSize ?? 0;
    }
    if (isObject && wasHealthy(item)) this.objectsWhole++;
    else if (isObject && hasFailed(item)) this.objectsFailed++;
    if (hasFailed(item)) this.failed++;
    if (item.mts?.isLost === true) this.lost++;
    if (item.mts?.outcome === 'quarantined') {
      // The item was unrecoverable and was moved to the server's quarantine, so it is not counted as missing on any
      // drive.
      this.quarantined++;
      return;
    }
    // A skipped item was written or deleted during the heal. Its drives may differ for a moment, so do not count them.
    if (item.mts?.outcome === 'skipped') return;
    // An item that no drive has after the heal is not incomplete: it was the remains of a deletion, and was removed.
    if (goodOf(after(item)) > 0 && goodOf(after(item)) < after(item).length) this.incomplete++;
    before(item).forEach((drive, index) => {
      const name = drive.endpoint === undefined || drive.endpoint === '' ? `drive ${index + 1}` : drive.endpoint;
      const tally = this.drives.get(name) ?? { bad: 0, left: 0, skipped: 0 };
      const state = after(item)[index]?.state ?? drive.state;
      if (state === 'offline') tally.skipped++;
      else {
        if (drive.state !== 'ok') tally.bad++;
        if (state !== 'ok') tally.left++;
      }
      this.drives.set(name, tally);
    });
  }

  /** In a dry run, items that a drive still lacks are no failure, because nothing was meant to be healed. */
  isSuccess(isDryRun: boolean): boolean {
    return this.failed === 0 && this.lost === 0 && (isDryRun || this.incomplete === 0);
  }
}

interface ProgressFacts {
  readonly elapsedMs: number;
  readonly bytesPerSecond: number;
  /** undefined if the object count is unknown. */
  readonly objectsTotal: number | undefined;
  readonly width: number;
  readonly frame: number;
}

const FRAMES = '◐◓◑◒';

/** The live progress line. */
export function healProgressLine(tally: HealTally, info: ProgressFacts): string {
  const { objectsTotal, elapsedMs } = info;
  const fraction =
    objectsTotal === undefined || objectsTotal === 0 ? undefined : Math.min(1, tally.objects / objectsTotal);
  const leftMs = estimatedTimeLeftMs(fraction ?? 0, elapsedMs);
  const left = leftMs === undefined ? '' : `, ${formatRemaining(leftMs)} left`;
  const share = fraction === undefined ? '' : ` (${Math.floor(fraction * 100)}%)`;
  const failed = tally.failed === 0 ? '' : `, ${tally.failed} failed`;
  const line =
    `${FRAMES[info.frame % FRAMES.length] ?? ''} ${plural(tally.objects, 'object')}${share}, ` +
    `${formatSize(tally.bytes)} scanned; ${tally.objectsHealed} healed${failed}; ` +
    `${formatSize(Math.round(info.bytesPerSecond))}/s${left}; ${tally.current}`;
  const characters = [...line];
  return characters.length < info.width ? line : `${characters.slice(0, info.width - 2).join('')}…`;
}

/**
 * One symbol per drive: green if nothing was missing, yellow if all was healed, and red if something is still missing
 * or the drive was offline.
 */
export function healDrivesLine(tally: HealTally, paint: Palette): string {
  const blocks = [...tally.drives.values()].map(({ bad, left, skipped }) =>
    skipped > 0 ? paint.bad('✖') : bad === 0 ? paint.good('●') : left === 0 ? paint.size('◐') : paint.bad('✖'),
  );
  return blocks.length === 0 ? '' : `  drives ${blocks.join('')}`;
}

interface SummaryOptions {
  readonly durationMs: number;
  readonly isDryRun: boolean;
  /** Why the heal stopped early; empty if it completed. */
  readonly detail: string;
  readonly paint: Palette;
  /**
   * On a terminal, the summary is a plain sentence. Otherwise it is mc's line, which scripts parse, although its
   * `Healed: 0/12 objects` for intact data misleads people.
   */
  readonly isTty?: boolean;
}

/** The heal's totals and, if anything was missing, its findings by drive. */
export function healSummary(tally: HealTally, options: SummaryOptions): string {
  const { durationMs, isDryRun, detail, paint, isTty } = options;
  const healable = tally.objects - tally.objectsWhole - tally.objectsFailed;
  const drives = [...tally.drives]
    .filter(([, { bad }]) => bad > 0)
    .map(
      ([endpoint, { bad, left }]) =>
        `  ${left === 0 || isDryRun ? paint.size('◐') : paint.bad('✖')} ${endpoint}: ${plural(bad, 'item')} ` +
        `missing or corrupted${isDryRun ? '' : left === 0 ? ', all healed' : `, ${left} not healed`}`,
    );
  const offline = [...tally.drives]
    .filter(([, { skipped }]) => skipped > 0)
    .map(
      ([endpoint, { skipped }]) => `  ${paint.bad('✖')} ${endpoint}: offline, ${plural(skipped, 'item')} not checked`,
    );
  const head = isDryRun
    ? `Would heal:\t${healable}/${plural(tally.objects, 'object')}; ${formatSize(tally.bytes)} in ${formatRemaining(durationMs)}`
    : `Healed:\t${tally.objectsHealed}/${plural(tally.objects, 'object')}; ${formatSize(tally.bytesHealed)} in ${formatRemaining(durationMs)}`;
  return [
    ...(detail === '' ? [] : [paint.bad(`The heal stopped: ${detail}`)]),
    isTty === true ? checkedSentence(tally, options) : head,
    ...(tally.failed > 0 ? [paint.bad(`Failed:\t${plural(tally.failed, 'item')}`)] : []),
    ...(tally.lost > 0 ? [paint.bad(`Lost:\t${plural(tally.lost, 'version')}; see \`mts cluster losses\``)] : []),
    ...(tally.remains > 0 ? [`Remains of deletions:\t${plural(tally.remains, 'version')}; no action is needed`] : []),
    ...(tally.gone > 0
      ? [
          `Gone:\t${plural(tally.gone, 'version')}, deleted meanwhile or removed by MinIO as unrecoverable; --verbose lists them`,
        ]
      : []),
    ...(tally.quarantined > 0
      ? [`In quarantine:\t${plural(tally.quarantined, 'version')}; see \`mts admin quarantine list\``]
      : []),
    ...drives,
    ...offline,
  ].join('\n');
}

function checkedSentence(tally: HealTally, { durationMs, isDryRun, detail, paint }: SummaryOptions): string {
  const { objects, objectsWhole, objectsHealed, objectsFailed, itemsHealed, bytesHealed } = tally;
  const checked = `Checked ${plural(objects, 'object')} in ${formatRemaining(durationMs)}`;
  const isUntouched = [...tally.drives.values()].every(({ bad, skipped }) => bad + skipped === 0);
  if (detail === '' && tally.failed + tally.lost + itemsHealed === 0 && objectsWhole === objects && isUntouched)
    return `${checked}: ${paint.good('nothing needs healing')}.`;
  const rest = objects - objectsWhole - objectsFailed - (isDryRun ? 0 : objectsHealed);
  const counts = [
    [objectsWhole, 'intact'],
    [isDryRun ? 0 : objectsHealed, `healed (${formatSize(bytesHealed)})`],
    [rest, isDryRun ? 'to heal' : 'not healed'],
    [objectsFailed, 'failed'],
  ] as const;
  const parts = counts.flatMap(([count, words]) => (count > 0 ? `${count} ${words}` : []));
  return `${checked}${parts.length === 0 ? '' : `: ${parts.join(', ')}`}.`;
}

export function healSummaryObject(tally: HealTally, durationMs: number, detail: string, isDryRun = false): object {
  return {
    status: detail === '' && tally.isSuccess(isDryRun) ? 'success' : 'error',
    error: detail,
    type: 'summary',
    objects_scanned: tally.objects,
    objects_healed: tally.objectsHealed,
    items_scanned: tally.items,
    items_healed: tally.itemsHealed,
    items_failed: tally.failed,
    ...(tally.lost > 0 && { items_lost: tally.lost }),
    ...(tally.gone > 0 && { items_gone: tally.gone }),
    items_incomplete: tally.incomplete,
    items_quarantined: tally.quarantined,
    size: tally.bytes,
    size_healed: tally.bytesHealed,
    duration: Math.round(durationMs / 1000),
  };
}
