/** @module-tag system */
import { expect, it, onTestFinished } from 'vitest';

import { listen, parseListenAddress } from '../../../src/shared/net/index.js';
import { Balancer } from '../../support/cluster/balancer.js';

it('nginx keeps using nodes that return 503 for one object, and repeats a read that one node refuses', async () => {
  const nodes = await Promise.all(
    [1, 2, 3].map((number) =>
      listen({
        address: parseListenAddress('127.0.0.1:0'),
        handler: ({ url }, response) => {
          response.statusCode = url === '/unavailable' || (url === '/starting' && number === 1) ? 503 : 200;
          response.end('from a node');
        },
      }),
    ),
  );
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.close(0)))));
  await using balancer = await Balancer.start({ nodes: nodes.map(({ port }) => `127.0.0.1:${port}`) });
  for (const [method, path, status] of [
    ['GET', '/unavailable', 503],
    ['DELETE', '/unavailable', 503],
    ['GET', '/healthy', 200],
    ['GET', '/starting', 200],
  ] as const) {
    for (let request = 0; request < 6; request++) {
      const response = await fetch(balancer.url + path, { method });
      expect([method, path, response.status, await response.text()]).toEqual([method, path, status, 'from a node']);
    }
  }
});
