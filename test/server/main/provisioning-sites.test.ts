// @module-tag long
/** A follower site that starts with a provisioning file. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startServer, type RunningServer } from '../../../src/server/main/start-server.js';
import { runMts } from '../../support/clients/mts.js';
import { temporaryFolder } from '../../support/folders.js';
import { reservePort } from '../../support/ports.js';
import { until } from '../../support/wait.js';

const user = (accessKey: string, policies: string[] = [], secretKey = 'user-secret'): object => ({
  accessKey,
  secretKey,
  policies,
});
const urlOf = ({ url, accessKey, secretKey }: RunningServer): string =>
  url.replace('//', `//${accessKey}:${secretKey}@`);

async function mts(servers: Readonly<Record<string, RunningServer>>, command: string): Promise<unknown> {
  const aliases = Object.entries(servers).map(([name, server]) => [`MC_HOST_${name}`, urlOf(server)] as const);
  const result = await runMts([...command.split(' '), '--json'], Object.fromEntries(aliases));
  expect(result).toMatchObject({ code: 0 });
  return result.objects[0];
}

async function sites() {
  const folder = temporaryFolder('provisioning');
  const [apply, ports] = [join(String(folder), 'file.json'), [await reservePort(), await reservePort()]] as const;
  const openPrimary = (): Promise<RunningServer> =>
    startServer({ drives: [join(String(folder), 'one')], port: ports[0] });
  function openFollower(file: object): Promise<RunningServer> {
    writeFileSync(apply, JSON.stringify(file));
    return startServer({ drives: [join(String(folder), 'two')], port: ports[1], apply });
  }
  await using one = await openPrimary();
  await using two = await openFollower({});
  await mts({ one, two }, 'admin replicate add one two');
  return { openPrimary, openFollower, apply, [Symbol.dispose]: () => folder[Symbol.dispose]() };
}

it('a site that is not the primary applies its provisioning file through the primary site, and does not restore a secret key that was removed there', async () => {
  using pair = await sites();
  await using one = await pair.openPrimary();
  await mts({ one }, 'admin user add one bob user-secret');
  await mts({ one }, 'admin user remove one bob');
  await using two = await pair.openFollower({ buckets: [{ name: 'files' }], users: [user('ann'), user('bob')] });
  for (const srv of [one, two])
    expect(await mts({ srv }, 'export srv')).toMatchObject({
      buckets: [{ name: 'files' }],
      users: [{ accessKey: 'ann' }],
    });
  expect((await runMts(['apply', 'two', pair.apply], { MC_HOST_two: urlOf(two) })).stdout).toContain(
    'removed or replaced',
  );
});

it('a follower site only disables accounts while the primary is offline, and applies the rest of its provisioning file later', async () => {
  using pair = await sites();
  const key = { accessKey: 'KEY', user: 'bob', secretKey: 'key-secret' };
  {
    await using one = await pair.openPrimary();
    await (await pair.openFollower({ users: [user('ann'), user('bob')], accessKeys: [key] })).close();
    await mts({ one }, 'admin user disable one bob');
  }
  await using two = await pair.openFollower({
    buckets: [{ name: 'more' }],
    users: [
      { ...user('ann'), status: 'disabled' },
      { ...user('bob', ['readonly'], 'rotated-secret'), status: 'enabled' },
    ],
    accessKeys: [{ ...key, status: 'disabled' }],
  });
  const disabled = { status: 'disabled' };
  expect(await mts({ two }, 'export two')).toMatchObject({
    users: [disabled, { policies: [] }],
    accessKeys: [disabled],
  });
  await using one = await pair.openPrimary();
  await until(async () => JSON.stringify(await mts({ one }, 'export one')).includes('["readonly"]'), 'the new policy');
  expect(await mts({ one }, 'export one')).toMatchObject({
    buckets: [{ name: 'more' }],
    users: [disabled, disabled],
    accessKeys: [disabled],
  });
});
