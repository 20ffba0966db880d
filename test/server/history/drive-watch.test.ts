/** The problems that a node records about its own drives, in virtual time. */
import { expect, it } from 'vitest';

import { DriveWatch } from '../../../src/server/admin/history/drive-watch.js';
import { OpenProblems } from '../../../src/server/admin/history/open-problems.js';
import { ClusterTime, History } from '../../../src/server/history/index.js';
import { silentLog, systemRandom } from '../../../src/shared/base/index.js';
import { respond } from '../../../src/shared/history/index.js';
import { ManualClock } from '../../support/doubles/manual-clock.js';

/** A set of four drives, of which only the first is this node's own. */
function scene() {
  const clock = new ManualClock();
  const disks = [1, 2, 3, 4].map(() => ({ isOnline: true, latencyMs: 5, usedBytes: 10e9, remark: '' }));
  const statuses = () =>
    disks.map(({ isOnline, latencyMs, usedBytes, remark }, slot) => {
      const space = { usedBytes, freeBytes: 100e9 - usedBytes, totalInodes: 1e6, freeInodes: 1e6, deviceId: slot };
      const drive = {
        endpoint: `http://n${slot + 1}:9000/disk`,
        isLocal: slot === 0,
        state: isOnline ? 'online' : 'offline',
        calls: { recent: { ReadXL: { count: 10, totalMs: 10 * latencyMs } } },
        info: () => Promise.resolve(space),
      };
      return { drive, poolIndex: 0, setIndex: 0, slot, isOnline, condition: isOnline ? 'ok' : 'offline', remark };
    });
  const common = { time: new ClusterTime(clock, []), clock, random: systemRandom, log: silentLog, drives: () => [] };
  const history = new History({ ...common, node: 'n1:9000', isDistributed: true, version: '', isReadOnly: true });
  const tools = {
    statuses,
    clock,
    nodes: { self: 'n1:9000' },
    healing: { problems: () => [], driveHeals: () => [] },
    deployment: { pools: [{ sets: [{ size: 4 }] }] },
  } as unknown as ConstructorParameters<typeof DriveWatch>[0];
  let watch = new DriveWatch(tools, history, new OpenProblems(history));
  return {
    own: disks[0]!,
    other: disks[1]!,
    history,
    restart: () => void (watch = new DriveWatch(tools, history, new OpenProblems(history))),
    pass: async (seconds: number): Promise<void> => {
      for (let second = 0; second < seconds; second++, clock.pass(1000)) await watch.look();
    },
    events: () => respond(history.entries(), {}, undefined).events,
  };
}

it("a node records a one-second outage of its own drive in the cluster history, with the cause, but not the outage of another node's drive", async () => {
  const { own, other, pass, events } = scene();
  await pass(2);
  for (const disk of [own, other]) Object.assign(disk, { isOnline: false, remark: 'input/output error' });
  await pass(1);
  Object.assign(own, { isOnline: true, remark: '' });
  await pass(1);
  expect(events()).toMatchObject([
    { drive: 'http://n1:9000/disk', condition: 'offline', detail: 'input/output error' },
  ]);
  expect(events()[0]!.endMs! - events()[0]!.startMs).toBe(1000);
});

it('the cluster history records a slow drive once with its latency, and does not rewrite the entry while the latency varies', async () => {
  const { own, pass, events, history } = scene();
  for (own.latencyMs = 800; own.latencyMs < 805; own.latencyMs++) await pass(10);
  expect(history.entries()).toMatchObject([{ revision: 0 }]);
  own.latencyMs = 5;
  await pass(10);
  expect(events()).toMatchObject([
    { condition: 'slow', detail: '800 ms per call', endMs: expect.any(Number) as number },
  ]);
});

it('a nearly full drive stays one open entry in the cluster history across a restart and an outage, and the entry ends when a later start finds free space', async () => {
  const { own, pass, restart, events } = scene();
  own.usedBytes = 95e9;
  await pass(1);
  restart();
  for (own.isOnline of [true, false, true]) await pass(1);
  expect(events().map(({ endMs }) => endMs === undefined)).toEqual([true, false]);
  own.usedBytes = 10e9;
  restart();
  await pass(1);
  expect(events()).toMatchObject([{ check: 'space', isEndUnobserved: true }, { check: 'drives' }]);
});
