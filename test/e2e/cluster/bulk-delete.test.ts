// @module-tag long
/** DeleteObjects on four nodes: its round trips, and its keys' locks. */
import {
  DeleteObjectsCommand,
  ListObjectVersionsCommand,
  PutBucketVersioningCommand,
  type ObjectIdentifier,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { LocalDrive } from '../../../src/engine/drive/index.js';
import { forEachParallel } from '../../../src/shared/base/index.js';
import { countRoundTrips, startInProcessCluster, type InProcessCluster } from '../../support/cluster/round-trips.js';
import { keys, makeBucket, put, removeAll } from '../../support/cluster/s3.js';
import { scaled } from '../../support/soak.js';
import { until } from '../../support/wait.js';

let cluster: InProcessCluster;
const node = (index = 0) => cluster.nodes[index]!;
const names = (count: number): string[] => Array.from({ length: count }, (_, index) => `key-${index}`);

beforeAll(async () => {
  cluster = await startInProcessCluster();
});
afterAll(() => cluster[Symbol.asyncDispose]());

async function fill(Bucket: string, all: readonly string[], isVersioned = false): Promise<void> {
  await makeBucket(node(), Bucket);
  if (isVersioned)
    await node().client.send(
      new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }),
    );
  await forEachParallel(all, 32, async (key) => void (await put(node(), key, 'x', Bucket)));
}

async function roundTripsOf(Bucket: string, Objects: ObjectIdentifier[]): Promise<number> {
  // This refreshes the node's cache of the bucket.
  await removeAll(node(), ['absent'], Bucket);
  return countRoundTrips(async () => {
    const { Deleted } = await node().client.send(new DeleteObjectsCommand({ Bucket, Delete: { Objects } }));
    expect(Deleted).toHaveLength(Objects.length);
  });
}

/** A process deletes up to 128 keys at once. */
const objects = names(120).map((Key) => ({ Key }));

it('DeleteObjects deletes 120 objects in at most six round trips', async () => {
  await fill('plain', names(120));
  expect(await roundTripsOf('plain', objects)).toBeLessThanOrEqual(6);
  expect(await keys(node(1), 'plain')).toEqual([]);
});

it(
  'DeleteObjects writes 120 delete markers, and deletes 120 versions, in at most six round trips each',
  { tags: ['soak'] },
  async () => {
    const Bucket = 'versioned';
    const list = () => node(1).client.send(new ListObjectVersionsCommand({ Bucket }));
    await fill(Bucket, names(120), true);
    expect(await roundTripsOf(Bucket, objects)).toBeLessThanOrEqual(6);
    const versions = (await list()).Versions!.map(({ Key, VersionId }) => ({ Key, VersionId }));
    expect(await roundTripsOf(Bucket, versions)).toBeLessThanOrEqual(6);
    const { Versions = [], DeleteMarkers = [] } = await list();
    expect([Versions.length, DeleteMarkers.length]).toEqual([0, 120]);
  },
);

it(
  'DeleteObjects completes overlapping large requests with repeated keys, while a writer holds one key',
  { tags: ['soak'] },
  async () => {
    await fill('overlap', names(40));
    let resume: (() => void) | undefined;
    const resumed = new Promise<void>((resolve) => (resume = resolve));
    // eslint-disable-next-line @typescript-eslint/unbound-method -- it is called on its drive
    const { stage } = LocalDrive.prototype;
    let isHeld = false;
    const spy = vi.spyOn(LocalDrive.prototype, 'stage').mockImplementation(async function (this: LocalDrive, ...args) {
      if (args[2] === 'key-0' && args[3].kind === 'put') {
        isHeld = true;
        await resumed;
      }
      return stage.apply(this, args);
    });
    onTestFinished(() => spy.mockRestore());
    const writing = put(node(2), 'key-0', 'y', 'overlap');
    await until(() => isHeld, 'the writer has the lock');

    const entries = [...new Array<string>(100).fill('key-0'), ...names(scaled(200, 900))];
    const requests = [entries, entries.toReversed()];
    const responses = Promise.all(requests.map((request, index) => removeAll(node(index), request, 'overlap')));
    await until(async () => (await keys(node(3), 'overlap')).join() === 'key-0', 'the other keys are deleted');
    resume?.();
    await writing;
    expect((await responses).map(({ Deleted }) => Deleted?.map(({ Key }) => Key))).toEqual(requests);
    expect(await keys(node(3), 'overlap')).toEqual([]);
  },
);
