import type { IncomingMessage, ServerResponse } from 'node:http';
import { expect, it } from 'vitest';
import type { NodeHealth } from '../../../src/server/admin/index.js';
import { handleHealth } from '../../../src/server/main/endpoints/health.js';

it.each([
  ['', 200],
  ['&node=a:9000', 200],
  ['&node=localhost:9000', 200],
  ['&node=b:9000', 412],
  ['&node=a:443', 412],
  ['&node=balancer:9000', 412],
])(
  'the health probe with maintenance=true succeeds only if it asks about the one node that can be stopped: "%s" gives %i',
  async (query, expected) => {
    const names = ['a:9000', 'b:9000', 'c:9000', 'd:9000'];
    const drives = names.map((node, slot) => ({ endpoint: node, node, isOnline: slot > 0 }));
    const facts = () =>
      Promise.resolve({
        nodes: names.map((name) => ({ name, isOnline: true })),
        sets: [{ pool: 0, set: 0, parity: 2, drives }],
      });
    const node = { self: 'a:9000', ownView: facts, gather: facts } as unknown as NodeHealth;
    const request = { method: 'GET', url: `/minio/health/cluster?maintenance=true${query}`, headers: {}, resume() {} };
    const status = await new Promise((writeHead) => {
      const response = { writeHead, setHeader() {}, end() {} } as unknown as ServerResponse;
      handleHealth(request as unknown as IncomingMessage, response, { node, hasDefaultClasses: () => true });
    });
    expect(status).toBe(expected);
  },
);
