// @module-tag system
/** `drive info`, `drive offline|online` and `node cordon|uncordon` as a user sees them, and the dashboard's changes. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Changes } from '../../src/cli/dashboard/changes.js';
import type { Dialog } from '../../src/cli/dashboard/state.js';
import { Admin } from '../../src/shared/client/admin/admin.js';
import type { ServerInfo } from '../../src/shared/client/admin/types.js';
import { runMts } from '../support/clients/mts.js';
import { onTerminal } from '../support/clients/pseudo-terminal.js';
import { clientOf } from '../support/clients/tiers.js';
import { cluster } from '../support/doubles/admin-responses.js';
import { answer, withServer, type Reply } from '../support/doubles/fake-server.js';
import { serviceInfo, TAKEN_OFFLINE } from '../support/doubles/out-of-service.js';
import { openAdmin, type AdminFixture } from '../support/servers/admin-server.js';
import { until } from '../support/wait.js';

const QUESTION = /\(y\/N\)/;

describe('on a server with four drives', () => {
  let fixture: AdminFixture;
  let environment: Record<string, string>;
  let [first, second] = ['', ''];
  const mts = (...words: string[]) => runMts(words, environment);
  const takenOffline = async (): Promise<string[]> =>
    ((await fixture.call('GET', 'info')) as ServerInfo).servers![0]!.drives!.flatMap(({ endpoint, mts: more }) =>
      more?.takenOffline === undefined ? [] : endpoint,
    );
  const canSpare = (drive: string) =>
    until(async () => (await mts('drive', 'offline', '--dry-run', 'a', drive)).code === 0);

  beforeAll(async () => {
    fixture = await openAdmin(4);
    const { url, accessKey, secretKey } = fixture.server;
    environment = { MC_HOST_a: url.replace('//', `//${accessKey}:${secretKey}@`) };
    [first = '', second = ''] = fixture.drives;
    await canSpare(first);
  });
  afterAll(() => fixture.close());

  it('drive offline changes nothing with --dry-run, without a terminal, or after the answer No', async () => {
    const words = ['drive', 'offline', 'a', first];
    expect((await mts(...words, '--dry-run')).stdout).toContain('writes tolerate 0 more drive failures, reads 1.');
    expect(await mts(...words)).toMatchObject({ code: 1, stderr: expect.stringContaining('--yes') as string });
    expect(await onTerminal(words, [[QUESTION, '\r']], environment)).toMatchObject({ code: 1 });
    expect(await takenOffline()).toEqual([]);
  });

  it('drive offline is refused if another operator takes a different drive offline while the prompt is open, and the set cannot spare both', async () => {
    const takeOther = async (): Promise<string> => {
      expect((await mts('drive', 'offline', '--yes', 'a', second)).stdout).toContain('it can be unmounted');
      return 'y\r';
    };
    const ended = await onTerminal(['drive', 'offline', 'a', first], [[QUESTION, takeOther]], environment);
    expect(ended).toMatchObject({ code: 1, screen: expect.stringContaining('Unable to take') as string });
    expect((await mts('drive', 'offline', '--yes', 'a', first)).stderr).toMatch(/could cause an outage: .*drive2/);
    expect(await takenOffline()).toEqual([second]);
  });

  it('drive info lists a drive that was taken offline first and says who did that, and shows it in the history after drive online', async () => {
    const [, worst, ...others] = (await mts('drive', 'info', 'a')).stdout.trimEnd().split('\n');
    expect([worst, others.length]).toEqual([expect.stringMatching(/drive2 +taken offline /), 3]);
    expect((await mts('drive', 'info', 'a', second)).stdout).toContain(
      `taken offline by ${fixture.server.accessKey} on`,
    );
    expect(await mts('drive', 'online', 'a', second)).toMatchObject({ code: 0 });
    expect(await takenOffline()).toEqual([]);
    await expect
      .poll(async () => (await mts('drive', 'info', 'a', second)).stdout)
      .toMatch(/History[^]*took the drive \S+ offline/);
  });

  it('the only node cannot be cordoned', async () => {
    const { stderr } = await mts('node', 'cordon', '--yes', 'a', new URL(fixture.server.url).hostname);
    expect(stderr).toMatch(/Unable to cordon \S+ That would cause an outage/);
  });

  it('the dashboard shows the same plan as drive offline --dry-run and then the result, and changes nothing if its dialog is dismissed', async () => {
    await canSpare(first);
    const dialogs: Dialog[] = [];
    const s3 = clientOf(fixture.server);
    const changes = new Changes(new Admin(s3), 'a', (dialog) => dialogs.push(dialog));
    await changes.plan({ action: 'offline', name: first });
    const { command, sentences } = dialogs.at(-1)!;
    expect((await mts(...command.split(' ').slice(1), '--dry-run')).stdout).toBe(`${sentences.join('\n')}\n`);
    changes.dismiss();
    await changes.confirm();
    expect(await takenOffline()).toEqual([]);

    await changes.plan({ action: 'offline', name: first });
    await changes.confirm();
    expect([dialogs.at(-1), await takenOffline()]).toMatchObject([{ stage: 'ended', isFailed: false }, [first]]);
    await changes.plan({ action: 'offline', name: second });
    expect(dialogs.at(-1)).toMatchObject({ stage: 'ended', isFailed: true });
    await changes.plan({ action: 'cancel', name: 'no-such-job' });
    expect(dialogs.at(-1)).toMatchObject({ command: 'mts admin jobs cancel a no-such-job', isFailed: true });
    s3.transport.close();
  });
});

/**
 * Runs a command against a mock server that returns `info` as its server info, and `change` for drive and node calls.
 */
async function against(info: ServerInfo, line: string, change?: object): ReturnType<typeof runMts> {
  const reply: Reply = (asked, response) => {
    const known = asked.url.includes('/info') ? info : /\/mts\/(drive|node)\//.test(asked.url) ? change : undefined;
    const unknown = answer(426, '{"Code":"XMinioAdminVersionMismatch"}');
    (known === undefined ? unknown : answer(200, JSON.stringify(known)))(asked, response);
  };
  let ended: Awaited<ReturnType<typeof runMts>> | undefined;
  await withServer([reply], async ({ alias }) => {
    ended = await runMts(line.split(' '), { MC_HOST_a: alias.url.replace('//', '//access:secretkey@') });
  });
  return ended!;
}

const DRIVE = 'store-01:/mnt/disk1';
const ALLOWED = { obstacles: [], isUnchanged: false, sets: [], unconfirmed: [] };

it.each([
  `drive offline -y a ${DRIVE}`,
  `drive online a ${DRIVE}`,
  'node cordon -y a store-01',
  'node uncordon a store-01',
])('`%s` fails and says that it is not supported if the server runs MinIO or an older release of mts', async (line) => {
  expect(await against(cluster().info, line)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('runs MinIO') as string,
  });
  expect(await against(serviceInfo(), line)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('Upgrade all nodes') as string,
  });
});

it.each([
  [`drive offline -y a ${DRIVE}`, { files: 'hung' }, 0, 'A system call on it has not returned'],
  [`drive offline -y a ${DRIVE}`, { files: 'unknown' }, 0, 'did not confirm that its files are closed'],
  [
    `drive online a ${DRIVE}`,
    { found: { disk: 'unusable', remark: 'foreign\u001b[2J' } },
    1,
    'cannot be used: foreign',
  ],
  [`drive online a ${DRIVE}`, { found: { disk: 'unknown', remark: '' } }, 1, 'did not confirm that the disk works'],
  ['node uncordon a store-01', { unconfirmed: [{ node: 'n:1', reason: 'down' }] }, 0, 'n:1 did not confirm (down)'],
])(
  'a maintenance command says so if its result is unconfirmed or the disk is unusable: `%s` with the result %j',
  async (line, result, code, text) => {
    const ended = await against(serviceInfo(), line, { ...ALLOWED, ...result });
    expect(ended).toMatchObject({ code, stdout: expect.stringContaining(text) as string });
    expect(ended.stdout).not.toContain('\u001b');
  },
);

it('the plan of drive offline says that writes fail already if the set has no write quorum', async () => {
  const sets = [{ pool: 0, set: 0, writeFailuresLeft: -1, readFailuresLeft: 0 }];
  const { stdout } = await against(serviceInfo(), `drive offline --dry-run a ${DRIVE}`, { ...ALLOWED, sets });
  expect(stdout).toContain('Writes fail already.');
});

it.each(['0s', '31d', 'soon'])('node cordon refuses --for %s', async (time) => {
  const { stderr } = await against(serviceInfo(), `node cordon -y --for ${time} a store-01`, ALLOWED);
  expect(stderr).toContain('is not a duration from 1s to 30d');
});

it('drive info orders the drives by state, then by errors, then by latency', async () => {
  const record = { since: '2026-01-01T00:00:00Z', corruptShards: 1, ioErrors: 1, timeouts: 0 };
  const hardware = { device: '/dev/sdb', serial: 'ZL2K\nX' };
  const latencies = [1, 2, 900, 3].map((ms) => ({ mts: { latency: ms * 1e6, ...(ms === 1 && { record, hardware }) } }));
  const { stdout } = await against(
    serviceInfo([], [...latencies, { mts: { latency: 1e6 } }, TAKEN_OFFLINE]),
    'drive info a',
  );
  const rows = stdout.trimEnd().split('\n').slice(1);
  expect(rows.map((row) => row.replace(/^.*store-0(\d)\S+disk(\d).*/, '$1.$2'))).toEqual([
    '3.2',
    '2.1',
    '1.1',
    '2.2',
    '1.2',
    '3.1',
  ]);
  expect(rows[2]).toMatch(/online +63% +1\.0ms +2 +\/dev\/sdb +ZL2K.+X$/);
});

it('drive info shows what MinIO reports, and a dash for the rest', async () => {
  const { info } = cluster({ 3: { major: 8, minor: 16, metrics: { totalErrorsAvailability: 7 } } });
  expect((await against(info, 'drive info a')).stdout.split('\n')[1]).toMatch(
    /m2:9000\/export2 +online +25% +- +7 +8:16 +-$/,
  );
  expect(await against(info, 'drive info a m2:/export2')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('7 since its node started') as string,
    stderr: '',
  });
});
