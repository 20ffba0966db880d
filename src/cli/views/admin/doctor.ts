/** `doctor`: findings and the migration report as text. Lines are not wrapped, so that commands can be copied. */
import { plural, sanitize } from '../../../shared/base/index.js';
import type { FeatureUse, Finding, Support } from '../../doctor/index.js';
import type { Palette } from '../output/terminal.js';

/** The most names in a line of text. --json lists all. */
const NAMED_MAX = 20;

export function findingsText(findings: readonly Finding[], paint: Palette): string {
  if (findings.length === 0) return paint.good('No problems found.');
  const blocks = findings.map(({ severity, check, subject, problem, advice, command }) =>
    [
      `${(severity === 'critical' ? paint.bad : paint.strong)(severity.toUpperCase())} [${check}] ${sanitize(subject)}: ${sanitize(problem)}`,
      `  ${advice}`,
      `  $ ${sanitize(command)}`,
    ].join('\n'),
  );
  const critical = findings.filter(({ severity }) => severity === 'critical').length;
  return [...blocks, `${plural(findings.length, 'finding')}, ${critical} critical.`].join('\n\n');
}

const HEADINGS: Readonly<Record<Support, string>> = {
  blocking: 'Blocks the migration',
  unsupported: 'Not supported',
  unknown: 'Not checked',
  differs: 'Differs from MinIO',
  ignored: 'No effect in mts',
  supported: 'Supported',
};

export function featuresText(features: readonly FeatureUse[], paint: Palette): string {
  const sections = Object.entries(HEADINGS).flatMap(([support, heading]) => {
    const lines = features.filter((one) => one.support === support).flatMap(featureLines);
    const isProblem = support === 'blocking' || support === 'unsupported';
    return lines.length === 0 ? [] : [[(isProblem ? paint.bad : paint.strong)(heading), ...lines].join('\n')];
  });
  return sections.join('\n\n');
}

function featureLines({ feature, usedBy, note, cases }: FeatureUse): string[] {
  const more = usedBy.length > NAMED_MAX ? ` and ${usedBy.length - NAMED_MAX} more (--json lists all)` : '';
  const names = usedBy.length === 0 ? '' : `: ${usedBy.slice(0, NAMED_MAX).join(', ')}${more}`;
  const count = cases === undefined ? '' : ` (${plural(cases.length, 'case')}; --json lists them)`;
  return [`  ${sanitize(feature + names)}${count}`, ...(note === '' ? [] : [`    ${sanitize(note)}`])];
}
