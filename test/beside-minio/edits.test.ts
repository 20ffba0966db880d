/** Contract: an edit changes only what it names, although MinIO resets some of the fields that a request omits. */
import { it, onTestFinished } from 'vitest';

import { EDIT_GROUPS } from '../support/contracts/edit-rows.js';
import { expectNarrowEdits, type EditedServer } from '../support/contracts/edits.js';
import { ROOT } from '../support/servers/access-fixture.js';
import { TestSite } from '../support/sites/site.js';
import { MINIO } from './servers.js';

async function start(env: Readonly<Record<string, string>>): Promise<EditedServer> {
  const site = await TestSite.start('minio', { program: MINIO, env, root: ROOT });
  onTestFinished(() => site[Symbol.asyncDispose]());
  return { url: site.server.url, loadSettings: () => site.restartAs(MINIO) };
}

for (const [index, [name, group]] of Object.entries(EDIT_GROUPS).entries())
  it(
    `on MinIO, a command that edits one field leaves the other fields unchanged: ${name}`,
    { tags: index === 0 ? [] : ['exhaustive'], timeout: 300_000 },
    () => expectNarrowEdits(group, 'minio', start),
  );
