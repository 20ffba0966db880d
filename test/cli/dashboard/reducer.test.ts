import { describe, expect, it } from 'vitest';
import { frameOf } from '../../../src/cli/dashboard/frame.js';
import { plainText } from '../../../src/cli/dashboard/line.js';
import { chosenId } from '../../../src/cli/dashboard/lists.js';
import { reduce } from '../../../src/cli/dashboard/reducer.js';
import type { Effect, HealJob, State } from '../../../src/cli/dashboard/state.js';
import { dashboard, NOW_MS, request, type Given } from '../../support/doubles/dashboard-states.js';

/** Presses the keys, and returns the dashboard's state and the effects that they caused. */
function press(
  state: State,
  ...keys: readonly string[]
): { readonly state: State; readonly effects: readonly Effect[] } {
  return keys.reduce<{ state: State; effects: readonly Effect[] }>(
    (before, key) => {
      const { state: after, effects } = reduce(before.state, { kind: 'key', key });
      return { state: after, effects: [...before.effects, ...effects] };
    },
    { state, effects: [] },
  );
}
const after = (keys: readonly string[], given?: Given): State => press(dashboard(given), ...keys).state;
const textOf = (state: State): string => {
  const { header, top, columns, footer } = frameOf(state);
  return [header, top, ...columns.flat(), footer].flatMap(({ lines }) => lines.map(plainText)).join('\n');
};
const job = (more: Partial<HealJob> = {}): HealJob => ({
  target: { label: 'bucket photos', path: 'photos', objectsTotal: 400 },
  startedMs: NOW_MS - 10_000,
  objects: 100,
  healed: 3,
  failed: 0,
  bytes: 10 * 1024 * 1024,
  end: undefined,
  ...more,
});

describe("the dashboard's keys", () => {
  it('move between panels', () => {
    expect(after(['tab']).panel).toBe('nodes');
    expect(after(['tab', 'tab', 'shift-tab']).panel).toBe('nodes');
    expect(after(['shift-tab']).panel).toBe('problems');
    expect(after(['shift-tab', 'shift-tab']).panel).toBe('requests');
  });

  it('select in lists with arrow and vi keys, and stop at the ends', () => {
    expect(chosenId('drives', after(['down', 'j']))).toBe('drive 0 0 1');
    expect(chosenId('drives', after(['G']))).toBe('drive 0 0 5');
    expect(chosenId('drives', after(['G', 'down', 'k', 'g']))).toBe('set 0 0');
    expect(chosenId('drives', after(['up', 'left', 'b']))).toBe('set 0 0');
    expect(chosenId('nodes', after(['tab', 'ctrl-d', 'ctrl-d']))).toBe('m3:9000');
  });

  it('move the selection in the map of drives by line and by cell', () => {
    const state = dashboard();
    const [set] = state.value.cluster?.sets ?? [];
    const drives = Array.from({ length: 16 }, (_, slot) => ({ ...set!.drives[0]!, slot }));
    const many = {
      ...state,
      value: {
        ...state.value,
        cluster: { ...state.value.cluster!, sets: [0, 1].map((index) => ({ ...set!, set: index, size: 16, drives })) },
      },
    };
    // Each erasure set is one line of the map.
    expect(chosenId('drives', press(many, 'right', 'right', 'down').state)).toBe('drive 0 1 1');
    expect(chosenId('drives', press(many, 'down', 'w', 'up').state)).toBe('drive 0 0 0');
    expect(chosenId('drives', press(many, 'G', 'left').state)).toBe('drive 0 0 15');
  });

  it('keep the selection when the list changes', () => {
    const state = after(['tab', 'tab', 'down']);
    expect(chosenId('buckets', state)).toBe('logs');
    const grown = { ...state.value, buckets: [{ name: 'new', bytes: 9e9, objects: 1 }, ...state.value.buckets] };
    expect(chosenId('buckets', reduce(state, { kind: 'value', value: grown, nowMs: NOW_MS }).state)).toBe('logs');
    expect(
      chosenId(
        'buckets',
        reduce(state, { kind: 'value', value: { ...grown, buckets: grown.buckets.slice(0, 1) }, nowMs: NOW_MS }).state,
      ),
    ).toBe('new');
  });

  it('maximize and restore a panel', () => {
    const zoomed = after(['tab', 'z']);
    expect(textOf(zoomed)).toContain('▶ Nodes (3)');
    expect(textOf(zoomed)).not.toContain('Drives (6)');
    expect(textOf(press(zoomed, 'escape').state)).toContain('Drives (6)');
  });

  it('show the help and leave it', () => {
    const help = after(['?']);
    expect(textOf(help)).toMatch(/h +heal the selected set/);
    expect(textOf(help)).toContain('✖ offline');
    expect(press(help, 'h').state).toMatchObject({ view: 'panels', question: undefined });
  });

  it('quit', () => {
    expect(press(dashboard(), 'q').effects).toEqual([{ kind: 'quit', isInterrupted: false }]);
    expect(press(after(['?']), 'ctrl-c').effects).toEqual([{ kind: 'quit', isInterrupted: true }]);
  });
});

describe('a filter', () => {
  it('shows entries that contain all its words, and all entries after esc', () => {
    const typed = after(['/', 'm', '1', ' ', 'x', 'backspace', 'O', 'N']);
    expect(textOf(typed)).toContain('Filter: m1 ON_');
    expect(textOf(typed)).toContain('Drives (2) /m1 ON');
    const kept = press(typed, 'enter').state;
    expect(kept.typing).toBeUndefined();
    expect(textOf(kept)).toContain('Drives (2) /m1 ON');
    expect(textOf(press(kept, 'escape').state)).toContain('Drives (6)');
    expect(textOf(press(typed, 'escape').state)).toContain('Drives (6)');
  });

  it('treats shortcut keys as text', () => {
    const { state, effects } = press(dashboard(), 'tab', 'tab', '/', 'q', 'h', '?', 't');
    expect(effects).toEqual([]);
    expect(state.filters.buckets).toBe('qh?t');
    expect(textOf(state)).toContain('No matches.');
  });

  it('cannot be started in a panel that is not a list, and a notice says so', () => {
    expect(after(['tab', 'tab', 'tab', '/'])).toMatchObject({
      typing: undefined,
      notice: expect.stringContaining('cannot be filtered') as string,
    });
  });
});

describe('a heal in the dashboard', () => {
  it('starts only when its prompt is confirmed with y', () => {
    const asked = after(['tab', 'tab', 'down', 'h']);
    expect(textOf(asked)).toContain('Heal bucket logs of prod?');
    for (const key of ['n', 'enter', 'escape', 'h'])
      expect(press(asked, key)).toMatchObject({ effects: [], state: { question: undefined } });
    expect(press(asked, 'y').effects).toEqual([
      { kind: 'heal', target: { label: 'bucket logs', path: 'logs', objectsTotal: 2 } },
    ]);
  });

  it('covers the whole erasure set of the selected drive', () => {
    expect(press(dashboard(), 'h', 'y').effects).toEqual([
      { kind: 'heal', target: { label: 'pool 1 set 1', path: '', pool: 0, set: 0, objectsTotal: 7 } },
    ]);
    expect(press(dashboard(), 'down', 'down', 'h', 'y').effects).toMatchObject([
      { target: { label: 'pool 1 set 1 with drive 2', path: '', pool: 0, set: 0 } },
    ]);
  });

  it('is not offered, and a notice says what to select, if the selection cannot be healed', () => {
    expect(after(['tab', 'h'])).toMatchObject({
      question: undefined,
      notice: expect.stringContaining('Select a drive') as string,
    });
    expect(after(['tab', 'h', 'j']).notice).toBe('');
  });

  it('shows its progress and time left, then its end', () => {
    const { target } = job();
    const running = reduce(dashboard({ columns: 160 }), { kind: 'heal', job: job({ target }) }).state;
    expect(textOf(running)).toContain('Healing bucket photos: 25% 30s left 1.0 MiB/s, 100 objects, 3 healed');
    const done = reduce(running, {
      kind: 'heal',
      job: job({ target, objects: 400, failed: 1, end: { atMs: NOW_MS + 30_000, failure: '' } }),
    }).state;
    expect(done.heals).toHaveLength(1);
    expect(textOf(done)).toContain('Healed bucket photos: 400 objects, 3 healed, 1 failed in 40s');
  });

  it('is refused with a notice while a heal of an overlapping path is running', () => {
    const running = reduce(dashboard(), { kind: 'heal', job: job() }).state;
    expect(press(running, 'h').state).toMatchObject({
      question: undefined,
      notice: 'The heal of bucket photos is still running; wait for it to finish.',
    });
    expect(press(running, 'tab', 'tab', 'down', 'h').state.question?.kind).toBe('heal');
  });

  it('that is running requires confirmation to quit', () => {
    const { target } = job();
    const running = reduce(dashboard(), { kind: 'heal', job: job({ target }) }).state;
    const asked = press(running, 'q');
    expect(asked.effects).toEqual([]);
    expect(textOf(asked.state)).toContain('Quitting the dashboard stops the heal of bucket photos. Quit?');
    expect(press(asked.state, 'y').effects).toEqual([{ kind: 'quit', isInterrupted: false }]);
    const ended = reduce(running, { kind: 'heal', job: job({ target, end: { atMs: NOW_MS, failure: '' } }) }).state;
    expect(press(ended, 'q').effects).toEqual([{ kind: 'quit', isInterrupted: false }]);
  });
});

describe('a trace', () => {
  it('of requests starts when its view is opened, and stops when the view is closed or replaced by the help', () => {
    expect(press(dashboard(), 't', 't').effects).toEqual([
      { kind: 'trace', isOn: true },
      { kind: 'trace', isOn: false },
    ]);
    expect(press(dashboard(), 't', 'escape').effects.at(-1)).toEqual({ kind: 'trace', isOn: false });
    expect(press(dashboard(), 't', '?').effects.at(-1)).toEqual({ kind: 'trace', isOn: false });
  });

  it('shows requests, newest first, filtered', () => {
    const lines = [
      request({ api: 's3.PutObject', path: '/logs/new', status: 200 }),
      request({ path: '/photos/old', status: 200 }),
    ];
    const state = reduce(after(['t']), { kind: 'trace', lines }).state;
    expect(textOf(state)).toMatch(/PutObject \/logs\/new[^]*GetObject \/photos\/old/);
    expect(textOf(press(state, '/', 'p', 'u', 't', 'o', 'enter').state)).not.toContain('/photos/old');
  });

  it('shows why its connection ended, until requests arrive again', () => {
    const ended = reduce(after(['t']), { kind: 'trace-failed', failure: 'connection reset by peer' }).state;
    expect(textOf(ended)).toContain('The trace ended: connection reset by peer. Retrying.');
    expect(textOf(reduce(ended, { kind: 'trace', lines: [request()] }).state)).not.toContain('The trace ended');
  });
});

describe('a resize of the terminal', () => {
  it('is drawn immediately', () => {
    const { columns, rows } = reduce(dashboard(), { kind: 'size', columns: 200, rows: 60 }).state;
    expect({ columns, rows }).toEqual({ columns: 200, rows: 60 });
  });
});
