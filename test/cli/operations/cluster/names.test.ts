import { expect, it } from 'vitest';
import { findDrive, findNode } from '../../../../src/cli/operations/cluster/names.js';
import { clusterState } from '../../../../src/shared/health/status/cluster-state.js';
import { NOW_MS } from '../../../support/doubles/admin-responses.js';
import { serverInfoOf } from '../../../support/doubles/deployments.js';

/** Only the first of the two nodes has a /mnt/disk3. */
const state = clusterState({
  info: serverInfoOf({ pools: [{ nodes: 2, sets: 1, setSize: 5 }], parity: 2 }),
  nowMs: NOW_MS,
});
const refusal = (message: string, hint: RegExp): unknown =>
  expect.objectContaining({ message, hint: expect.stringMatching(hint) as unknown });

it.each([
  'http://store-01.example.net:9000/mnt/disk3',
  'store-01.example.net:9000/mnt/disk3',
  'store-01.example.net:/mnt/disk3',
  'store-01:/mnt/disk3',
  'store-01/mnt/disk3/',
  '/mnt/disk3',
])('a drive is found by the name %s', (name) => {
  expect(findDrive(state, name).endpoint).toBe('http://store-01.example.net:9000/mnt/disk3');
});

it('a path that several drives have is refused, and the hint lists those drives', () => {
  expect(() => findDrive(state, '/mnt/disk1')).toThrow(
    refusal('`/mnt/disk1` matches 2 drives.', /^Specify one of: store-01\S+disk1, store-02\S+disk1\.$/),
  );
});

it.each(['store-02:/mnt/disk3', 'disk3', '/mnt/disk', 'store-01', 'store-01.example.net:9001/mnt/disk3'])(
  'the unknown drive name %s is refused, and the hint lists all drives',
  (name) => {
    expect(() => findDrive(state, name)).toThrow(
      refusal(`There is no drive \`${name}\`.`, /^Specify one of:( \S+){5}$/),
    );
  },
);

it('a node is found by its address, its URL or its host, but not by a part of the host', () => {
  for (const name of [
    'store-02.example.net:9000',
    'https://store-02.example.net:9000/',
    'store-02.example.net',
    'store-02',
  ])
    expect(findNode(state, name).endpoint).toBe('store-02.example.net:9000');
  expect(() => findNode(state, 'store')).toThrow(refusal('There is no node `store`.', /store-01.*store-02/));
});

it('a host with several nodes is refused', () => {
  const nodes = state.nodes.map((node, index) => ({ ...node, endpoint: `10.0.0.1:900${index}` }));
  expect(() => findNode({ ...state, nodes }, '10.0.0.1')).toThrow(refusal('`10.0.0.1` matches 2 nodes.', /9000.*9001/));
});
