import { stripVTControlCharacters } from 'node:util';
import { renderToString } from 'ink';
import { createElement } from 'react';
import { describe, expect, it } from 'vitest';
import { Dashboard, keyNames } from '../../../src/cli/dashboard/components.js';
import { frameOf } from '../../../src/cli/dashboard/frame.js';
import { dashboard } from '../../support/doubles/dashboard-states.js';

describe('the components', () => {
  it('render the header, the panels and the key hints on the lines that the layout gave them', () => {
    const text = renderToString(
      createElement(Dashboard, {
        frame: frameOf(dashboard()),
        looks: { hasColour: true, hasUnicode: true },
        onKey: () => undefined,
      }),
      { columns: 80 },
    );
    const lines = stripVTControlCharacters(text).split('\n');
    expect(lines).toHaveLength(24);
    expect(lines[0]).toContain('mts prod');
    expect(lines[2]).toMatch(/^─ No known problems ─+$/);
    expect(lines[5]).toMatch(/^▶ Drives \(6\) ─+ {2}─ Traffic/);
    expect(lines[23]).toMatch(/^tab panel/);
  });
});

describe('terminal key presses', () => {
  it('are translated to key names', () => {
    expect(keyNames('', { upArrow: true })).toEqual(['up']);
    expect(keyNames('', { tab: true, shift: true })).toEqual(['shift-tab']);
    expect(keyNames('c', { ctrl: true })).toEqual(['ctrl-c']);
    expect(keyNames('', { delete: true })).toEqual(['backspace']);
  });

  it('that arrive in one read are separated', () => {
    expect(keyNames('ab\t\r\u007f\u0003', {})).toEqual(['a', 'b', 'tab', 'enter', 'backspace', 'ctrl-c']);
  });
});
