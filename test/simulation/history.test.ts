import { describe, expect, it } from 'vitest';

import { isLinearizable, type Effect, type Operation } from '../support/simulation/history.js';

const at = (startMs: number, endMs: number, effect: Effect, openMs?: number): Operation => ({
  key: 'key',
  startMs,
  endMs,
  effect,
  through: 'n1',
  ...(openMs !== undefined && { openMs }),
});
const put = (value: string): Effect => ({ kind: 'put', value, keepsOlder: false });
const read = (value: string | undefined): Effect => ({ kind: 'read', value });

describe('the linearizability check', () => {
  it('accepts a history that has a valid order', () => {
    expect(
      isLinearizable([at(0, 10, put('a')), at(5, 15, put('b')), at(16, 20, read('a')), at(21, 22, read('b'))]),
    ).toBe('no');
    expect(
      isLinearizable([at(0, 10, put('a')), at(5, 15, put('b')), at(12, 14, read('a')), at(21, 22, read('b'))]),
    ).toBe('yes');
    expect(
      isLinearizable([
        at(0, 1, read(undefined)),
        at(2, 3, put('a')),
        at(4, 5, { kind: 'delete', keepsOlder: false, marker: '!1' }),
        at(6, 7, read(undefined)),
      ]),
    ).toBe('yes');
  });

  it('rejects a stale read, and a lost acknowledged change', () => {
    expect(isLinearizable([at(0, 1, put('a')), at(2, 3, put('b')), at(4, 5, read('a'))])).toBe('no');
    expect(isLinearizable([at(0, 1, put('a')), at(2, 3, read(undefined))])).toBe('no');
  });

  it('allows an unacknowledged change to become visible only until a later change is acknowledged', () => {
    const open = at(2, Infinity, put('b'), 3);
    expect(isLinearizable([at(0, 1, put('a')), open, at(4, 5, read('b')), at(6, 7, read('a'))])).toBe('yes');
    expect(isLinearizable([at(0, 1, put('a')), open, at(4, 5, put('c')), at(6, 7, read('b'))])).toBe('no');
  });

  it('expects an older version to remain readable in a versioned bucket', () => {
    const add = (value: string): Effect => ({ kind: 'put', value, keepsOlder: true });
    const history = [
      at(0, 1, add('a')),
      at(2, 3, add('b')),
      at(4, 5, { kind: 'remove-version', value: 'b' }),
      at(6, 7, read('a')),
    ];
    expect(isLinearizable(history)).toBe('yes');
    expect(isLinearizable([...history, at(8, 9, { kind: 'read-version', value: 'a', isThere: false })])).toBe('no');
  });
});
