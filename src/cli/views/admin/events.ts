/**
 * The events in the cluster's history, such as problems, node restarts and jobs, as lines and JSON objects for `cluster
 * events` and the dashboard.
 */
import { plural } from '../../../shared/base/index.js';
import { eventText } from '../../../shared/health/status/history/sentences.js';
import type { HistoryEvent } from '../../../shared/history/index.js';
import type { Palette } from '../output/terminal.js';
import { formatJsonTime } from '../output/time.js';

export { gapText } from '../../../shared/health/status/history/sentences.js';

export interface EventRow {
  readonly id: string;
  /** The time and the kind are padded to the same width in every row. */
  readonly time: string;
  readonly kind: string;
  readonly text: string;
  readonly tone: 'plain' | 'warn' | 'bad';
}

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

const dayText = (date: Date): string => `${MONTHS[date.getMonth()]} ${String(date.getDate()).padStart(2)}`;
const clockText = (date: Date): string => date.toTimeString().slice(0, 'HH:MM'.length);

function otherTimeText(atMs: number, startMs: number): string {
  const [at, start] = [new Date(atMs), new Date(startMs)];
  return dayText(at) === dayText(start) ? clockText(at) : `${dayText(at).replace('  ', ' ')} ${clockText(at)}`;
}

/** Times are local. */
export function eventRow(event: HistoryEvent): EventRow {
  const start = new Date(event.startMs);
  return {
    id: event.id,
    time: `${dayText(start)} ${clockText(start)}`,
    kind: event.kind.padEnd('problem'.length),
    text: eventText(event, otherTimeText),
    tone: toneOf(event),
  };
}

function toneOf(event: HistoryEvent): EventRow['tone'] {
  if (event.kind === 'problem') return event.severity === 'critical' ? 'bad' : 'warn';
  if (event.kind === 'node') return event.action === 'unclean-end' ? 'bad' : 'plain';
  return event.kind === 'job' && event.state === 'failed' ? 'bad' : 'plain';
}

/**
 * @param wanted the key prefix that the user searches for. The server may sum up deletions under a shorter prefix, such
 * as `logs/` when `logs/2027/` is wanted. Such an event may not concern any key under `wanted`, and its line says so.
 */
export function eventLine(event: HistoryEvent, paint: Palette, wanted = ''): string {
  const { time, kind, text, tone } = eventRow(event);
  const painted = tone === 'plain' ? kind : (tone === 'bad' ? paint.bad : paint.size)(kind);
  const isUncertain = event.kind === 'objects' && !(event.prefix ?? '').startsWith(wanted);
  return `${paint.time(time)}  ${painted}  ${text}${isUncertain ? ' (may or may not include the given prefix)' : ''}`;
}

export const crashesText = (count: number): string =>
  `A node ended without a clean stop ${plural(count, 'time')} in this period, so the events of its last seconds ` +
  'may be missing. `--kind node` shows when.';

/** The event's fields with unshortened names, and the text of its line as `message`. */
export function eventObject(event: HistoryEvent): object {
  const { startMs, endMs, ...facts } = event;
  return {
    status: 'success',
    time: formatJsonTime(new Date(startMs)),
    ...(endMs !== undefined && { endTime: formatJsonTime(new Date(endMs)) }),
    ...facts,
    message: eventText(event, otherTimeText),
  };
}
