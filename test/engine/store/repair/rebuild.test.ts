/** The rebuild of shards: which source blocks it uses, and that it frees its working memory. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { encodeInline } from '../../../../src/engine/store/encode/inline-shards.js';
import { healObject } from '../../../../src/engine/store/repair/heal-object.js';
import { rebuildInline } from '../../../../src/engine/store/repair/rebuild-inline.js';
import type { CheckedShard } from '../../../../src/engine/store/repair/shard-check.js';
import { transferMemory } from '../../../../src/shared/erasure/index.js';
import type { ObjectVersion } from '../../../../src/shared/format/index.js';
import { erasureOf } from '../../../support/doubles/scripted-drive.js';
import { BUCKET, content, TestSet } from '../../../support/drives/test-set.js';
import { until } from '../../../support/wait.js';

it('a heal rebuilds each block of an inline shard from those source blocks that match their bitrot hashes', () => {
  const version = { size: 2501, erasure: { ...erasureOf(2, 2), blockSizeBytes: 1000 } } as ObjectVersion;
  const streams = encodeInline(content(version.size), version.erasure);
  const source = (index: number, flipped?: number): CheckedShard => {
    const inline = streams[index]!.map((byte, at) => (at === flipped ? byte ^ 1 : byte));
    return { index, inline, state: flipped === undefined ? 'ok' : 'corrupt' } as CheckedShard;
  };
  const wanted = [0, 1, 3];
  expect(rebuildInline(version, [source(0, 100), source(1, 700), source(2)], wanted)).toEqual(
    new Map(wanted.map((index) => [index, streams[index]])),
  );
  expect(rebuildInline(version, [source(0, 700), source(1, 700), source(2)], wanted)).toBeUndefined();
});

it.each<[string, string, (testSet: TestSet) => unknown]>([
  ['succeeds', 'healed', () => undefined],
  ['cannot write', 'failed', ({ faulty }) => faulty[0]!.misbehave('writePart', { fail: 'drive-faulty' }, 2)],
  [
    'starts again after failed reads',
    'healed',
    ({ faulty }) => faulty.map((drive) => drive.misbehave('readData', { fail: 'drive-faulty' }, 2)),
  ],
])('a heal returns its working memory after a rebuild of part files that %s', async (_, outcome, begin) => {
  await using testSet = await TestSet.begin(4);
  await testSet.put('key', content(5_000_000));
  await testSet.idle();
  rmSync(join(testSet.paths[0]!, BUCKET, 'key'), { recursive: true });
  begin(testSet);
  const { context } = testSet;
  const subject = { context, set: context.deployment.pools[0]!.sets[0]!, volume: BUCKET, path: 'key' };
  expect(await healObject(subject, { isDryRun: false, scan: 'normal' })).toMatchObject([{ outcome }]);
  await until(() => transferMemory.usage().workingBytes === 0);
});
