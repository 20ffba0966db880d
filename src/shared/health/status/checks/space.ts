/** The checks `space` and `inodes`: drives that are full, and those that soon will be. */
import { isOnline } from '../health-facts.js';
import type { DriveView } from '../cluster-views.js';
import { phrase } from '../phrases.js';
import { problem, type Problem, type ProblemContext } from '../problem.js';
import { checkOf, driveProblems } from './drives.js';
import { allDrives, byCause, drivesAre } from './subjects.js';
import { excessOf, NEARLY_FULL, usageAdvice, usedFraction, type Resource } from './usage.js';

/** Servers stop writing to a drive when this fraction of it is used. */
const FULL = 0.99;

export function capacityProblems(context: ProblemContext, resource: Resource): Problem[] {
  const fraction = (drive: DriveView): number => usedFraction(drive, resource);
  const short = allDrives(context.state)
    .filter((drive) => isOnline(drive) && fraction(drive) >= NEARLY_FULL && checkOf(drive) !== resource)
    .sort((a, b) => fraction(b) - fraction(a));
  const causeOf = (drive: DriveView): string => `${fraction(drive) >= FULL} ${excessOf(drive, resource, context) > 0}`;
  const nearlyFull = byCause(short, context, causeOf).map((drives) => {
    const [least, most] = [drives.at(-1) ?? drives[0], drives[0]].map((drive) => Math.floor(fraction(drive) * 100));
    const percent = least === most ? `${most}` : `${least}-${most}`;
    const state = phrase(resource === 'space' ? 'percentFull' : 'percentInodes', { percent });
    const { effects, remedy, command } = usageAdvice(drives, resource, context);
    return problem(fraction(drives[0]) < FULL ? 'warning' : 'critical', drivesAre(drives, state, context), command, {
      subjects: drives.map(({ endpoint }) => endpoint),
      effects: [phrase('fullEffect'), ...effects],
      remedy,
    });
  });
  return [...driveProblems(context, resource), ...nearlyFull];
}
