/**
 * The health check `clock`: nodes whose clocks differ. The queried node is the one that answered the admin API request,
 * and the reported offsets are relative to its clock.
 */
import type { NodeView } from '../cluster-views.js';
import { namesPhrase, phrase } from '../phrases.js';
import { problem, type Problem, type ProblemContext } from '../problem.js';
import { byCause } from './subjects.js';

/**
 * From this offset on there is a warning, because object versions are ordered by the clock of the node that wrote them.
 */
const SKEW_WARNING_MS = 2000;
/** From this offset on, nodes refuse each other. At 15 minutes, request signatures fail too. */
const SKEW_CRITICAL_MS = 300_000;

export const SET_CLOCK = 'timedatectl set-ntp true';

export interface ClockOffset {
  readonly subject: string;
  /** The clock that it is compared with. */
  readonly reference: string;
  readonly offsetMs: number;
  /** The measurement may be wrong by this much. */
  readonly errorMs: number;
}

/**
 * True if the queried node refuses connections with this node because their clocks differ. The test matches the text of
 * `reason`, because mts 0.6 reports no clock offset for a refused node.
 */
export const isRefusedForClock = ({ state, reason }: NodeView): boolean =>
  state === 'offline' && reason.includes('synchronize both clocks');

export function clockProblems(context: ProblemContext): Problem[] {
  const { nodes } = context.state;
  const clocks = nodes.flatMap(({ endpoint, clockOffsetMs }) =>
    clockOffsetMs === undefined ? [] : [[endpoint, clockOffsetMs] as const],
  );
  const refused = new Set(nodes.filter(isRefusedForClock).map(({ endpoint }) => endpoint));
  return skewProblems(fromMedian(clocks, 0), context).map((one) => ({
    ...one,
    isImplied: one.subjects.every((node) => refused.has(node)),
  }));
}

/**
 * Each clock's offset from the median clock, so that the wrong clock is named even if it is the queried node's. With an
 * even number of nodes, the middle value that is nearer to the queried node's clock is the reference.
 */
export function fromMedian(clocks: readonly (readonly [node: string, ms: number])[], errorMs: number): ClockOffset[] {
  const sorted = [...clocks].sort(([, a], [, b]) => a - b);
  const middle = sorted.slice(Math.floor((sorted.length - 1) / 2), Math.floor(sorted.length / 2) + 1);
  const [reference, referenceMs] = middle.sort(([, a], [, b]) => Math.abs(a) - Math.abs(b))[0] ?? ['', 0];
  return sorted.map(([subject, ms]) => ({ subject, reference, offsetMs: ms - referenceMs, errorMs }));
}

export function skewProblems(
  offsets: readonly ClockOffset[],
  context: Pick<ProblemContext, 'namesShown' | 'isPerSubject'>,
): Problem[] {
  const certainMs = ({ offsetMs, errorMs }: ClockOffset): number => Math.abs(offsetMs) - errorMs;
  const isCritical = (one: ClockOffset): boolean => certainMs(one) >= SKEW_CRITICAL_MS;
  const skewed = offsets.filter((one) => certainMs(one) >= SKEW_WARNING_MS).sort((a, b) => certainMs(b) - certainMs(a));
  return byCause(skewed, context, (one) => String(isCritical(one))).map((group) => {
    const [worst] = group;
    const subjects = group.map(({ subject }) => subject);
    const values = { seconds: Math.round(Math.abs(worst.offsetMs) / 1000), reference: worst.reference };
    const clock = context.isPerSubject === true ? phrase('itsClock') : phrase('clockOf', { name: worst.subject });
    const cause =
      group.length === 1
        ? phrase(worst.offsetMs > 0 ? 'clockAhead' : 'clockBehind', { ...values, clock })
        : phrase('clocksDiffer', { ...values, names: namesPhrase(subjects, context.namesShown) });
    return problem(isCritical(worst) ? 'critical' : 'warning', cause, SET_CLOCK, {
      subjects,
      effects: [phrase(isCritical(worst) ? 'clockRefused' : 'clockEffect')],
      remedy: phrase('setClock', { command: SET_CLOCK }),
    });
  });
}
