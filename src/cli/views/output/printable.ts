/** Keeps control characters in names and server messages from reaching a terminal. Pipes and files get exact names. */
import { escapeControls } from '../../../shared/base/index.js';

/** A name as standard output shows it. */
export const printable = (name: string): string => (process.stdout.isTTY === true ? escapeControls(name) : name);

/** The control sequences that may reach the terminal: line breaks, tabs and the colors of the palette. */
// eslint-disable-next-line no-control-regex
const LAYOUT_AND_COLORS = /([\n\t]|\u001b\[(?:[13]|2[23]|3[1-69])m)/;
const LAYOUT = /([\n\t])/;

/**
 * Escapes the control characters in a text that is ready for output, except for line breaks, tabs and, with
 * `hasColors`, color sequences. Valid JSON stays valid.
 */
export function terminalText(text: string, hasColors: boolean): string {
  return text
    .split(hasColors ? LAYOUT_AND_COLORS : LAYOUT)
    .map((piece, index) => (index % 2 === 0 ? escapeControls(piece) : piece))
    .join('');
}

/** The text to show in place of a secret. An empty secret stays empty, so the user can see that none is set. */
export const masked = (secret: string): string => (secret === '' ? '' : 'REDACTED');
