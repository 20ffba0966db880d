/** On a terminal, a message says that the result is empty. A pipe gets what mc would print. */
import { afterAll, beforeAll, expect, it } from 'vitest';

import { spaceText } from '../../../src/cli/views/admin/space.js';
import type { SpaceReport } from '../../../src/shared/space/index.js';
import { runInProcess } from '../../support/clients/in-process.js';
import { runMts } from '../../support/clients/mts.js';
import { onTerminal } from '../../support/clients/pseudo-terminal.js';
import { readCommands } from '../../support/docs/commands.js';
import { temporaryFolder } from '../../support/folders.js';
import { openAdmin, type AdminFixture } from '../../support/servers/admin-server.js';

/** The arguments of each listing that needs more than the alias. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  'admin user sshkey list': 'srv ann',
  'admin user svcacct list': 'srv ann',
  'alias list': '',
  'anonymous list': 'srv/empty',
  'event list': 'srv/empty',
  'ilm rule list': 'srv/empty',
  'replicate list': 'srv/empty',
  'share list': 'download',
  'tag list': 'srv/empty',
};

let admin: AdminFixture;
let environment: Record<string, string>;
const home = temporaryFolder('empty-results');
beforeAll(async () => {
  admin = await openAdmin();
  const { url, accessKey, secretKey } = admin.server;
  environment = { MC_HOST_srv: url.replace('//', `//${accessKey}:${secretKey}@`), MTS_CONFIG_DIR: String(home) };
  await runMts(['mb', 'srv/empty'], environment);
});
afterAll(async () => {
  await admin.close();
  home[Symbol.dispose]();
});

async function screenOf(line: string): Promise<string> {
  const words = [...line.trim().split(' '), '--no-color'];
  const output = await runInProcess(words, environment, { home: String(home), isTty: true });
  return output === undefined ? (await onTerminal(words, [], environment)).screen : output.stdout + output.stderr;
}

it.each([
  ['admin user list srv', 'No users.', ''],
  ['admin group list srv', 'No groups.', '\n'],
  ['ls srv/empty', 'Nothing to list.', ''],
  ['find srv/empty', 'Nothing found.', ''],
  ['diff srv/empty srv/empty', 'No differences.', ''],
  ['anonymous links srv/empty', 'No public objects.', ''],
])('with an empty result, `%s` prints "%s" on a terminal but not into a pipe', async (line, sentence, piped) => {
  expect((await screenOf(line)).trim()).toBe(sentence);
  expect(await runMts(line.split(' '), environment)).toMatchObject({ code: 0, stdout: piped, stderr: '' });
  expect(await screenOf(`${line} --json`)).not.toContain(sentence);
});

it('the CLI does not call the result of a failed listing empty', async () => {
  expect(await screenOf('ls srv/missing')).toMatch(/^mts: <ERROR> .*\s*$/);
});

it('the CLI shows something on a terminal for every `list` command, and no table without rows', async () => {
  await runMts(['admin', 'user', 'add', 'srv', 'ann', 'password'], environment);
  const lists = readCommands().flatMap(({ id }) => (id.endsWith(':list') ? [id.replaceAll(':', ' ')] : []));
  for (const words of lists) {
    const screen = await screenOf(`${words} ${ARGUMENTS[words] ?? 'srv'}`);
    expect.soft(screen, words).toMatch(/\w/);
    expect.soft(screen, words).not.toMatch(/Usage: |^┌.*\n│.*\n└/m);
  }
  expect(lists.length).toBeGreaterThan(15);
});

it('`cluster space` omits empty rows and columns, and does not count the unexplained remainder in its percentages', () => {
  const use = (bytes: number): { bytes: number; inodes: number } => ({ bytes, inodes: Math.sign(bytes) });
  const counted = {
    ageMs: 0,
    drives: 4,
    fileSystems: 1,
    unreadable: 0,
    used: use(1e12),
    categories: [
      { category: 'current', ...use(3000) },
      { category: 'uploads', ...use(0) },
      { category: 'parity', ...use(1000) },
      { category: 'remainder', ...use(1e12 - 4000) },
    ],
    buckets: [{ bucket: 'photos', current: 3000, noncurrent: 0, parity: 1000, overhead: 0, orphaned: 0, inodes: 2 }],
  };
  const text = spaceText({ drives: 4, uncounted: [], counted } as unknown as SpaceReport, 'srv');
  expect(text).toMatch(/^Current versions .* 75\.0% {2}█{15}░{5}\nParity .*\nRemainder +931 GiB +1\n/m);
  expect(text).toMatch(/^Bucket +Current +Parity +Inodes$/m);
  expect(text).not.toContain('Open uploads');
});
