/** The dialog for a change, such as taking a drive offline: the equivalent command, and the plan or the result. */
import { line, type Line } from '../line.js';
import { wrapped } from '../problem-lines.js';
import type { Dialog } from '../state.js';
import type { PanelContent } from './panel.js';

export function dialogPanel(
  { stage, command, sentences, question = '', isFailed }: Dialog,
  width: number,
): PanelContent {
  const lines = (text: string, tone: Parameters<typeof line>[1]): Line[] =>
    wrapped(text, width).map((part) => line(part, tone));
  return {
    title: stage !== 'ended' ? 'Plan' : isFailed === true ? 'Failed' : 'Done',
    lines: [
      ...lines(command && `$ ${command}`, 'accent'),
      [],
      ...sentences.flatMap((text) => lines(text, isFailed === true ? 'bad' : 'plain')),
      [],
      ...(stage === 'asking' ? lines(question, 'warn') : []),
    ],
  };
}

export const DIALOG_KEYS: Readonly<Record<Dialog['stage'], string>> = {
  planning: 'Asking the server for the plan.   esc back',
  asking: 'y confirm   any other key: back',
  working: 'Waiting for the server.',
  ended: 'any key: back',
};
