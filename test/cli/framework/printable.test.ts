import { expect, test } from 'vitest';
import { terminalText } from '../../../src/cli/views/output/printable.js';

test("output to a terminal keeps no control characters except whitespace and the palette's colors", () => {
  const text = '\u001b[32ma\u001b[39m\t\u001b]0;title\u0007\u001b[8m\r\u009b\n';
  expect(terminalText(text, true)).toBe('\u001b[32ma\u001b[39m\t\\u001b]0;title\\u0007\\u001b[8m\\r\\u009b\n');
  expect(terminalText(text, false)).not.toContain('\u001b');
});

test('escaping control characters in JSON output does not change the parsed value', () => {
  const value = { key: 'a\u009b\u007f\u202e\u001b' };
  expect(JSON.parse(terminalText(JSON.stringify(value, undefined, ' '), false))).toEqual(value);
});
