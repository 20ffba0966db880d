/** The next steps that the status names must be safe to follow literally. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { clusterText } from '../../../src/cli/views/admin/cluster-status.js';
import { NO_COLOURS } from '../../../src/cli/views/output/terminal.js';
import { Admin } from '../../../src/shared/client/admin/admin.js';
import { DashboardFeed } from '../../../src/cli/operations/cluster/dashboard-feed.js';
import type { ServerInfo, WireDrive } from '../../../src/shared/client/admin/types.js';
import { clusterState } from '../../../src/shared/health/status/cluster-state.js';
import { runMts } from '../../support/clients/mts.js';
import { NOW_MS } from '../../support/doubles/admin-responses.js';
import { nodeName, serverInfoOf, type Deployment, type DriveFault } from '../../support/doubles/deployments.js';
import { answer, withServer, type Reply } from '../../support/doubles/fake-server.js';

const SIX: Deployment = { pools: [{ nodes: 3, sets: 1, setSize: 6 }], parity: 3 };
const KEEP = 'Do not wipe a failed drive';
const style = { alias: 'prod', width: 80, paint: NO_COLOURS, hasUnicode: true, isComplete: false, nowMs: NOW_MS };

const screenOf = (info: ServerInfo): string => clusterText(clusterState({ info, nowMs: NOW_MS }), style);
const textOf = (info: ServerInfo): string => screenOf(info).replace(/\s+/g, ' ');

/** A cluster in which all drives of the first `nodes` nodes have the fault. */
const withFault = (fault: DriveFault, nodes = 1): ServerInfo =>
  serverInfoOf({ ...SIX, fault: (drive) => (drive % 3 < nodes ? fault : undefined) });

/** The drives of the last node missed writes. */
function withMissedWrites(info: ServerInfo): ServerInfo {
  const drives = info.servers![2]!.drives!.map(({ endpoint }) => ({ endpoint, missed: 5 }));
  const journal = [{ poolIndex: 0, setIndex: 0, drives }];
  return { ...info, servers: info.servers!.map((server) => ({ ...server, mts: { ...server.mts, journal } })) };
}

function withFirstDrive(change: (endpoint: string) => Partial<WireDrive>): ServerInfo {
  const info = serverInfoOf(SIX);
  const [first, ...others] = info.servers!;
  const drives = first!.drives!.map((drive, index) => (index === 0 ? { ...drive, ...change(drive.endpoint) } : drive));
  return { ...info, servers: [{ ...first!, drives }, ...others] };
}

describe.each(['failed', 'faulty', 'read-only'] as const)('the advice for %s drives', (fault) => {
  it('is to replace them if the other drives have every version', () => {
    const text = textOf(withFault(fault));
    expect(text).toMatch(/replace/i);
    expect(text).not.toContain(KEEP);
    expect(text).toContain('Reads and writes work.');
  });

  it.each([
    ['missed writes', withMissedWrites(withFault(fault))],
    ['are too few for the lowest parity', { ...withFault(fault), mts: { storedParity: [[{ lowest: 1 }]] } }],
    ['are below read quorum', withFault(fault, 2)],
  ])('is to keep them if the other drives %s', (_, info) => {
    expect(textOf(info)).toContain(KEEP);
    expect(textOf(info)).not.toMatch(/replace/i);
  });
});

it('cluster status does not say that reads work if recent writes are on too few online drives', () => {
  expect(textOf(withMissedWrites(withFault('failed')))).toMatch(/^DEGRADED Some reads may fail\./);
  expect(textOf(withMissedWrites(serverInfoOf(SIX)))).toMatch(/^DEGRADED Reads and writes work\./);
});

it.each([
  ['permission-denied', "Give the drive's files to the server's user."],
  ['root-mount', 'Mount it on its node: `mount /mnt/disk1`.'],
])('cluster status does not advise replacing a drive that MinIO reports as %s', (state, remedy) => {
  const text = textOf(withFirstDrive(() => ({ state })));
  expect(text).toContain(remedy);
  expect(text).not.toMatch(/replace/i);
});

it('cluster status prints a command that the server suggests on one line and in backticks, so that it can be copied', () => {
  const reason =
    'cannot read .minio.sys/format.json: EACCES; the file mode denies access; run: chmod -R u+rwX /mnt/disk1';
  const info = withFirstDrive((endpoint) => ({
    state: 'faulty',
    mts: { remark: `drive ${endpoint} is offline: ${reason}` },
  }));
  expect(screenOf(info)).toContain('`chmod -R u+rwX /mnt/disk1`.');
  expect(textOf(info)).toContain('is faulty: cannot read');
});

it('cluster status names the nodes that can be stopped if not all can', () => {
  expect(textOf(withFault('failed'))).toContain(`Only ${nodeName(0)} can be stopped now.`);
});

const withoutQuorum: Reply = (asked, response) => {
  const info = JSON.stringify(serverInfoOf({ ...SIX, offlineNodes: [1, 2] }));
  (asked.url.includes('/info') ? answer(200, info) : answer(400, '{"Code":"XMinioError"}'))(asked, response);
};

it('admin heal names the offline nodes if the server cannot report its healing without them', async () => {
  await withServer([withoutQuorum], async ({ alias }) => {
    const result = await runMts(['admin', 'heal', 'x'], { MC_HOST_x: alias.url.replace('//', '//access:secretkey@') });
    expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('background heal status') as string });
    expect(result.stdout).toContain('2 nodes are offline');
  });
});

it.each(['format rebuild --from . --dry-run', 'rescue format --dry-run'])(
  '`%s` does not treat an empty argument as the working directory',
  async (line) => {
    const [topic = '', command = '', ...flags] = line.split(' ');
    expect(await runMts([topic, command, '', ...flags], {})).toMatchObject({
      stderr: expect.stringContaining('An argument is empty.') as string,
    });
  },
);

it('the dashboard waits for a MinIO without a quorum, which responds after more than 10 seconds', async () => {
  const timers: { readonly ms: number; readonly controller: AbortController }[] = [];
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => {
    const controller = new AbortController();
    timers.push({ ms, controller });
    return controller.signal;
  });
  onTestFinished(() => timeout.mockRestore());
  const reply: Reply = (asked, response) => {
    for (const { ms, controller } of timers) if (ms <= 12_000) controller.abort();
    withoutQuorum(asked, response);
  };
  await withServer([reply], async (s3) => {
    expect(await new DashboardFeed(new Admin(s3)).poll()).toMatchObject({
      failure: '',
      cluster: { health: 'no-reads' },
    });
  });
});

/** Applies `changes[i]` to drive i, where the drives are numbered across all nodes. */
function withDrives(changes: readonly Partial<WireDrive>[], info = serverInfoOf(SIX)): ServerInfo {
  let next = 0;
  const servers = info.servers!.map((server) => ({
    ...server,
    drives: server.drives!.map((drive) => ({ ...drive, ...changes[next++] })),
  }));
  return { ...info, servers };
}

describe('the advice to replace a drive', () => {
  const LAST_RESORT = 'only if it cannot be repaired, and keep it';
  const faulty = { state: 'faulty' };
  const readOnly = { mts: { readOnly: true, latency: 1e6 } };
  const slow = { mts: { latency: 900e6 } };
  const fast = { mts: { latency: 1e6 } };

  it('is unconditional for the only failed drive of an erasure set if the parity of its stored versions is known', () => {
    expect(textOf(withDrives([faulty]))).toContain('Replace a failed drive with an empty one');
    expect(textOf(withDrives([faulty]))).not.toContain(LAST_RESORT);
  });

  it('is withheld if the number of faulty drives, of any kind of fault, exceeds the parity', () => {
    const text = textOf(withDrives([readOnly, slow, slow, faulty, fast, fast]));
    expect(text).toContain(KEEP);
    expect(text).not.toMatch(/replace/i);
  });

  it('is withheld if versions with reduced redundancy need the drives', () => {
    const counted = { atMs: NOW_MS, parities: [{ parity: 1, isReduced: true, versions: 3, bytes: 12 }] };
    const text = textOf({ ...withFault('failed'), mts: { storedParity: [[{ lowest: 3, counted }]] } });
    expect(text).toMatch(/^DEGRADED Some reads may fail\./);
    expect(text).toContain(KEEP);
    expect(text).not.toMatch(/replace/i);
  });

  it('is also omitted from the per-drive remark in the dashboard and doctor if the other drives have missed writes', () => {
    const state = clusterState({ info: withMissedWrites(withFault('failed')), nowMs: NOW_MS });
    expect(state.sets[0]!.drives[0]!.remark).toMatch(/mount the drive$/);
  });

  it.each([
    ['the server does not report the stored parity', { ...withDrives([faulty]), mts: {} }],
    ['uncounted versions may need one of two failed drives', withFault('failed')],
  ])('is given only as the last resort if %s', (_, info) => {
    expect(textOf(info)).toContain(LAST_RESORT);
  });

  it('is not given for drives without free inodes, which all run out together', () => {
    const text = textOf(withDrives(Array.from({ length: 6 }, () => ({ used_inodes: 500, free_inodes: 0 }))));
    expect(text).toContain('no free inodes: delete objects');
    expect(text).not.toMatch(/replace|delete files/i);
  });

  it('does not include wiping a drive with a duplicate drive ID if other drives are faulty, so that its data may be needed', () => {
    const remark = 'it has the same drive ID as /mnt/disk2; wipe that drive to use both';
    const text = textOf(withDrives([{ state: 'offline', mts: { condition: 'doubled', remark } }, faulty, faulty]));
    expect(text).toContain(remark.slice(0, 20));
    expect(text).not.toMatch(/wipe th/);
  });
});

describe('a decommissioned pool whose node is offline', () => {
  const pool = { nodes: 1, sets: 1, setSize: 4 };
  function withRetired(index: number): ServerInfo {
    const info = serverInfoOf({ pools: [pool, pool], parity: 2, offlineNodes: [index] });
    return { ...info, mts: { ...info.mts, retiredPools: [index] } };
  }

  it('stops writes if it is the first pool, whose nodes grant all locks', () => {
    expect(textOf(withRetired(0))).toMatch(/^CRITICAL Writes fail\..* locks .*Start the node/);
    expect(textOf(withRetired(0))).not.toContain('no request is affected');
  });

  it('affects no request if it is a later pool', () => {
    expect(textOf(withRetired(1))).toMatch(/^DEGRADED Reads and writes work\..*no request is affected/);
  });
});

it.each([
  ['cluster status', 4],
  ['admin heal', 1],
])(
  '%s advises starting the node or using another one if the node in the alias refuses the connection',
  async (command, code) => {
    let url = '';
    await withServer([], ({ alias }) => Promise.resolve(void (url = alias.url)));
    const result = await runMts([...command.split(' '), 'x'], { MC_HOST_x: url.replace('//', '//access:secretkey@') });
    expect(result.stderr).toContain('connection refused. Start that node, or point an alias at another node');
    expect(result.code).toBe(code);
  },
);
