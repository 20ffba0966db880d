// @module-tag long
/** Commands that delete, overwrite or grant must not apply to more than their arguments and flags select. */
import { symlinkSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { getLifecycle } from '../../src/cli/operations/lifecycle/stored.js';
import { ShareLinks } from '../../src/cli/operations/objects/share-links.js';
import { Harness } from '../support/clients/cp-harness.js';

let h: Harness;
beforeAll(async () => {
  h = await Harness.start();
  for (const key of ['a.tmp', 'pub/a', 'pub/b.tmp', 'public-not/secret']) await h.put(key, 'x');
  h.file('dir/own', 'x');
  h.file('outside/precious', 'x');
  symlinkSync(h.path('outside'), h.path('dir/link'));
});
afterAll(() => h[Symbol.asyncDispose]());

/** Words are separated by spaces; `''` is an empty word. */
const run = (line: string) => h.run(...line.split(' ').map((word) => (word === "''" ? '' : word)));

test.each([
  ['find dir --tags state=old --exec echo', 'only to objects'],
  ["admin accesskey create loc ''", 'argument is empty'],
  ["admin user svcacct add loc ''", 'argument is empty'],
  ["admin config reset loc api ''", 'argument is empty'],
  ["idp openid remove loc ''", 'argument is empty'],
  ['retention set --default compliance 1y loc/bkt/pub/', 'entire bucket'],
  ['version suspend loc/bkt/pub/', 'entire bucket'],
  ['ilm rule remove --all --force loc/bkt/pub/', 'entire bucket'],
  ['ilm rule add --expire-days 1 --size-lt 0 loc/bkt', 'matches no object'],
  ['ilm rule add --expire-days 1 --prefix a loc/bkt/pub/', 'two prefixes'],
  ['event remove --force --prefix pub/ loc/bkt', 'require an ARN'],
  ['tag remove --version-id null loc/bkt/', 'is a bucket'],
  ['heal --dry-run loc', '--recursive'],
  ['share upload -r loc//bkt/', 'empty path element'],
  ['share download --version-id null loc/bkt', 'single object'],
  ['replicate remove --all --force loc//bkt', 'empty path element'],
])(
  'a command whose arguments could select more than was meant is refused with the reason: `mts %s`',
  async (line, reason) => {
    expect(await run(line)).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining(reason) as string });
  },
);

test('find --maxdepth does not run a command on a prefix because one object in it matches', async () => {
  const exec = async (...filter: string[]): Promise<string> =>
    (await h.run('find', 'loc/bkt', '--maxdepth', '2', ...filter, '--exec', 'echo {}')).stdout;
  expect(await exec('--name', '*.tmp')).toBe('loc/bkt/a.tmp\n');
  expect(await exec('--path', 'pub/*')).toBe('loc/bkt/pub/\n');
});

test('find does not descend into a symbolic link', async () => {
  expect((await h.run('find', 'dir', '--exec', 'echo {base}')).stdout).toBe('link\nown\n');
});

test('share download -r shares a prefix without the prefixes that start with its name', async () => {
  const urls = ['a', 'b.tmp'].map((name) => `${h.server.url}/bkt/pub/${name}`);
  expect((await run('share download -r --json loc/bkt/pub')).objects.map(({ url }) => url)).toEqual(urls);
  expect(new ShareLinks(h.configDir, 'download').list(Date.now()).map(({ url }) => url)).toEqual(urls);
});

test('ilm rule edit turns off the expiration of all versions', async () => {
  await h.s3.createBucket('rules');
  const added = await run('ilm rule add --json --expire-days 9 --expire-all-object-versions loc/rules');
  await run(`ilm rule edit --id ${String(added.objects[0]?.['id'])} --expire-all-object-versions=false loc/rules`);
  const [rule] = (await getLifecycle(h.s3, 'rules')).rules;
  expect(rule?.expiration?.days).toBe(9);
  expect(rule?.expiration?.allVersions).toBeFalsy();
});
