// @module-tag long
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { SystemClock, silentLog, systemRandom } from '../../../src/shared/base/index.js';
import { LocalLocker } from '../../../src/engine/cluster/index.js';
import { createStore } from '../../../src/engine/store/index.js';
import { Latency } from '../../../src/engine/store/read/latency.js';
import { raceShards } from '../../../src/engine/store/read/shard-race.js';
import { FaultyDrive } from '../../support/doubles/faulty-drive.js';
import { IS_SOAK } from '../../support/soak.js';
import { FreshDeployment, storeOver } from '../../support/drives/deployment.js';
import { body, content, finalizeWithMd5 } from '../../support/drives/test-set.js';
import { WAIT_MS } from '../../support/wait.js';

const PUT = { metaUser: new Map<string, string>(), finalize: finalizeWithMd5 } as const;

// The drive's calls never return, so an operation that ends has not waited for it.
describe('with a drive that hangs', () => {
  function hung(driveCount: number) {
    const drives: FaultyDrive[] = [];
    const fresh = new FreshDeployment(driveCount, (drive) => drives[drives.push(new FaultyDrive(drive)) - 1]!);
    const finish = async (): Promise<void> => {
      for (const drive of drives) drive.behave();
      await fresh[Symbol.asyncDispose]();
    };
    return { drives, fresh, store: storeOver(fresh), [Symbol.asyncDispose]: finish };
  }

  it('buckets are still listed, created and removed, and its missed changes are recorded', async () => {
    await using testSet = hung(6);
    const { drives, store } = testSet;
    await store.makeBucket('before', {});
    drives[4]!.misbehave('every', { hang: true });
    await store.makeBucket('bucket', {});
    expect((await store.listBuckets()).map(({ name }) => name)).toEqual(['before', 'bucket']);
    await expect(store.bucketSettings('missing')).rejects.toMatchObject({ code: 'bucket-not-found' });
    await store.deleteBucket('before', { force: false });
    expect((await store.listBuckets()).map(({ name }) => name)).toEqual(['bucket']);
    // On a busy machine, other drives may have been late and be in the heal journal too.
    expect((await drives[0]!.inner.listMissed(10)).map(({ slot }) => slot)).toContain(4);
  });

  it('a pool is still chosen for a new object', async () => {
    await using one = hung(4);
    await using two = hung(4);
    const pools = [one.fresh.deployment.pools[0]!, { ...two.fresh.deployment.pools[0]!, index: 1 }];
    const store = createStore({
      deployment: { id: one.fresh.deployment.id, pools },
      locker: new LocalLocker(),
      clock: new SystemClock(),
      random: systemRandom,
      log: silentLog,
    });
    await store.makeBucket('bucket', {});
    one.drives[2]!.misbehave('every', { hang: true });
    await store.put('bucket', 'key', body(content(1000)), PUT);
    expect((await store.stat('bucket', 'key', {})).size).toBe(1000);
  });

  it('only the first read of an object waits for it', async () => {
    await using testSet = hung(4);
    const { drives, store } = testSet;
    await store.makeBucket('bucket', {});
    await store.put('bucket', 'key', body(content(1_500_000)), PUT);
    const read = async (): Promise<void> => {
      const opened = await store.open('bucket', 'key', {});
      for await (const chunk of opened.read()) void chunk;
    };
    for (const drive of drives) {
      await read();
      drive.misbehave('every', { hang: true });
      await read();
      // Retry, because on a busy machine another drive is sometimes late, and the read then tries the hung drive again.
      await vi.waitFor(async () => {
        const asked = new Map(drive.counts);
        for (let i = 0; i < 3; i++) await read();
        expect(drive.counts).toEqual(asked);
      }, WAIT_MS);
      drive.behave();
    }
  });

  it('its late responses do not make the next reader wait', async () => {
    const latency = new Latency();
    const before = latency.lateMs;
    await using testSet = hung(4);
    const entrants = testSet.drives.map((drive) => ({ drive, isSlow: false, failure: undefined }));
    const [hanging] = entrants;
    const answers: (() => void)[] = [];
    const attempt = async ({ drive }: (typeof entrants)[number]): Promise<void> => {
      if (drive === hanging!.drive) await new Promise<void>((resolve) => answers.push(resolve));
    };
    const now = vi.spyOn(performance, 'now').mockReturnValue(0);
    onTestFinished(() => now.mockRestore());
    const races = Array.from({ length: 64 }, () => raceShards(2, entrants, attempt, latency));
    await Promise.all(races);
    now.mockReturnValue(2 * before);
    for (const answer of answers) answer();
    await Promise.all(Array.from({ length: 64 }, () => raceShards(2, entrants, attempt, latency)));
    expect(latency.lateMs).toBe(before);
  });

  it.each(IS_SOAK ? [0, 1, 2, 3] : [1])('every request still gets a response: drive %i of four', async (slot) => {
    await using testSet = hung(4);
    const { drives, store } = testSet;
    const page = { prefix: '', delimiter: '', after: '', limit: 1000 };
    const part = content(5 * 1024 * 1024);
    await store.makeBucket('bucket', {});
    await store.makeBucket('empty', {});
    for (const key of ['folder/one', 'folder/two', 'three', 'four'])
      await store.put('bucket', key, body(content(200_000)), PUT);
    const begin = (key: string) => store.createUpload('bucket', key, PUT);
    const [whole, open, dropped] = [await begin('whole'), await begin('open'), await begin('dropped')];
    const send = ({ key, uploadId }: typeof whole, number: number) =>
      store.putPart('bucket', key, uploadId, number, body(part), { finalize: finalizeWithMd5 });
    const sent = [await send(whole, 1), await send(open, 1)] as const;

    drives[slot]!.misbehave('every', { hang: true });
    const questions: Readonly<Record<string, () => Promise<unknown>>> = {
      list: async () =>
        expect((await store.list('bucket', page)).objects.map(({ key }) => key)).toEqual(
          expect.arrayContaining(['folder/one', 'folder/two', 'four']),
        ),
      'list folders': async () =>
        expect((await store.list('bucket', { ...page, delimiter: '/' })).prefixes).toEqual(['folder/']),
      'list versions': async () =>
        expect((await store.listVersions('bucket', page)).versions.length).toBeGreaterThan(2),
      'list uploads': async () =>
        expect((await store.listUploads('bucket', page)).uploads.map(({ key }) => key)).toContain('open'),
      'list parts': async () =>
        expect((await store.listParts('bucket', 'open', open.uploadId)).parts.map(({ etag }) => etag)).toContain(
          sent[1].etag,
        ),
      'complete an upload': () =>
        store.completeUpload('bucket', 'whole', whole.uploadId, [sent[0]], { finalize: () => ({ etag: 'whole' }) }),
      'abort an upload': () => store.abortUpload('bucket', 'dropped', dropped.uploadId),
      'send a part': () => send(open, 2),
      'remove an object': () => store.delete('bucket', 'three', {}),
      'remove a bucket': () => store.deleteBucket('empty', { force: false }),
    };
    await Promise.all(
      Object.entries(questions).map(([name, ask]) => expect(ask().then(() => name)).resolves.toBe(name)),
    );
  });
});
