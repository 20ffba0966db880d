/** Which nodes can be stopped, and the progress of `cluster restart`. */
import { groupBy } from '../../../shared/base/index.js';
import type { RestartEvent, StopDecision } from '../../operations/index.js';
import { formatRemaining } from '../output/short-time.js';

const REASONS_SHOWN = 3;

export function reasonsText(reasons: readonly string[]): string {
  const more = reasons.length - REASONS_SHOWN;
  return [...reasons.slice(0, REASONS_SHOWN), ...(more > 0 ? [`and ${more} more`] : [])].join('; ');
}

/** `can be stopped now`, or why not and for how long. */
export function stopText({ canStop, obstacles, waitMs }: StopDecision): string {
  if (canStop) return 'can be stopped now';
  const why = reasonsText(obstacles.map(({ reason }) => reason));
  if (waitMs !== undefined) return `can be stopped in about ${formatRemaining(Math.max(1000, waitMs))}: ${why}`;
  const kinds = new Set(obstacles.map(({ kind }) => kind));
  if (kinds.has('layout')) return `cannot be stopped without an outage: ${why}`;
  if (kinds.has('maintenance')) return `cannot be stopped until other maintenance ends: ${why}`;
  if (kinds.has('drive') || kinds.has('node') || kinds.has('link'))
    return `cannot be stopped until this is fixed: ${why}`;
  return `${kinds.has('unknown') ? 'may not be safe to stop' : 'cannot be stopped until healing ends'}: ${why}`;
}

/** One sentence for each group of nodes with the same decision. */
export function maintenanceSentences(decisions: readonly StopDecision[]): string[] {
  return [...groupBy(decisions, stopText)].map(([text, group]) => {
    const names = group.map(({ node }) => node).join(', ');
    const isAll = group.length === decisions.length && group.length > 1;
    if (isAll && text.startsWith('cannot')) return `No node ${text.replace('cannot', 'can')}.`;
    const clause = group.length > 1 ? text.replace(/^can be stopped [^:]*/, '$&, one at a time') : text;
    return `${isAll ? 'Each node' : names} ${clause}.`;
  });
}

export function restartEventText(event: RestartEvent): string {
  switch (event.event) {
    case 'waiting': {
      const time = event.waitMs === undefined ? '' : ` about ${formatRemaining(Math.max(1000, event.waitMs))}`;
      return `${event.node}: waiting${time}: ${reasonsText(event.reasons)}`;
    }
    case 'restarting':
      return `${event.node}: restarting`;
    case 'restarted':
      return `${event.node}: back online after ${formatRemaining(event.durationMs)}`;
  }
}
