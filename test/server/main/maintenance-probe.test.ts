import type { IncomingMessage, ServerResponse } from 'node:http';
import { expect, it } from 'vitest';
import type { NodeHealth } from '../../../src/server/admin/index.js';
import { handleHealth } from '../../../src/server/main/endpoints/health.js';

function probe(node: NodeHealth, path: string): Promise<number> {
  const request = { method: 'GET', url: `/minio/health/${path}`, headers: {}, resume() {} };
  return new Promise((writeHead) => {
    const response = { writeHead, setHeader() {}, end() {} } as unknown as ServerResponse;
    handleHealth(request as unknown as IncomingMessage, response, { node, hasDefaultClasses: () => true });
  });
}

it.each([
  ['', 200],
  ['&node=a:9000', 200],
  ['&node=localhost:9000', 200],
  ['&node=b:9000', 412],
  ['&node=a:443', 412],
  ['&node=balancer:9000', 412],
])('the only node that can be stopped answers maintenance=true%s with %i', async (query, expected) => {
  const names = ['a:9000', 'b:9000', 'c:9000', 'd:9000'];
  const drives = names.map((node, slot) => ({ endpoint: node, node, isOnline: slot > 0 }));
  const facts = () =>
    Promise.resolve({
      nodes: names.map((name) => ({ name, isOnline: true })),
      sets: [{ pool: 0, set: 0, parity: 2, drives }],
    });
  const node = {
    self: 'a:9000',
    ownView: facts,
    gather: facts,
    disconnected: () => new Set(),
  } as unknown as NodeHealth;
  expect(await probe(node, `cluster?maintenance=true${query}`)).toBe(expected);
});

it.each([
  [1, 200],
  [2, 503],
])('with %i of the 4 nodes that grant locks offline, the cluster probe answers %i', async (count, expected) => {
  const names = ['a:9000', 'b:9000', 'c:9000', 'd:9000'];
  const offline = new Set(names.slice(0, count));
  const drives = names.map((node) => ({ endpoint: node, node, isOnline: !offline.has(node) }));
  const sets = [
    { pool: 0, set: 0, parity: 2, drives, isRetired: true },
    { pool: 1, set: 0, parity: 0, drives: [{ endpoint: 'e:9000', node: 'e:9000', isOnline: true }] },
  ];
  const ownView = () => Promise.resolve({ nodes: [], sets });
  const node = { self: 'e:9000', ownView, disconnected: () => offline } as unknown as NodeHealth;
  expect([await probe(node, 'cluster'), await probe(node, 'cluster/read')]).toEqual([expected, 200]);
});
