import { expect, it } from 'vitest';

import { layoutDifference, layoutInfo, type ClusterLayout } from '../../../../src/engine/cluster/index.js';

/** The layout that a node derives from its arguments. */
function layoutOf(node: string, drives: readonly string[], setSize = drives.length): ClusterLayout {
  const nodes = ['a:9000', 'b:9000'].map((name) => ({
    name,
    host: name.slice(0, 1),
    port: 9000,
    isThisNode: name === node,
  }));
  const endpoints = drives.map((path) => ({ name: `http://a:9000${path}`, path, node: nodes[0] }));
  return { pools: [{ commandLine: drives.join(' '), drives: endpoints, setSize }], nodes, scheme: 'http' };
}

it("the comparison of two nodes' layouts reports no difference for identical arguments", () => {
  const theirs = layoutInfo(layoutOf('b:9000', ['/1', '/2']));
  expect(layoutDifference(layoutOf('a:9000', ['/1', '/2']), 'b:9000', theirs)).toBeUndefined();
});

it.each([
  ['fewer drives', ['/1'], 1, 'node b:9000 was started with 1 drive, node a:9000 with 2 drives'],
  ['another drive', ['/1', '/3'], 2, 'node b:9000 has a:9000/3 as drive 2, node a:9000 has a:9000/2'],
  ['other sets', ['/1', '/2'], 1, 'node b:9000 uses erasure sets of 1 drives, node a:9000 uses 2'],
])(
  'a difference between the layouts of two nodes names both nodes, because both log the message: %s',
  (_, drives, setSize, sentence) => {
    const theirs = layoutInfo(layoutOf('b:9000', drives, setSize));
    expect(layoutDifference(layoutOf('a:9000', ['/1', '/2']), 'b:9000', theirs)).toContain(sentence);
  },
);
