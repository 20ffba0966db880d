// @module-tag long
/** Console logins behind a load balancer, which sends each request to any node. */
import { expect, it } from 'vitest';

import { Visitor } from '../../support/clients/visitor.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { ACCESS_KEY, SECRET_KEY } from '../../support/servers/server-process.js';

it('a session ends on all nodes when its user is disabled, and an administrator sees the status with a node down', async () => {
  await using cluster = await TestCluster.start({ nodes: 2, drivesPerNode: 2 });
  const [first, second] = [cluster.node(1), cluster.node(2)];
  const [root, atFirst, atSecond] = [new Visitor(first.url), new Visitor(first.url), new Visitor(second.url)];
  await root.logIn(ACCESS_KEY, SECRET_KEY);
  await root.call('admin/add-user?accessKey=ada', { method: 'PUT', body: '{"secretKey":"ada-secret"}' });
  const body = JSON.stringify({ user: 'ada', policies: ['consoleAdmin'] });
  await root.call('admin/idp/builtin/policy/attach', { method: 'POST', body });

  expect((await atSecond.logIn('ada', 'ada-secret')).status).toBe(200);
  for (const status of ['disabled', 'enabled'])
    expect((await root.call(`admin/set-user-status?accessKey=ada&status=${status}`, { method: 'PUT' })).ok).toBe(true);
  atFirst.cookie = atSecond.cookie;
  for (const visitor of [atFirst, atSecond]) expect((await visitor.call('session')).status).toBe(401);

  await second.kill();
  const { statusOnly } = (await (await atFirst.logIn('ada', 'ada-secret')).json()) as { statusOnly: object };
  const secret = new URLSearchParams({ user: 'ada', secretKey: 'ada-secret', ...statusOnly }).toString();
  const headers = { 'x-mts-secret': secret };
  for (const path of ['admin/info', 'admin/mts/history'])
    expect((await atFirst.call(path, { headers })).status, path).toBe(200);
  await second.start();
  expect((await atSecond.call('admin/info', { headers })).status).toBe(200);
  expect((await atSecond.call('admin/info')).status).toBe(401);
});
