/** What the status says about drives that were taken offline and about cordoned nodes, and when it advises either. */
import { expect, it } from 'vitest';
import type { ServerInfo, WireDrive } from '../../../../src/shared/client/admin/types.js';
import { clusterState } from '../../../../src/shared/health/status/cluster-state.js';
import { CHINESE_STATUS } from '../../../../src/shared/health/status/phrases-chinese.js';
import { problemText } from '../../../../src/shared/health/status/problem.js';
import { evaluateChecks, problemsOf } from '../../../../src/shared/health/status/problems.js';
import { NOW_MS } from '../../../support/doubles/admin-responses.js';
import { nodeName } from '../../../support/doubles/deployments.js';
import { inHours, serviceInfo, TAKEN_OFFLINE, type NodeCondition } from '../../../support/doubles/out-of-service.js';

const stateOf = (info: ServerInfo) => clusterState({ info, nowMs: NOW_MS });
const textsOf = (info: ServerInfo, texts?: typeof CHINESE_STATUS): string[] =>
  problemsOf(stateOf(info), 'prod').map((problem) => Object.values(problemText(problem, texts)).join(' '));

const FIRST = `${nodeName(0)}/mnt/disk1`;
const CONDITIONS: readonly NodeCondition[] = [false, true].flatMap((isDown) =>
  [undefined, 3, -1].map((hoursLeft) => ({ isDown, hoursLeft })),
);

it('a problem is critical if and only if a quorum is lost or a node is down without an unexpired cordon, for every combination of node states', () => {
  const combinations = CONDITIONS.flatMap((a) => CONDITIONS.flatMap((b) => CONDITIONS.map((c) => [a, b, c])));
  for (const nodes of combinations)
    for (const isTaken of [false, true]) {
      const info = serviceInfo(nodes, isTaken ? [TAKEN_OFFLINE] : []);
      const state = stateOf(info);
      const shown = problemsOf(state, 'prod');
      const alerting = evaluateChecks({ state, alias: '', namesShown: 0 }).filter(({ isAnnounced }) => !isAnnounced);
      // Of six drives with EC:3, writes need four and reads three.
      const online = 2 * nodes.filter(({ isDown }) => !isDown).length - Number(isTaken && !nodes[0]!.isDown);
      const isCritical = online < 4 || nodes.some(({ isDown, hoursLeft = 0 }) => isDown && hoursLeft <= 0);
      const isOverdue = nodes.some(({ hoursLeft = 0 }) => hoursLeft < 0);
      expect(
        {
          tolerance: [state.writeFailuresLeft, state.readFailuresLeft],
          isCritical: [shown, alerting].map((all) => all.some(({ severity }) => severity === 'critical')),
          raisesAlert: alerting.length > 0,
          namesDriveFirst: shown[0]?.severity === 'critical' && shown[0].command === `mts drive online prod ${FIRST}`,
        },
        JSON.stringify({ nodes, isTaken }),
      ).toEqual({
        tolerance: [online - 4, online - 3],
        isCritical: [isCritical, isCritical],
        raisesAlert: isCritical || isOverdue || isTaken,
        namesDriveFirst: isTaken && online < 4,
      });
    }
});

it('the status says who cordoned a node and when, and how long its absence raises no alert', () => {
  expect(textsOf(serviceInfo([{ isDown: true, hoursLeft: 3 }]))).toEqual([
    `${nodeName(0)} is cordoned: ada announced maintenance 2 hours ago. It is offline. The next drive failure stops ` +
      `writes in set 1. It raises no alert for another 3 hours. After the maintenance, run \`mts node uncordon prod ${nodeName(0)}\`.`,
  ]);
  expect(textsOf(serviceInfo([{ isDown: true, hoursLeft: -3 }])).join()).toMatch(
    /Start the node.*ada announced .* The announced time ended 3 hours ago/,
  );
});

it('the status says who took a drive offline and when, in both languages', () => {
  const info = serviceInfo([], [TAKEN_OFFLINE]);
  expect(textsOf(info)).toEqual([
    expect.stringMatching(
      /disk1 is out of service: ada took it offline 2 hours ago\. .* keep the old one .* drive online/,
    ),
  ]);
  expect(textsOf(info, CHINESE_STATUS)).toEqual([expect.stringMatching(/ada 于 2 小时前将其下线.*drive online/)]);
});

it('the status advises remounting the same disk, not an empty one, if a drive was taken offline and its data is needed', () => {
  const [text] = textsOf(serviceInfo([{}, { isDown: true }], [TAKEN_OFFLINE]));
  expect(text).toContain(`Mount the same disk, and bring it back with \`mts drive online prod ${FIRST}\``);
  expect(text).not.toMatch(/empty|replace/i);
});

const record = { since: inHours(-9), corruptShards: 12, ioErrors: 0, timeouts: 0, lastError: inHours(-1) };
const fast = { mts: { latency: 1e6 } };

it.each<[string, Partial<WireDrive>, RegExp]>([
  ['frozen', { state: 'faulty', mts: { remark: 'it does not respond' } }, /drive offline .* `fsfreeze -u/],
  ['slow', { mts: { latency: 900e6 } }, /--scan deep prod`, then `mts drive offline/],
  ['faulty', { state: 'faulty' }, /Before you repair or replace the disk, run `mts drive offline/],
  ['dying', { mts: { record } }, /--scan deep prod`, then `mts drive offline.* drive online.* keep the old disk/],
])(
  'the advice for a failing drive includes mts drive offline, unless the server is too old for that command: a %s drive',
  (_, drive, remedy) => {
    const info = serviceInfo([], [drive, fast, fast]);
    expect(textsOf(info)).toEqual([expect.stringMatching(remedy)]);
    expect(textsOf(info)[0]).toContain(`\`mts drive offline prod ${FIRST}\``);
    const older = info.servers!.map((server) => ({ ...server, mts: { journal: [] } }));
    expect(textsOf({ ...info, servers: older }).join()).not.toContain('mts drive');
  },
);

it.each([
  ['0.7.0', `run \`mts node cordon prod ${nodeName(1)}\`, install 0.8.0 there`],
  ['0.6.0', 'next: install 0.8.0 there'],
])(
  'the advice for a rolling upgrade includes mts node cordon only if the node\'s release has it: from %s, "%s"',
  (version, remedy) => {
    const info = serviceInfo();
    const servers = info.servers!.map((server, index) => ({ ...server, version: index === 0 ? '0.8.0' : version }));
    expect(textsOf({ ...info, servers })).toEqual([expect.stringContaining(remedy)]);
  },
);
