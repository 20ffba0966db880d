/**
 * Lays out a page, the dashboard's full-screen view of one item such as a drive: the item's facts (labelled values) and
 * problems, its graphs, and its event history.
 */
import { problemText } from '../../../shared/health/status/problem.js';
import { problemsOf } from '../../../shared/health/status/problems.js';
import { formatRemaining, problemMark, type Fact } from '../../views/index.js';
import { curveLines } from '../curves.js';
import { line, lineWidth, span, type Line } from '../line.js';
import { historyPanel } from '../panels/history.js';
import type { PanelContent } from '../panels/panel.js';
import { wrapped } from '../problem-lines.js';
import { pollMs, type State, type Subject } from '../state.js';
import { PAGES } from './table.js';
import { trendOf } from './trends.js';

/** The lines that the graphs must leave for the history, including its title. */
const HISTORY_LINES_MIN = 4;
const CURVE_LINES_MAX = 4;

/**
 * The sections with their titles have at most `height` lines. The graphs or the history are omitted if they do not fit.
 */
export function pageSections(state: State, subject: Subject, width: number, height: number): PanelContent[] {
  const page = PAGES[subject.kind];
  const facts = page.facts(state.value, subject.id);
  const about = [
    ...(facts === undefined ? [line(page.whenMissing, 'dim')] : factLines(facts, width)),
    ...problemsAbout(state, subject, width),
  ].slice(0, height - 1);
  const sections: PanelContent[] = [{ title: page.title(subject.id), lines: about }];
  let left = height - 1 - about.length;

  const curves = page.figures
    .map((figure, index) => ({ ...figure, values: trendOf(state.trends, subject, index) }))
    .filter(({ values }) => values.some((value) => value !== undefined));
  const linesEach = Math.max(1, Math.min(CURVE_LINES_MAX, Math.floor(left / 2 / curves.length)));
  const curveHeight = Math.min(curves.length * linesEach, left - 1 - HISTORY_LINES_MIN);
  if (curveHeight > 0) {
    const { lines, samples } = curveLines(curves, width, curveHeight);
    sections.push({ title: `Last ${formatRemaining(samples * pollMs(state.value))}`, lines });
    left -= 1 + lines.length;
  }
  if (left < 2) return sections;
  const history = historyPanel(state, { width, height: left });
  return [...sections, { ...history, lines: history.lines.slice(0, left - 1) }];
}

/**
 * Puts as many facts on each line as fit. A fact that is wider than a line is wrapped rather than truncated, because a
 * value such as a serial number is useless if it is incomplete.
 */
function factLines(facts: readonly Fact[], width: number): Line[] {
  const lines: Line[] = [];
  for (const [label, text] of facts.filter(([, known]) => known !== '')) {
    const fact = [span(`${label}: `, 'dim'), span(text, 'strong')];
    const longer = [...(lines.at(-1) ?? []), span('   '), ...fact];
    if (lines.length > 0 && lineWidth(longer) <= width) lines[lines.length - 1] = longer;
    else if (lineWidth(fact) <= width) lines.push(fact);
    else lines.push(...wrapped(`${label}: ${text}`, width).map((part) => line(part)));
  }
  return lines;
}

function problemsAbout({ value: { cluster }, alias }: State, { kind, id }: Subject, width: number): Line[] {
  if (cluster === undefined || (kind !== 'drives' && kind !== 'nodes')) return [];
  return problemsOf(cluster, alias)
    .filter(({ subjects }) => subjects.includes(id))
    .flatMap((problem) => {
      const { symbol, tone } = problemMark(problem);
      const { cause, advice } = problemText(problem);
      return wrapped(`${cause} ${advice}`, width - 2).map((text, index) => [
        span(index === 0 ? `${symbol} ` : '  ', tone),
        span(text),
      ]);
    });
}
