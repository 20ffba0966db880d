// @module-tag long
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { checkTransfers } from '../../packaging/executable/transfer-check.js';
import { temporaryFolder } from '../support/folders.js';
import { MTS } from '../support/servers/server-process.js';
import { corruptRequests } from '../support/release/corruption.js';

/** Checks a stand-in for the executable: this build, with `code` run first in each of its processes. */
async function check(code: string): Promise<void> {
  using folder = temporaryFolder('check');
  const [executable, preload] = [join(String(folder), 'mts'), join(String(folder), 'preload.cjs')];
  writeFileSync(preload, code);
  const script = `#!/bin/sh\nNODE_OPTIONS='--require "${preload}"' exec '${process.execPath}' '${MTS}' "$@"\n`;
  writeFileSync(executable, script, { mode: 0o755 });
  await checkTransfers(executable, String(folder));
}

it(
  "the release's transfer check accepts a correct executable, and hides the user's environment from it",
  { tags: ['soak'] },
  async () => {
    vi.stubEnv('USER_SETTING', '1');
    onTestFinished(() => void vi.unstubAllEnvs());
    await expect(check('if (process.env.USER_SETTING) process.exit(1);')).resolves.toBeUndefined();
  },
);

for (const [name, requests] of Object.entries({ PUT: /^PUT/, form: /^POST/, multipart: /partNumber=2/ }))
  it(
    `the release's transfer check rejects an executable that flips one bit of a ${name} upload`,
    { tags: name === 'form' ? [] : ['soak'] },
    async () => {
      await expect(check(corruptRequests(requests))).rejects.toThrow(
        `${name} transfer check: the 20000000 bytes received`,
      );
    },
  );

it("the release's transfer check rejects an executable whose CLI writes a wrong file", { tags: ['soak'] }, async () => {
  const code = `if (process.argv.includes('./received') && require('node:worker_threads').isMainThread)
    process.on('exit', () => require('node:fs').appendFileSync('received', 'x'));`;
  await expect(check(code)).rejects.toThrow('CLI transfer check: the 20000001 bytes received');
});

it("the release's transfer check rejects an executable whose server does not start, and shows its output", async () => {
  await expect(check('throw new Error("broken");')).rejects.toThrow(/server startup check[^]*broken/);
});
