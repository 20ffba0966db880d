import { describe, expect, it } from 'vitest';
import { lineWidth, plainText } from '../../../src/cli/dashboard/line.js';
import { reduce, type Action } from '../../../src/cli/dashboard/reducer.js';
import type { Dialog, Effect, State } from '../../../src/cli/dashboard/state.js';
import type { DashboardValue } from '../../../src/cli/operations/index.js';
import { clusterState } from '../../../src/shared/health/status/cluster-state.js';
import { dashboard, linesOf, NOW_MS, type Given } from '../../support/doubles/dashboard-states.js';
import { nodeName } from '../../support/doubles/deployments.js';
import { serviceInfo, TAKEN_OFFLINE } from '../../support/doubles/out-of-service.js';

const HOSTILE = 'eve\u001b[2J\n$(x)';
const FIRST = `${nodeName(0)}/mnt/disk1`;
const none = { objects: 0, bytes: 0 };
const amounts = { done: none, failed: none, total: none, rate: { objects: 5, bytes: 0 } };
const job = { id: 'rebalance-1', kind: 'rebalance', description: HOSTILE, state: 'running', ...amounts } as const;
const client = {
  user: HOSTILE,
  address: '10.0.0.7',
  requestsPerSecond: 12,
  bytesPerSecond: 9,
  operation: 's3.PutObject',
};
const withLatency = (ms: number) => ({
  mts: { latency: ms * 1e6, hardware: { device: '/dev/sdb', serial: 'ZL2K0ABC' } },
});

const valueOf = (...changes: Parameters<typeof serviceInfo>): Partial<DashboardValue> => ({
  cluster: clusterState({ info: serviceInfo(...changes), nowMs: NOW_MS }),
  jobs: [{ ...job, canCancel: true, canResume: false }],
  clients: [client],
});

/** Applies the actions in order. A string stands for a key press. */
function run(
  start: State,
  ...actions: readonly (string | Action)[]
): { state: State; effects: Effect[]; text: string } {
  let state = start;
  const effects = actions.flatMap((action) => {
    const step = reduce(state, typeof action === 'string' ? { kind: 'key', key: action } : action);
    state = step.state;
    return step.effects;
  });
  return { state, effects, text: linesOf(state).map(plainText).join('\n') };
}

const poll = (value: Partial<DashboardValue>): Action => ({
  kind: 'value',
  value: dashboard({ value }).value,
  nowMs: NOW_MS,
});
const on = (panel: State['panel'], value = valueOf([], [withLatency(2)]), size: Given = {}): State =>
  run({ ...dashboard(size), panel }, poll(value), ...(panel === 'drives' ? ['right'] : [])).state;

describe.each([
  ['drives', { drive: `http://${FIRST}` }, /Drive store-01[^]*Serial: ZL2K0ABC[^]*latency +2\.0ms/],
  ['nodes', { node: nodeName(0) }, /Node store-01[^]*CPU +12%[^]*memory +40%[^]*net in +2\.0 KiB\/s/],
  ['jobs', { job: 'rebalance-1' }, /Job rebalance-1[^]*versions +5\.0\/s[^]*\$ mts admin jobs status prod rebalance-1/],
  ['buckets', { bucket: 'photos' }, /Bucket photos[^]*size +2\.9 MiB/],
  ['clients', { user: HOSTILE }, /Client eve·\[2J·[^]*requests +12\/s[^]*--user 'eve·\[2J·\$\(x\)' prod/],
] as const)('the detail page of an entry in the %s panel', (panel, subject, content) => {
  it('opens with Enter, shows its figures and history, and closes with Escape', () => {
    const opened = run(on(panel), 'enter');
    expect(opened.text).toMatch(content);
    expect(opened.effects).toEqual([{ kind: 'history', isOn: true, of: subject }]);
    const row = { id: 'a', time: 'May  4 11:00', kind: 'problem', text: 'it was slow', tone: 'warn' } as const;
    expect(run(opened.state, { kind: 'history', update: { rows: [row], warnings: [] } }).text).toContain('it was slow');
    expect(run(opened.state, '?', 'x').text).toBe(opened.text);
    const closed = run(opened.state, 'escape');
    expect([closed.text, closed.effects]).toEqual([run(on(panel)).text, [{ kind: 'history', isOn: false }]]);
  });

  it('fills each terminal exactly, and sends it no control character', () => {
    for (const [columns, rows] of [
      [60, 18],
      [80, 24],
      [200, 60],
    ] as const) {
      const value = valueOf([{ isDown: true, hoursLeft: -1 }], [TAKEN_OFFLINE]);
      const lines = linesOf(run(on(panel, value, { columns, rows }), 'enter').state);
      expect(lines.map(lineWidth)).toEqual(Array.from({ length: rows }, () => columns));
      expect(lines.map(plainText).join('')).not.toMatch(/\p{Cc}/u);
    }
  });
});

it("the graph on a drive's detail page includes the polls from before the page was opened, and has a gap for a failed poll", () => {
  const polls = [valueOf([], [withLatency(8)]), { failure: 'connection refused' }, valueOf([], [withLatency(4)])];
  const { text } = run(on('drives'), ...polls.map(poll), 'enter');
  expect(text).toMatch(/latency +4\.0ms +█+ +\n {2}peak +8\.0ms +█+ +▅+\n +▇+█+ +█+\n/);
});

it("a job's detail page stays open if the server no longer reports the job, says so, and ignores the key that cancels it", () => {
  const { text, effects } = run(on('jobs'), 'enter', poll({ jobs: [] }), 'c');
  expect(text).toMatch(/Job rebalance-1[^]*no longer reports this job/);
  expect(effects).toHaveLength(1);
});

it('the list of nodes shows their CPU, memory and network at 80 x 24', () => {
  expect(run(on('nodes')).text).toMatch(/Nodes \(3\): CPU, memory, network[^]*store-01 2\/2 12% 40% 3\.0KiB\/s/);
});

describe('a dashboard action that changes a drive, node or job', () => {
  const out = valueOf([{ hoursLeft: 1 }], [TAKEN_OFFLINE]);
  const dialog = (stage: Dialog['stage']): Action => ({
    kind: 'dialog',
    dialog: { stage, command: 'mts drive offline prod /d1', sentences: ['The plan.'], question: 'Take it offline?' },
  });

  it.each([
    ['d take offline', on('drives'), { action: 'offline', name: FIRST }],
    ['u bring online', on('drives', out), { action: 'online', name: FIRST }],
    ['c cordon', on('nodes'), { action: 'cordon', name: nodeName(0) }],
    ['u uncordon', on('nodes', out), { action: 'uncordon', name: nodeName(0) }],
    ['c cancel', on('jobs'), { action: 'cancel', name: 'rebalance-1' }],
  ])(
    'is offered in the list and on the detail page, and its key only requests a plan without making the change: %s',
    (offer, list, change) => {
      for (const state of [list, run(list, 'enter').state]) {
        expect(run(state).text).toMatch(new RegExp(`${offer} .* q quit`));
        expect(run(state, offer[0]!).effects).toEqual([{ kind: 'plan', change }]);
      }
    },
  );

  it('shows its command line and plan, and is carried out once, only if y is pressed after the plan is shown', () => {
    const planning = run(on('drives'), 'd').state;
    expect(run(planning, 'y').effects).toEqual([]);
    const asking = run(planning, dialog('asking'));
    expect(asking.text).toMatch(/\$ mts drive offline prod \/d1[^]*The plan\.[^]*Take it offline\?[^]*y confirm/);
    for (const key of ['n', 'enter', 'escape', 'd'])
      expect(run(asking.state, key).effects).toEqual([{ kind: 'dismiss' }]);
    expect(run(asking.state, 'y', 'y').effects).toEqual([{ kind: 'confirm' }]);
    expect(run(planning, dialog('ended'), 'y').effects).toEqual([{ kind: 'dismiss' }]);
  });
});
