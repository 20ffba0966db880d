/** The changes of `mts apply` as a diff. */
import { escapeControls } from '../../../shared/base/index.js';
import type { Change } from '../../../shared/provision/index.js';
import { writeYaml } from '../../../shared/yaml/index.js';
import type { Palette } from '../output/terminal.js';

/** Unchanged lines that are shown around a difference. */
const CONTEXT_LINES = 6;

export function changeText({ action, kind, name, fields, confirmation }: Change, paint: Palette): string {
  const colors = { '+': paint.good, '-': paint.bad, '~': paint.strong, '!': paint.bad, ' ': String };
  const line = (sign: keyof typeof colors, text: string): string => colors[sign](`${sign} ${escapeControls(text)}`);
  const heading = line(({ create: '+', update: '~', remove: '-' } as const)[action], `${kind} ${name}`);
  const lines = fields.flatMap(({ field, before, after }) =>
    differences(linesOf(field, before), linesOf(field, after)),
  );
  const reasons = confirmation === undefined ? [] : [line('!', `  Needs a confirmation: ${confirmation}.`)];
  return [heading, ...lines.map(([sign, text]) => line(sign, `  ${text}`)), ...reasons].join('\n');
}

const linesOf = (field: string, value: unknown): string[] =>
  value === undefined
    ? []
    : writeYaml({ [field]: value })
        .trimEnd()
        .split('\n');

/** Shows everything between the first and the last differing line as replaced. */
function differences(before: readonly string[], after: readonly string[]): (readonly ['+' | '-' | ' ', string])[] {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const [above, below] = [before.slice(0, head), before.slice(before.length - tail)];
  if (head > CONTEXT_LINES + 2) above.splice(1, head - CONTEXT_LINES - 1, '  ...');
  if (tail > CONTEXT_LINES + 1) below.splice(CONTEXT_LINES, tail, '  ...');
  const parts = [
    [' ', above],
    ['-', before.slice(head, before.length - tail)],
    ['+', after.slice(head, after.length - tail)],
    [' ', below],
  ] as const;
  return parts.flatMap(([sign, lines]) => lines.map((text) => [sign, text] as const));
}
