// @module-tag long
import { expect, it } from 'vitest';

import { AccessServer, ROOT } from '../support/servers/access-fixture.js';
import { runMts } from '../support/clients/mts.js';

it('ls lists a home folder that is named without a trailing slash', async () => {
  const server = await AccessServer.start();
  const ada = await server.addUser('ada', {
    Effect: 'Allow',
    Action: 's3:ListBucket',
    Resource: 'arn:aws:s3:::home',
    Condition: { StringLike: { 's3:prefix': 'ada/*' } },
  });
  await server.status(ROOT, 'PUT', '/home');
  await server.status(ROOT, 'PUT', '/home/ada/notes', { body: 'text' });
  const environment = { MC_HOST_loc: server.url.replace('//', `//${ada.accessKey}:${ada.secretKey}@`) };
  expect((await runMts(['ls', 'loc/home/ada'], environment)).stdout).toContain('notes');
  expect((await runMts(['du', 'loc/home/ada'], environment)).stdout).toContain('1 object');
  for (const denied of ['loc/home/eve', 'loc/home/ada/notes'])
    expect((await runMts(['ls', denied], environment)).stderr).toContain('Access Denied');
});
