import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import type { VersionChange } from '../../../../../src/engine/drive/index.js';
import { planChange, type ChangePlan } from '../../../../../src/engine/drive/thread/transactions/version-change.js';
import { encodeVersion, parseXlMeta, type ObjectVersion } from '../../../../../src/shared/format/index.js';

const NOW = 1_795_373_102_221_643_314n;

function put(version: Partial<ObjectVersion>, inline?: Uint8Array): VersionChange {
  const whole: ObjectVersion = {
    kind: 'object',
    versionId: randomUUID(),
    modTimeNs: NOW,
    size: 1,
    dataDir: randomUUID(),
    erasure: { dataShards: 2, parityShards: 2, blockSizeBytes: 1_048_576, distribution: [1, 2, 3, 4] },
    parts: [{ number: 1, size: 1, actualSize: 1 }],
    metaUser: new Map(),
    metaSys: new Map(inline && [['x-minio-internal-inline-data', Buffer.from('true')]]),
    ...version,
  };
  return { kind: 'put', entry: encodeVersion(whole, { shardIndex: 1 }), ...(inline && { inline }) };
}

/** Applies several changes to one object, and returns the result of the last. */
function lastOf(...changes: VersionChange[]): ChangePlan | undefined {
  let plan: ChangePlan | undefined;
  for (const change of changes) plan = planChange(plan?.bytes, change).plan;
  return plan;
}

const idsIn = (plan: ChangePlan | undefined): string[] =>
  parseXlMeta(plan!.bytes).versions.map(({ header }) => header.versionId);

describe('a change of one version', () => {
  const [id, other, dataDir] = [randomUUID(), randomUUID(), randomUUID()];

  it('removes part files that are no longer referenced', () => {
    const rest = put({ versionId: other });
    const plan = lastOf(put({ versionId: id, dataDir }), rest, { kind: 'remove', versionId: id });
    expect(plan).toMatchObject({ replaced: [dataDir], removesObject: false });
    expect(idsIn(plan)).toEqual([other]);
    expect(lastOf(put({ versionId: id, dataDir }), rest, put({ versionId: id }))?.replaced).toEqual([dataDir]);
  });

  it('keeps part files that another version or its own new metadata references', () => {
    const copy = put({ versionId: other, dataDir });
    expect(lastOf(put({ versionId: id, dataDir }), copy, { kind: 'remove', versionId: id })?.replaced).toEqual([]);
    const retagged = put({ versionId: id, dataDir, metaUser: new Map([['x-amz-tagging', 'a=b']]) });
    expect(lastOf(put({ versionId: id, dataDir }), retagged)?.replaced).toEqual([]);
  });

  it('removes the object with its last version, and finds nothing for a missing version', () => {
    const only = put({ versionId: id }, Buffer.from('x'));
    expect(lastOf(only, { kind: 'remove', versionId: id })).toMatchObject({ removesObject: true, replaced: [] });
    expect(lastOf(only, { kind: 'remove', versionId: other })).toBeUndefined();
  });

  it('leaves a free version (the record that tiered data must be deleted), unless the data is still referenced', () => {
    const metaSys = new Map(
      Object.entries({ status: 'complete', tier: 'COLD' }).map(([name, value]) => [
        `x-minio-internal-transition-${name}`,
        Buffer.from(value),
      ]),
    );
    metaSys.set('x-minio-internal-transitioned-object', Buffer.from('there'));
    const tiered = put({ versionId: id, metaSys });
    const freeVersionId = randomUUID();
    const removed = [tiered, put({ versionId: other }), { kind: 'remove', versionId: id, freeVersionId }] as const;
    expect(idsIn(lastOf(...removed)).sort()).toEqual([other, freeVersionId].sort());
    expect(idsIn(lastOf(...removed, tiered)).sort()).toEqual([id, other].sort());
  });
});
