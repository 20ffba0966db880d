// @module-tag long
/** The syncs of multipart uploads on a simulated XFS: their number, and what a power failure between them leaves. */
import { mkdirSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { LocalDrive } from '../../src/engine/drive/index.js';
import { completeUpload } from '../../src/engine/store/multipart/complete.js';
import { createUpload } from '../../src/engine/store/multipart/create.js';
import { putPart } from '../../src/engine/store/multipart/put-part.js';
import { poolOf } from '../support/drives/deployment.js';
import { body, BUCKET, content, contextOver } from '../support/drives/test-set.js';
import { Disk } from '../support/simulation/disk.js';
import { FileSystems, MOUNTS } from '../support/simulation/file-systems.js';
import { installGlobals } from '../support/simulation/globals.js';
import { startThread } from '../support/simulation/thread.js';
import { EPOCH_MS, SimulatedProcess, World } from '../support/simulation/world.js';
import { scaled } from '../support/soak.js';

interface Machine {
  readonly disks: readonly Disk[];
  readonly drives: readonly LocalDrive[];
  readonly kill: () => never;
}

/** Runs `work` until it ends or is killed. Then cuts the power, and returns the files of the first disk. */
async function untilPowerFails(
  seed: number,
  diskCount: number,
  work: (machine: Machine) => Promise<void>,
): Promise<Map<string, Buffer>> {
  const world = new World(seed);
  const files = new FileSystems(world);
  const disks = Array.from(
    { length: diskCount },
    (_, i) => new Disk(`${MOUNTS}n1/d${i}`, () => EPOCH_MS + world.nowMs),
  );
  for (const disk of disks) files.mount(disk);
  const server = new SimulatedProcess('server');
  const kill = (): never => {
    world.kill(server);
    throw new Error('the process is dead');
  };
  const failures: unknown[] = [];
  const start = (): void => {
    const drives = disks.map(
      (disk) => new LocalDrive(disk.path, { startThread: (data) => startThread(world, () => disk, data) }),
    );
    void work({ disks, drives, kill })
      .catch((error: unknown) => failures.push(error))
      .then(() => world.kill(server));
  };
  world.schedule(0, 'start', start, server);
  const leave = installGlobals(world, files);
  const hasEnded = await world.run(() => server.isDead, Infinity).finally(leave);
  expect({ hasEnded, failures }).toEqual({ hasEnded: true, failures: [] });
  disks[0]!.cutPower(world.chance);
  return new Map([...disks[0]!.files()].map(([path, { bytes }]) => [path, Buffer.from(bytes)]));
}

it('a multipart upload of two parts syncs each drive eight times', async () => {
  await untilPowerFails(1, 4, async ({ disks, drives }) => {
    for (const drive of drives) for (const volume of ['.minio.sys', BUCKET]) await drive.makeVolume(volume);
    const id = '7b0f6a52-3c1d-4e8f-9a27-5d4c3b2a1f00';
    const context = contextOver({ id, pools: [poolOf([drives], id)] });
    const syncs = disks.map((disk) => vi.spyOn(disk, 'beginSync'));
    const { uploadId } = await createUpload(context, BUCKET, 'key', { versioning: 'unversioned', metaUser: new Map() });
    const options = { versioning: () => Promise.resolve('unversioned' as const), finalize: () => ({ etag: 'e' }) };
    const parts = [1, 2].map((number) => ({ number, etag: 'e' }));
    for (const { number } of parts)
      await putPart(context, BUCKET, 'key', uploadId, number, { ...body(content(5 << 20)), digests: [] }, options);
    await completeUpload(context, BUCKET, 'key', uploadId, parts, options);
    await context.driveQueues.idle(drives);
    expect(syncs.map(({ mock }) => mock.calls.length)).toEqual([8, 8, 8, 8]);
  });
});

it.each([
  { name: 'a first upload of a part', metaBytes: 90, isReplacement: false },
  { name: 'a part with a large index', metaBytes: 3000, isReplacement: false },
  { name: 'the replacement of a part', metaBytes: 90, isReplacement: true },
])(
  'after a power failure at any file call, a drive keeps an acknowledged part and never exposes half of one: $name',
  async ({ metaBytes, isReplacement }) => {
    const uploads = [1, 2].map((seed) => ({ data: content(2000, seed), meta: content(metaBytes, 10 + seed) }));
    for (let seed = 1; seed <= scaled(12, 200); seed++) {
      for (let calls = 0, isAcknowledged = false; !isAcknowledged; calls++) {
        const files = await untilPowerFails(100 * seed + calls, 1, async ({ disks: [disk], drives: [drive], kill }) => {
          mkdirSync(`${disk!.path}/.minio.sys/upload`, { recursive: true });
          for (const index of isReplacement ? [0, 1] : [1]) {
            const writer = drive!.createPart(`t${index}`, 'data', 1);
            await writer.write([uploads[index]!.data]);
            await writer.close();
            if (index === 1) disk!.fuse = { left: calls, burn: kill };
            await drive!.commitPart(`t${index}`, 'upload', 'data', 1, uploads[index]!.meta);
          }
          isAcknowledged = true;
        });
        const [data, meta] = ['part.1', 'part.1.meta'].map((name) => files.get(`/.minio.sys/upload/data/${name}`));
        const where = `seed ${seed}, after ${calls} calls`;
        if (isAcknowledged) expect({ data, meta }, where).toEqual(uploads[1]);
        // Empty metadata means that the part is missing, which is acceptable only if no acknowledged part was replaced.
        else if (meta !== undefined && (meta.length > 0 || isReplacement))
          expect(uploads, where).toContainEqual({ data, meta });
      }
    }
  },
);
