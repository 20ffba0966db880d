/** The first panel: what is wrong, what that means, and what to do. */
import type { PanelBox } from '../layout.js';
import { problemLines } from '../problem-lines.js';
import type { State } from '../state.js';
import type { PanelContent } from './panel.js';

export function problemsPanel(state: State, { height }: PanelBox): PanelContent {
  const { cluster, failure } = state.value;
  const { count, lines } = problemLines(state, height - 1);
  if (cluster === undefined || failure !== '')
    return { title: count === 0 ? 'Problems: unknown' : `Problems (${count}) when the server last responded`, lines };
  const isShortened = !state.isZoomed && problemLines(state, Infinity).lines.length > lines.length;
  return {
    title: count === 0 ? 'No known problems' : `Problems (${count})${isShortened ? ', zoom in for more' : ''}`,
    lines,
  };
}
