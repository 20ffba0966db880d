/**
 * What an ordinary user's `mirror` does and says in everyday situations.
 * @module-tag system
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { Programs } from '../../support/backups/programs.js';

let server: RunningServer;
let programs: Programs;
const mts = (line: string): ReturnType<Programs['run']> => programs.run('mts', ...line.split(' '));

beforeAll(async () => {
  server = await startServer({ drives: 1 });
  programs = new Programs({ s3: server }, { isUnprivileged: true });
  await programs.ok('mts mb --with-versioning s3/bucket');
});
afterAll(async () => {
  programs[Symbol.dispose]();
  await server.close();
});

it.each([
  ['--remove --newer-than 7d', ['--newer-than 7d', '--remove']],
  ['--watch --older-than 1h', ['--older-than 1h', '--watch']],
])(
  'mirror refuses %s, and suggests a command for each thing that the user may have meant',
  async (flags, alternatives) => {
    const { code, stderr } = await mts(`mirror ${flags} . s3/bucket/aged`);
    const commands = [...stderr.matchAll(/`mts mirror (.*?) \. s3\/bucket\/aged`/g)].map(([, own]) => own);
    expect([code, commands]).toEqual([1, alternatives]);
  },
);

it('mirror groups identical errors with a count, lists them all with --json, and does not advise a mere retry', async () => {
  await programs.shell('mkdir closed; cd closed; seq 25 | xargs touch; chmod 0 *');
  const { code, stderr } = await mts('mirror closed s3/bucket/closed');
  expect([code, stderr.match(/<ERROR> Failed to copy/g)?.length]).toEqual([1, 10]);
  expect(stderr).toMatch(/15 more like this.*Insufficient permissions[^]*After correcting the errors, run/);
  expect((await mts('mirror --json closed s3/bucket/closed')).stdout.match(/"status":"error"/g)).toHaveLength(25);
});

it('mirror only warns about a named pipe and a broken link', async () => {
  await programs.shell('mkdir special; mkfifo special/pipe; ln -s nowhere special/broken');
  const { code, stderr } = await mts('mirror special s3/bucket/special');
  expect([code, stderr.match(/<\w+>/g)]).toEqual([0, ['<WARN>', '<WARN>']]);
});

it.each(['emptied', 's3/bucket/none'])(
  'mirror --remove empties the target for an empty source only with --dangerous: %s',
  async (source) => {
    await programs.shell('mkdir -p emptied kept; echo x > kept/file');
    expect(await mts(`mirror --remove ${source} kept`)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('add --dangerous') as string,
    });
    expect(await programs.shell('ls kept')).toBe('file\n');
    await programs.ok(`mts mirror --remove --dangerous ${source} kept`);
    expect(await programs.shell('ls kept')).toBe('');
  },
);

it("mirror as an ordinary user replaces root's file in the user's own directory", async () => {
  await programs.shell('mkdir new own; echo new > new/file');
  writeFileSync(join(programs.root, 'own/file'), 'old', { mode: 0o644 });
  await programs.ok('mts mirror --overwrite new own');
  expect(await programs.shell('cat own/file')).toBe('new\n');
});

it('--rewind restores a directory that was empty at the chosen time, but not a directory that was created later', async () => {
  const backUp = (): Promise<unknown> => programs.ok('mts mirror --preserve --overwrite site s3/bucket/site');
  await programs.shell('mkdir -p site/uploads; echo x > site/index; touch -d yesterday site/uploads');
  await backUp();
  const time = new Date().toISOString();
  await sleep(5);
  for (const name of ['a', 'b']) {
    await programs.shell(`touch site/uploads/${name}; mkdir -p site/later-${name}`);
    await backUp();
  }
  await programs.ok(`mts mirror --preserve --rewind ${time} s3/bucket/site restored`);
  expect(await programs.shell('cd restored; find * | sort | xargs')).toBe('index uploads\n');
});
