/** `format rebuild` and `format verify` on a machine that sees only some drives of its deployment. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { inspectLocations, completeArguments, inspectFormats, verifyLayout } from '../../../src/cli/offline/index.js';
import { loadSsh, Session } from '../../../src/cli/operations/index.js';
import { settingsFor } from '../../../src/cli/operations/ssh/ssh-config.js';
import { formatReportText } from '../../../src/cli/views/drives/format-inspect.js';
import { verifyText } from '../../../src/cli/views/drives/format-rebuild.js';
import type { Palette } from '../../../src/cli/views/output/terminal.js';
import { emptyDrive, unpackFixture } from '../../support/fixtures/fixture.js';
import { reservePort } from '../../support/ports.js';
import { prepare } from '../../support/drives/rebuild-harness.js';

const plain = new Proxy({}, { get: () => (text: string) => text }) as Palette;

let root: string;
let drives: readonly string[];
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'mts-test-partial-'));
  vi.stubEnv('HOME', root);
  vi.stubEnv('SSH_AUTH_SOCK', '');
  ({ drives } = unpackFixture('2025-xl4', root));
  emptyDrive(drives[3]!);
});
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true });
});

test('format rebuild suggests no slot that may belong to a drive on another machine, and warns if --slot names one', async () => {
  const request = { drives: [drives[3]!], from: [drives[0]!] };
  await expect(prepare(request)).rejects.toMatchObject({ hint: expect.not.stringMatching(/--slot \d/) as string });
  expect((await prepare({ ...request, slots: ['1/1/2'] })).warnings).toEqual([
    expect.stringMatching(/^Slot 1\/1\/2 .* is not verified: 3 drives/),
  ]);
  expect((await prepare({ ...request, from: drives, slots: ['1/1/4'] })).warnings).toEqual([]);
});

test('format verify does not claim that the server would fail to start merely because the drives of other nodes cannot be checked', async () => {
  const urls = drives.map((drive, index) => `http://127.0.0.1:${9000 + index}${drive}`);
  const verify = async (args: readonly string[], port: number): Promise<string> =>
    verifyText(await verifyLayout({ args, address: `127.0.0.1:${port}`, seen: [], environment: {} }), plain, 80);
  expect(await verify(drives.slice(0, 2), 9000)).toMatch(/^These drives are valid/);
  expect(await completeArguments([drives[0]!], { MINIO_VOLUMES: urls.join(' ') })).toEqual(urls);
  expect(await verify(urls, 9000)).toContain('would start with these arguments if the 3 unchecked drives are intact');
  expect(await verify(urls, 9003)).toContain('would not start');
});

test('format inspect lists the drives within the width of the terminal', async () => {
  const lines = (await formatReportText(await inspectFormats(drives), plain, 120)).split('\n').slice(0, -1);
  expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(120);
  expect(lines.filter((line) => line.includes(root))).toHaveLength(4);
});

test('format inspect does not claim that a drive was not specified if it may be an offline one', async () => {
  const report = await inspectFormats(drives.slice(0, 2));
  const offline = { path: 'node:/data', condition: 'offline', remark: '', isHealing: false } as const;
  const text = await formatReportText({ ...report, drives: [...report.drives, offline] }, plain, 300);
  expect(text.split('\n').filter((line) => line.includes('absent'))).toEqual([
    expect.stringMatching(/drive 3 .* offline, or not among the specified directories/),
    expect.stringMatching(/drive 4 .* offline, or not among the specified directories/),
  ]);
});

test('user@host:PORT:/DIR is an SSH location', async () => {
  const port = await reservePort();
  const [seen] = await inspectLocations([`root@127.0.0.1:${port}:/data`], {
    session: new Session({ configDir: root }),
    ssh: { timeoutMs: 5000 },
    credentials: { accessKey: '', secretKey: '' },
    layout: [],
  });
  expect(seen?.observations[0]?.failure).toEqual({
    condition: 'offline',
    remark: expect.stringContaining(`127.0.0.1:${port}`) as string,
  });
});

test('Include in ~/.ssh/config applies files in order and only within its Host block, and an include cycle does not hang', () => {
  mkdirSync(join(root, '.ssh/conf.d'), { recursive: true });
  writeFileSync(join(root, '.ssh/conf.d/a.conf'), 'Include conf.d/*\nHost node\n Port 2222\nHost other\n Port 1\n');
  writeFileSync(join(root, '.ssh/conf.d/b.conf'), 'Host node\n Port 3333\n');
  writeFileSync(join(root, '.ssh/user'), 'User wrong\n');
  const text = 'Include absent ~/.ssh/conf.d/*.conf\nHostName real\nHost other\n Include user\n';
  expect(settingsFor('node', text, root)).toEqual({
    hostName: 'real',
    port: 3333,
    identityFiles: [],
    knownHostsFiles: [],
  });
});

test('a list of jump hosts in ~/.ssh/config that also applies to those hosts is refused as a loop', async () => {
  const port = await reservePort();
  mkdirSync(join(root, '.ssh'), { recursive: true });
  writeFileSync(join(root, '.ssh/config'), `Host *\n ProxyJump a@127.0.0.1:${port},b@127.0.0.1:${port}\n`);
  onTestFinished(() => rmSync(join(root, '.ssh/config')));
  const { openSsh } = await loadSsh();
  await expect(openSsh({ host: '127.0.0.1', port, user: 'root' }, { timeoutMs: 5000 })).rejects.toThrow(
    'more than 4 jump hosts',
  );
});
