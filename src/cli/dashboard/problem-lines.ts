/** Lays out the cluster's problems in the words and order of `mts cluster status`, shortened if space is scarce. */
import { plural } from '../../shared/base/index.js';
import { endedProblems } from '../../shared/health/status/history/recent.js';
import { sentencesText } from '../../shared/health/status/phrases.js';
import { problemText } from '../../shared/health/status/problem.js';
import { problemsOf } from '../../shared/health/status/problems.js';
import { caveatsOf } from '../../shared/health/status/summary.js';
import { problemMark, wrapWords } from '../views/index.js';
import { line, span, widthOf, wrapText, type Line } from './line.js';
import type { State } from './state.js';

interface ProblemLines {
  readonly count: number;
  readonly lines: readonly Line[];
}

/** Wraps text between words. A word that is wider than `width` is split and continues on the next line. */
export const wrapped = (text: string, width: number): string[] =>
  wrapWords(span(text).text, width, widthOf).flatMap((one) => (widthOf(one) > width ? wrapText(one, width) : one));

/** At most `height` lines. The advice of the later problems is left out first, then those problems themselves. */
export function problemLines({ value: { cluster }, alias, columns }: State, height: number): ProblemLines {
  if (cluster === undefined) return { count: 0, lines: [] };
  const blocks = problemsOf(cluster, alias).map((problem) => {
    const { symbol, tone } = problemMark(problem);
    const { cause, advice } = problemText(problem);
    const isShort = widthOf(`${cause} ${advice}`) <= columns - 2;
    return {
      cause: wrapped(cause, columns - 2).map((text, index): Line => [
        span(index === 0 ? `${symbol} ` : '  ', tone),
        span(text, 'strong'),
        span(isShort ? ` ${advice}` : ''),
      ]),
      advice: isShort ? [] : wrapped(advice, columns - 2).map((text) => line(`  ${text}`)),
    };
  });
  const count = blocks.length;
  const notes = sentencesText([...endedProblems(cluster, alias), ...caveatsOf(cluster)]);
  const caveats = wrapped(notes, columns).map((text) => line(text, 'dim'));
  const withAdvice = (advised: number, shown = count): Line[] =>
    blocks.slice(0, shown).flatMap(({ cause, advice }, index) => (index < advised ? [...cause, ...advice] : cause));
  const whole = [...withAdvice(count), ...caveats];
  if (whole.length <= height) return { count, lines: whole };
  for (let advised = count; advised > 0; advised--)
    if (withAdvice(advised).length <= height) return { count, lines: withAdvice(advised) };
  for (let shown = count - 1; shown > 0; shown--) {
    const more = line(`and ${plural(count - shown, 'more problem')}: see \`mts cluster status ${alias}\``, 'dim');
    if (withAdvice(1, shown).length < height) return { count, lines: [...withAdvice(1, shown), more] };
  }
  return { count, lines: whole.slice(0, height) };
}
