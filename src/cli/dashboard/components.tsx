/**
 * The Ink components that display a frame (the contents of the whole screen), and the translation of key presses into
 * key names. What is displayed is decided in `frame.ts`, and what a key does in `reducer.ts`.
 */
import { Box, Transform, useInput, type Key } from 'ink';
import { GAP } from './layout.js';
import { paintLine, type Looks } from './line.js';
import type { Frame, Pane } from './frame.js';

interface DashboardProps {
  readonly frame: Frame;
  readonly looks: Looks;
  readonly onKey: (key: string) => void;
}

export function Dashboard({ frame, looks, onKey }: DashboardProps) {
  useInput((input, key) => keyNames(input, key).forEach(onKey));
  return (
    <Box flexDirection="column">
      <Panel pane={frame.header} looks={looks} />
      <Panel pane={frame.top} looks={looks} />
      <Box columnGap={GAP}>
        {frame.columns.map((column, index) => (
          <Box key={index} flexDirection="column">
            {column.map((pane) => (
              <Panel key={pane.key} pane={pane} looks={looks} />
            ))}
          </Box>
        ))}
      </Box>
      <Panel pane={frame.footer} looks={looks} />
    </Box>
  );
}

/**
 * Ink lays out one dot for each line, and `Transform` then replaces it with the real text. Ink caches every text that
 * it measures and never evicts any, so giving it the changing lines would leak memory.
 */
function Panel({ pane, looks }: { readonly pane: Pane; readonly looks: Looks }) {
  return (
    <Box width={pane.width} height={pane.height} flexShrink={0}>
      <Transform transform={(_, row) => paintLine(pane.lines[row] ?? [], looks)}>
        {pane.lines.map(() => '.').join('\n')}
      </Transform>
    </Box>
  );
}

/** Names for control characters, which Ink passes on unparsed if they arrive together with other input. */
const CONTROL_NAMES: Readonly<Record<string, string>> = {
  '\r': 'enter',
  '\n': 'enter',
  '\t': 'tab',
  '\b': 'backspace',
  '\u007f': 'backspace',
  '\u0003': 'ctrl-c',
  '\u0004': 'ctrl-d',
  '\u0015': 'ctrl-u',
};

/**
 * Translates one input event of Ink into key names for the reducer. An event has several characters if they were typed
 * fast or pasted.
 */
export function keyNames(input: string, key: Partial<Key>): string[] {
  const named: readonly (readonly [boolean | undefined, string])[] = [
    [key.upArrow, 'up'],
    [key.downArrow, 'down'],
    [key.leftArrow, 'left'],
    [key.rightArrow, 'right'],
    [key.pageUp, 'page-up'],
    [key.pageDown, 'page-down'],
    [key.home, 'home'],
    [key.end, 'end'],
    [key.return, 'enter'],
    [key.tab, key.shift === true ? 'shift-tab' : 'tab'],
    // Ink reports the code that most terminals send for Backspace as `delete`, so treat both as Backspace.
    [key.backspace, 'backspace'],
    [key.delete, 'backspace'],
    [key.escape, 'escape'],
  ];
  const name = named.find(([isPressed]) => isPressed === true)?.[1];
  if (name !== undefined) return [name];
  if (key.ctrl === true) return [`ctrl-${input}`];
  return [...input].map((character) => CONTROL_NAMES[character] ?? character);
}
