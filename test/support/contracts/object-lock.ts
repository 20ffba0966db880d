/** The object lock rules that every ObjectStore must enforce, for any caller and any operation. */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';

import { StorageError } from '../../../src/shared/base/index.js';
import {
  lockOf,
  NEW_VERSIONING_DOCUMENTS,
  objectLockDocument,
  type Retention,
} from '../../../src/shared/bucket/index.js';
import type { ObjectInfo, ObjectStore, PutOptions } from '../../../src/engine/store/index.js';
import { ManualClock } from '../doubles/manual-clock.js';
import { body, content, finalizeWithMd5 } from '../drives/test-set.js';

const DAY_MS = 24 * 60 * 60 * 1000;
const refusal = (work: Promise<unknown>, code: StorageError['code']): Promise<void> =>
  expect(work).rejects.toMatchObject({ name: 'StorageError', code });

export function describeLocks(
  name: string,
  make: (clock: ManualClock) => { readonly store: ObjectStore; close(): Promise<void> },
): void {
  describe(`${name} with object lock`, () => {
    const clock = new ManualClock();
    let under: ReturnType<typeof make>;
    let store: ObjectStore;
    let count = 0;
    let bucket: string;
    beforeAll(() => {
      under = make(clock);
      store = under.store;
    });
    afterAll(() => under.close());
    beforeEach(async () => {
      bucket = `locked-${++count}`;
      await store.makeBucket(bucket, { objectLock: true, versioning: 'enabled' });
    });

    const put = (key: string, more: Partial<PutOptions> = {}): Promise<ObjectInfo> =>
      store.put(bucket, key, body(content(10)), { metaUser: new Map(), finalize: finalizeWithMd5, ...more });
    const days = (mode: Retention['mode'], many: number): Retention => ({
      mode,
      untilMs: clock.rightMs + many * DAY_MS,
    });
    const lockOn = async (key: string, versionId: string): Promise<object> =>
      lockOf((await store.stat(bucket, key, { versionId })).metaUser);

    it('protects a version in compliance mode from all users until its retention ends', async () => {
      const retention = days('COMPLIANCE', 2);
      const { versionId } = await put('key', { lock: { retention } });
      for (const mayBypass of [false, true]) {
        await refusal(store.delete(bucket, 'key', { versionId, mayBypass }), 'object-locked');
        for (const other of [undefined, days('COMPLIANCE', 1), days('GOVERNANCE', 9)])
          await refusal(store.setLock(bucket, 'key', { versionId, mayBypass }, { retention: other }), 'object-locked');
      }
      expect(await lockOn('key', versionId)).toEqual({ retention });
      await store.setLock(bucket, 'key', { versionId }, { retention: days('COMPLIANCE', 3) });
      clock.pass(2.5 * DAY_MS);
      await refusal(store.delete(bucket, 'key', { versionId }), 'object-locked');
      clock.pass(DAY_MS);
      await store.delete(bucket, 'key', { versionId });
      await refusal(store.stat(bucket, 'key', {}), 'object-not-found');
    });

    it('allows shortening retention and deleting only with a governance bypass', async () => {
      const { versionId } = await put('key', { lock: { retention: days('GOVERNANCE', 5) } });
      const shorter = { retention: days('GOVERNANCE', 1) };
      await refusal(store.delete(bucket, 'key', { versionId }), 'object-locked');
      await refusal(store.setLock(bucket, 'key', { versionId }, shorter), 'object-locked');
      await store.setLock(bucket, 'key', { versionId, mayBypass: true }, shorter);
      expect(await lockOn('key', versionId)).toEqual(shorter);
      await store.delete(bucket, 'key', { versionId, mayBypass: true });
    });

    it('protects a version under legal hold regardless of its retention, until the hold is removed', async () => {
      const { versionId } = await put('key', { lock: { legalHold: 'ON' } });
      await refusal(store.delete(bucket, 'key', { versionId, mayBypass: true }), 'object-locked');
      await store.setLock(bucket, 'key', { versionId }, { retention: days('GOVERNANCE', 1) });
      expect(await lockOn('key', versionId)).toEqual({ legalHold: 'ON', retention: days('GOVERNANCE', 1) });
      const precondition = (): Promise<void> => Promise.reject(new StorageError('precondition-failed', 'refused'));
      await refusal(
        store.setLock(bucket, 'key', { versionId, precondition }, { legalHold: 'OFF' }),
        'precondition-failed',
      );
      await store.setLock(bucket, 'key', { versionId }, { legalHold: 'OFF' });
      await store.delete(bucket, 'key', { versionId, mayBypass: true });
    });

    it('lets a delete marker or a newer version hide a locked version, but not replace it', async () => {
      const { versionId } = await put('key', { lock: { legalHold: 'ON' } });
      await store.delete(bucket, 'key', {});
      await put('key');
      await refusal(put('key', { origin: { versionId } }), 'object-locked');
      await refusal(store.delete(bucket, 'key', { marker: { versionId } }), 'object-locked');
      const upload = await store.createUpload(bucket, 'key', { metaUser: new Map(), origin: { versionId } });
      const part = await store.putPart(bucket, 'key', upload.uploadId, 1, body(content(5)), {
        finalize: finalizeWithMd5,
      });
      const complete = store.completeUpload(bucket, 'key', upload.uploadId, [part], {
        finalize: () => ({ etag: 'a-1' }),
      });
      await refusal(complete, 'object-locked');
      expect(await lockOn('key', versionId)).toEqual({ legalHold: 'ON' });
    });

    it('keeps the lock when other metadata is replaced', async () => {
      const { versionId } = await put('key', { lock: { legalHold: 'ON' } });
      await store.updateMetadata(bucket, 'key', {}, ({ metaSys }) => ({ metaUser: new Map([['etag', 'x']]), metaSys }));
      expect(await lockOn('key', versionId)).toEqual({ legalHold: 'ON' });
    });

    it("applies the bucket's default retention to new objects and uploads, unless they specify their own", async () => {
      const rule = { mode: 'GOVERNANCE', unit: 'Days', count: 3 } as const;
      await store.updateBucket(bucket, new Map([['ObjectLockConfigXML', Buffer.from(objectLockDocument(rule))]]));
      const { versionId } = await put('key');
      expect(await lockOn('key', versionId)).toEqual({ retention: days('GOVERNANCE', 3) });
      const own = await put('key', { lock: { retention: days('COMPLIANCE', 1), legalHold: 'OFF' } });
      expect(await lockOn('key', own.versionId)).toEqual({ retention: days('COMPLIANCE', 1), legalHold: 'OFF' });
      const held = await put('key', { lock: { legalHold: 'ON' } });
      expect(await lockOn('key', held.versionId)).toEqual({ retention: days('GOVERNANCE', 3), legalHold: 'ON' });
      const upload = await store.createUpload(bucket, 'key', { metaUser: new Map() });
      const part = await store.putPart(bucket, 'key', upload.uploadId, 1, body(content(5)), {
        finalize: finalizeWithMd5,
      });
      const done = await store.completeUpload(bucket, 'key', upload.uploadId, [part], {
        finalize: () => ({ etag: 'a-1' }),
      });
      expect(lockOf(done.metaUser)).toEqual({ retention: days('GOVERNANCE', 3) });
    });

    it('refuses a retention date in the past, and any lock in a bucket without object lock', async () => {
      const over = { retention: days('GOVERNANCE', -1) };
      await refusal(put('key', { lock: over }), 'retention-past');
      await refusal(store.stat(bucket, 'key', {}), 'object-not-found');
      await put('key');
      await refusal(store.setLock(bucket, 'key', {}, over), 'retention-past');
      bucket = `open-${count}`;
      await store.makeBucket(bucket, { versioning: 'enabled' });
      await refusal(put('key', { lock: { legalHold: 'ON' } }), 'lock-unavailable');
      await put('key');
      await refusal(store.setLock(bucket, 'key', {}, { legalHold: 'ON' }), 'lock-unavailable');
    });

    it('can be enabled on an existing bucket that versions all keys', async () => {
      bucket = `late-${count}`;
      await store.makeBucket(bucket, {});
      const lock = new Map([['ObjectLockConfigXML', Buffer.from(objectLockDocument(undefined))]] as const);
      const keep = (versioning: string): Promise<void> =>
        store.updateBucket(bucket, new Map([['VersioningConfigXML', Buffer.from(versioning)]]));
      await put('before');
      await refusal(store.updateBucket(bucket, lock), 'bucket-locked');
      const some = '<ExcludeFolders>true</ExcludeFolders></VersioningConfiguration>';
      for (const less of [
        NEW_VERSIONING_DOCUMENTS.suspended,
        NEW_VERSIONING_DOCUMENTS.enabled.replace('</VersioningConfiguration>', some),
      ]) {
        await keep(less);
        await refusal(store.updateBucket(bucket, lock), 'bucket-locked');
      }
      await keep(NEW_VERSIONING_DOCUMENTS.enabled);
      await store.updateBucket(bucket, lock);
      await refusal(keep(NEW_VERSIONING_DOCUMENTS.suspended), 'bucket-locked');
      await store.setLock(bucket, 'before', {}, { legalHold: 'ON' });
      const { versionId } = await store.stat(bucket, 'before', {});
      await refusal(store.delete(bucket, 'before', { versionId }), 'object-locked');
    });

    it("refuses changes that would lose a bucket's object lock or its versions", async () => {
      await put('key');
      await refusal(store.deleteBucket(bucket, { force: true }), 'bucket-locked');
      await refusal(store.deleteBucket(bucket, { force: false }), 'bucket-not-empty');
      const suspended = Buffer.from(NEW_VERSIONING_DOCUMENTS.suspended);
      for (const [document, bytes] of [
        ['ObjectLockConfigXML', Buffer.alloc(0)],
        ['VersioningConfigXML', Buffer.alloc(0)],
        ['VersioningConfigXML', suspended],
      ] as const)
        await refusal(store.updateBucket(bucket, new Map([[document, bytes]])), 'bucket-locked');
      expect(await store.bucketSettings(bucket)).toMatchObject({ versioning: 'enabled', objectLockEnabled: true });
    });
  });
}
