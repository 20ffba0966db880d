// @module-tag long
/** Every pattern of offline drives up to the parity, and one drive beyond it, in sets of every usual size. */
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { SystemClock, isStorageError, silentLog, systemRandom } from '../../../src/shared/base/index.js';
import { NEW_VERSIONING_DOCUMENTS } from '../../../src/shared/bucket/index.js';
import { LocalLocker, defaultParity } from '../../../src/engine/cluster/index.js';
import { NULL_VERSION_ID } from '../../../src/shared/format/index.js';
import { createStore, type Store } from '../../../src/engine/store/index.js';
import { FaultyDrive } from '../../support/doubles/faulty-drive.js';
import { driveAt } from '../../support/doubles/kept-threads.js';
import { poolOf } from '../../support/drives/deployment.js';
import { body, content, finalizeWithMd5 } from '../../support/drives/test-set.js';

const BUCKET = 'bucket';
/** Smallest size of a part that is not the last. */
const PART = 5 * 1024 * 1024;

interface Stored {
  readonly key: string;
  readonly versionId?: string;
  readonly sha256: string;
}

interface SetUnderTest {
  readonly drives: readonly FaultyDrive[];
  readonly store: Store;
  /** Small objects, which are cheap to read. */
  readonly small: readonly Stored[];
  /** Objects of several stripes and parts. */
  readonly large: readonly Stored[];
}

const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

/** All choices of `count` of `size` slots. */
function* choices(size: number, count: number, from = 0): Generator<number[]> {
  if (count === 0) yield [];
  for (let slot = from; count > 0 && slot <= size - count; slot++) {
    for (const rest of choices(size, count - 1, slot + 1)) yield [slot, ...rest];
  }
}

async function fill(store: Store): Promise<Pick<SetUnderTest, 'small' | 'large'>> {
  const put = async (key: string, bytes: Buffer): Promise<Stored> => {
    const { versionId } = await store.put(BUCKET, key, body(bytes), { metaUser: new Map(), finalize: finalizeWithMd5 });
    return { key, sha256: sha256(bytes), ...(versionId !== NULL_VERSION_ID && { versionId }) };
  };
  const small = [await put('inline', content(900, 1)), await put('block', content(300_000, 2))];
  const blocks = await put('blocks', content(2_600_000, 6));
  const { uploadId } = await store.createUpload(BUCKET, 'parts', { metaUser: new Map() });
  const bodies = [content(PART, 7), content(70_000, 8)];
  const parts: { readonly number: number; readonly etag: string }[] = [];
  for (const [index, bytes] of bodies.entries()) {
    const { etag } = await store.putPart(BUCKET, 'parts', uploadId, index + 1, body(bytes), {
      finalize: finalizeWithMd5,
    });
    parts.push({ number: index + 1, etag });
  }
  await store.completeUpload(BUCKET, 'parts', uploadId, parts, {
    finalize: () => ({ etag: 'd41d8cd98f00b204e9800998ecf8427e-2' }),
  });
  await store.updateBucket(BUCKET, new Map([['VersioningConfigXML', Buffer.from(NEW_VERSIONING_DOCUMENTS.enabled)]]));
  small.push(await put('versions', content(1200, 3)), await put('versions', content(280_000, 4)));
  await store.delete(BUCKET, 'versions', {});
  small.push(await put('versions', content(1300, 5)));
  await store.idle();
  return { small, large: [blocks, { key: 'parts', sha256: sha256(Buffer.concat(bodies)) }] };
}

async function sha256Of(store: Store, { key, versionId }: Stored): Promise<string> {
  const opened = await store.open(BUCKET, key, versionId === undefined ? {} : { versionId });
  const hash = createHash('sha256');
  for await (const chunk of opened.read()) hash.update(chunk);
  return hash.digest('hex');
}

/** Reads the objects, and returns a description of each wrong result. */
async function violations(store: Store, stored: readonly Stored[], withLists: boolean): Promise<string[]> {
  const found = await Promise.all(
    stored.map(async (one) => {
      const given = await sha256Of(store, one).catch((error: unknown) => String(error));
      return given === one.sha256 ? [] : [`${one.key} ${one.versionId ?? ''}: ${given}`];
    }),
  );
  const listed = withLists ? await listing(store) : WHOLE;
  return [...found.flat(), ...(listed === WHOLE ? [] : [listed])];
}

const WHOLE = 'block,blocks,inline,parts,versions and object,delete-marker,object,object';

async function listing(store: Store): Promise<string> {
  const { objects } = await store.list(BUCKET, { prefix: '', delimiter: '', after: '', limit: 1000 });
  const { versions } = await store.listVersions(BUCKET, { prefix: 'versions', delimiter: '', after: '', limit: 1000 });
  return `${objects.map(({ key }) => key).join()} and ${versions.map(({ kind }) => kind).join()}`;
}

/** Returns the operations that do not fail as temporarily unavailable. */
async function unclear(store: Store, stored: readonly Stored[], withLists: boolean): Promise<string[]> {
  const found = await Promise.all(
    stored.map((one) =>
      sha256Of(store, one).then(
        (given) => [`${one.key}: ${given}`],
        (error: unknown) => (isStorageError(error, 'read-quorum') ? [] : [`${one.key}: ${String(error)}`]),
      ),
    ),
  );
  if (!withLists) return found.flat();
  // In large sets the remaining drives still know all keys, so a listing may be complete instead of refused.
  const listed = await listing(store).catch((error: unknown) =>
    isStorageError(error, 'read-quorum') ? WHOLE : String(error),
  );
  return [...found.flat(), ...(listed === WHOLE ? [] : [listed])];
}

for (const { size, step, tags } of [
  { size: 4, step: 1, tags: [] },
  { size: 6, step: 5, tags: [] },
  { size: 16, step: 401, tags: [] },
  { size: 6, step: 1, tags: ['soak'] },
  { size: 8, step: 1, tags: ['soak'] },
  { size: 12, step: 1, tags: ['soak'] },
  { size: 16, step: 1, tags: ['soak'] },
])
  describe(
    `a set of ${size} drives, in ${step === 1 ? 'every pattern' : `one of ${step} patterns`} of offline drives,`,
    { tags },
    () => {
      const parity = defaultParity(size);
      let root: string;
      let set: SetUnderTest;

      beforeAll(async () => {
        root = mkdtempSync(join(tmpdir(), 'mts-test-loss-'));
        const paths = Array.from({ length: size }, (_, index) => join(root, `d${index + 1}`));
        for (const path of paths) mkdirSync(join(path, '.minio.sys', 'tmp'), { recursive: true });
        const drives = paths.map((path) => new FaultyDrive(driveAt(path)));
        const id = '7d3f4c63-373a-4d1b-a89c-e7e930f93cfc';
        const deployment = { id, pools: [poolOf([drives], id)] };
        expect(deployment.pools[0]!.sets[0]!.defaultParity).toBe(parity);
        const store = createStore({
          deployment,
          locker: new LocalLocker(),
          clock: new SystemClock(),
          random: systemRandom,
          log: silentLog,
        });
        await store.makeBucket(BUCKET, {});
        set = { drives, store, ...(await fill(store)) };
      });
      afterAll(async () => {
        await set.store.healing.close();
        await Promise.all(set.drives.map((drive) => drive.close()));
        rmSync(root, { recursive: true });
      });

      const without = async <T>(slots: readonly number[], work: () => Promise<T>): Promise<T> => {
        for (const slot of slots) {
          set.drives[slot]!.pretend('offline');
          set.drives[slot]!.misbehave('every', { fail: 'drive-not-found' });
        }
        try {
          return await work();
        } finally {
          for (const slot of slots) set.drives[slot]!.behave();
        }
      };

      /** The objects to check for the nth pattern. A large set has many similar patterns, so the objects take turns. */
      const turn = (nth: number): { readonly stored: readonly Stored[]; readonly withLists: boolean } => {
        const { small, large } = set;
        if (size <= 8) return { stored: [...small, ...large], withLists: true };
        const some = [0, 2].map((step) => small[(nth + step) % small.length]!);
        return { stored: [...some, ...(nth % 20 === 0 ? large : [])], withLists: nth % 3 === 0 };
      };

      it(`returns all data correctly with up to ${parity} drives offline`, async () => {
        let count = 0;
        for (let away = 0; away <= parity; away++) {
          for (const slots of choices(size, away)) {
            if (count++ % step !== 0) continue;
            const { stored, withLists } = turn(count);
            expect(
              await without(slots, () => violations(set.store, stored, withLists)),
              `without ${slots.join()}`,
            ).toEqual([]);
          }
        }
        expect(count).toBe({ 4: 11, 6: 42, 8: 163, 12: 794, 16: 2517 }[size]);
      });

      it('returns quorum errors with one more drive offline than the parity, and recovers when a drive returns', async () => {
        let count = 0;
        for (const slots of choices(size, parity + 1)) {
          if (count++ % step !== 0) continue;
          const { stored, withLists } = turn(count);
          expect(await without(slots, () => unclear(set.store, stored, withLists)), `without ${slots.join()}`).toEqual(
            [],
          );
          if (count % 20 === 0)
            expect(
              await without(slots.slice(1), () => violations(set.store, stored, true)),
              `without ${slots.slice(1).join()}`,
            ).toEqual([]);
        }
        expect(count).toBe({ 4: 4, 6: 15, 8: 56, 12: 792, 16: 4368 }[size]);
        expect(await violations(set.store, [...set.small, ...set.large], true)).toEqual([]);
      });
    },
  );
