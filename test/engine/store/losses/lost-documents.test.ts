/** How the store reports lost system documents to the server while drives fail, and after an upgrade. */
import { expect, it } from 'vitest';

import { unshared } from '../../../../src/engine/cluster/index.js';
import { documentsOf } from '../../../../src/engine/store/documents.js';
import { LossRecords } from '../../../../src/engine/store/losses/records.js';
import { DOUBT } from '../../../../src/engine/store/repair/diagnosis.js';
import { content } from '../../../support/drives/test-set.js';
import { lossScene, type LossScene } from './scene.js';

const PREFIX = 'config/iam/policydb/users/';
const PATH = `${PREFIX}alice.json`;

async function write({ testSet, store }: LossScene): Promise<void> {
  await documentsOf(testSet.context).write(PATH, content(100), unshared('only the test writes it'));
  await store.idle();
}

/** Removes the document from every drive except the first, and returns the ID of the loss record that a heal writes. */
async function destroy(scene: LossScene, state: 'open' | 'deleted'): Promise<string> {
  scene.destroy(PATH, '.minio.sys');
  await scene.store.reported.healNow(scene.testSet.context.deployment.pools[0]!.sets[0]!, '.minio.sys', PATH);
  return scene.records(state)[0]!;
}

it.each(['is offline', 'hangs'])(
  'a lost system document is not treated as deleted while the only drive with its remaining files %s',
  async (fault) => {
    await using scene = await lossScene();
    await write(scene);
    const id = await destroy(scene, 'open');
    const [documents, drive] = [scene.losses.documents!, scene.testSet.faulty[0]!];
    expect(await documents.lossOf(PATH)).toBe('ambiguous');
    if (fault === 'hangs') drive.misbehave('readXlMeta', { hang: true });
    else drive.misbehave('every', { fail: 'drive-not-found' }).pretend('offline');
    expect(await documents.lossOf(PATH)).toBe('ambiguous');
    if (fault === 'hangs') return;
    await scene.losses.acknowledge([id]);
    expect(await documents.lossOf(PATH)).toBeUndefined();
  },
);

it('the store does not report a document that MinIO deleted as lost merely because release 0.5 listed it as lost', async () => {
  await using scene = await lossScene();
  const { context } = scene.testSet;
  await write(scene);
  scene.attributeToMinio(PATH, '.minio.sys');
  const id = await destroy(scene, 'deleted');
  const records = new LossRecords(context, documentsOf(context));
  const record = (await records.read('deleted', id))!;
  await records.write('open', { ...record, isProbablyDeleted: undefined, reason: `it is on only 1 drive${DOUBT}` });
  expect(await scene.losses.documents!.lossOf(PATH)).toBe('doubtful');
});

it('refreshing the listing of system documents does not wait for a hung drive', async () => {
  await using scene = await lossScene();
  await write(scene);
  scene.testSet.faulty[0]!.misbehave('walk', { hang: true });
  expect([...(await scene.losses.documents!.list(PREFIX, { isRefresh: true })).keys()]).toEqual([PATH]);
});
