/** Writes and deletions under the settings of their bucket: versioning, object lock, quota and replication. */
import { isExcludedFromVersioning, keyVersioning, type Versioning } from '../../../shared/bucket/index.js';
import { NULL_VERSION_ID, SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { objectRef, type StoreContext } from '../context.js';
import { keepingLock, newMetadata, requireLocks } from '../locks.js';
import { abortUpload } from '../multipart/abort.js';
import { completeUpload } from '../multipart/complete.js';
import { createUpload } from '../multipart/create.js';
import { putPart } from '../multipart/put-part.js';
import { ChangeRecorder, type RecorderOptions } from '../write/change-recorder.js';
import type { Body, ObjectInfo, ObjectStore, Origin, PartInfo } from '../types.js';
import { deleteObject } from '../write/delete.js';
import { putObject } from '../write/put.js';
import { storedBytes } from '../write/removed-bytes.js';
import { setLock } from '../write/set-lock.js';
import { updateMetadata } from '../write/update-metadata.js';
import { updateReplica } from '../write/update-replica.js';
import { WritableSet } from '../write/writable-set.js';
import type { BucketSettingsFile } from '../settings/bucket-settings.js';
import { GrowingReservation } from './growing-reservation.js';
import type { Quotas } from './quota.js';
import { prepareRebuildingDrives, retryableIfBucketExists } from '../repair/rebuilding-drives.js';
import { RecentlyChecked } from './recently-checked.js';

/** Applies a bucket's settings to each change. The limit on concurrent requests is unrelated; see `RequestQueue`. */
export class Admission {
  readonly #prepared: RecentlyChecked;

  constructor(
    private readonly context: StoreContext,
    private readonly settings: Pick<BucketSettingsFile, 'read'>,
    private readonly quotas: Quotas,
    private readonly onRecorded?: RecorderOptions['onRecorded'],
  ) {
    this.#prepared = new RecentlyChecked((bucket) => prepareRebuildingDrives(context, bucket), context.clock);
  }

  /**
   * Runs `change` with a `ChangeRecorder`, which notes in the version's metadata that the change must be replicated,
   * and afterwards reports the change to `onRecorded`.
   */
  async #recording<T>(bucket: string, key: string, change: (recorder: ChangeRecorder) => Promise<T>): Promise<T> {
    const { settings, onRecorded } = this;
    await this.#prepared.check(bucket);
    const recorder = new ChangeRecorder({ settings, clock: this.context.clock, onRecorded }, bucket, key);
    return recorder.reporting(change(recorder)).catch(async (error: unknown) => {
      throw await retryableIfBucketExists(this.context, bucket, error);
    });
  }

  async versioningOf(bucket: string, key: string): Promise<Versioning> {
    return bucket === SYSTEM_VOLUME ? 'unversioned' : keyVersioning(await this.settings.read(bucket), key);
  }

  /** Throws quota-exceeded, lock-unavailable, retention-past, and what `putObject` throws. */
  readonly put: ObjectStore['put'] = async (bucket, key, body, options) => {
    const { context } = this;
    if (bucket === SYSTEM_VOLUME)
      return putObject(context, bucket, key, body, { ...options, versioning: 'unversioned' });
    const settings = await this.settings.read(bucket);
    const metaUser = newMetadata(bucket, settings, options, context.lockTime);
    const admitted = Object.assign({}, options, { metaUser, versioning: () => this.versioningOf(bucket, key) });
    const ledger = await this.quotas.ledger(bucket, settings);
    const write = (source: Body, onRemoved?: (bytes: number) => void): Promise<ObjectInfo> =>
      this.#recording(bucket, key, (recorder) =>
        putObject(context, bucket, key, source, Object.assign({}, admitted, { onRemoved, recorder })),
      );
    if (ledger === undefined) return write(body);
    const counted = async (source: Body): Promise<ObjectInfo> => {
      const info = await write(source, ledger.removed);
      ledger.added(info.size);
      return info;
    };
    if (options.ignoresQuota === true) return counted(body);
    const size = body.clientSize ?? body.size;
    const replaced = await this.#replacedBytes(bucket, key, options.origin);
    if (size !== undefined)
      return ledger.reserve(Math.max(size - replaced, 0), Math.max(replaced - size, 0), () => counted(body));
    const reservation = new GrowingReservation(ledger, replaced);
    return counted({ ...body, stream: reservation.covering(body.stream) }).finally(() => reservation.release());
  };

  readonly admitPut: ObjectStore['admitPut'] = async (bucket, key) => {
    const drives = new WritableSet(this.context, objectRef(bucket, key));
    let reservation: GrowingReservation | undefined;
    let replaced: number | undefined;
    const release = async (): Promise<void> => reservation?.release();
    const grow = async (size: number, receivedBytes: number): Promise<void> => {
      await drives.check(size, receivedBytes);
      const ledger = await this.quotas.ledger(bucket, await this.settings.read(bucket));
      await release();
      if (ledger === undefined) return;
      replaced ??= await this.#replacedBytes(bucket, key, undefined);
      reservation = new GrowingReservation(ledger, replaced);
      await reservation.resize(size);
    };
    await grow(0, 0);
    return { grow, release };
  };

  readonly delete: ObjectStore['delete'] = async (bucket, key, options) => {
    const { context, settings } = this;
    if (bucket === SYSTEM_VOLUME) return deleteObject(context, bucket, key, { ...options, versioning: 'unversioned' });
    const ledger = await this.quotas.ledgerIfReadable(bucket, await settings.read(bucket));
    return this.#recording(bucket, key, (recorder) =>
      deleteObject(context, bucket, key, {
        ...options,
        recorder,
        versioning: () => this.versioningOf(bucket, key),
        isLeftOut: async () => isExcludedFromVersioning(await settings.read(bucket), key),
        onRemoved: ledger?.removed,
      }),
    );
  };

  /** Throws quota-exceeded, lock-unavailable, retention-past, and what `createUpload` throws. */
  readonly createUpload: ObjectStore['createUpload'] = async (bucket, key, options) => {
    const { context } = this;
    if (bucket === SYSTEM_VOLUME) return createUpload(context, bucket, key, { ...options, versioning: 'unversioned' });
    const settings = await this.settings.read(bucket);
    const metaUser = newMetadata(bucket, settings, options, context.lockTime);
    const admitted = { ...options, metaUser, versioning: keyVersioning(settings, key) };
    const ledger = await this.quotas.ledger(bucket, settings);
    if (ledger === undefined || options.ignoresQuota === true) return createUpload(context, bucket, key, admitted);
    const credit = await this.#replacedBytes(bucket, key, options.origin);
    return ledger.reserve(0, credit, () => createUpload(context, bucket, key, admitted));
  };

  /** Throws quota-exceeded, and what `putPart` throws. */
  readonly putPart: ObjectStore['putPart'] = async (bucket, key, uploadId, number, body, options) => {
    const admitted = { ...options, versioning: () => this.versioningOf(bucket, key) };
    const write = (): Promise<PartInfo> => putPart(this.context, bucket, key, uploadId, number, body, admitted);
    const ledger = await this.quotas.ledger(bucket, await this.settings.read(bucket));
    if (ledger === undefined) return write();
    const counted = async (): Promise<PartInfo> => {
      const part = await write();
      ledger.partAdded(uploadId, number, part.size);
      return part;
    };
    if (options.ignoresQuota === true) return counted();
    const credit = (await this.#replacedBytes(bucket, key, undefined)) + (await ledger.partSize(uploadId, number));
    return ledger.reserve(body.clientSize ?? body.size ?? 0, credit, counted);
  };

  readonly completeUpload: ObjectStore['completeUpload'] = async (bucket, key, uploadId, parts, options) => {
    const ledger = await this.quotas.ledgerIfReadable(bucket, await this.settings.read(bucket));
    const info = await this.#recording(bucket, key, (recorder) =>
      completeUpload(this.context, bucket, key, uploadId, parts, {
        ...options,
        recorder,
        versioning: () => this.versioningOf(bucket, key),
        onRemoved: ledger?.removed,
      }),
    );
    ledger?.uploadEnded(uploadId);
    ledger?.added(info.size);
    return info;
  };

  readonly updateMetadata: ObjectStore['updateMetadata'] = (bucket, key, version, change) =>
    this.#recording(bucket, key, (recorder) =>
      updateMetadata(this.context, bucket, key, { ...version, recorder }, async (current) =>
        keepingLock(current, await change(current)),
      ),
    );

  readonly setLock: ObjectStore['setLock'] = async (bucket, key, options, lock) => {
    requireLocks(bucket, await this.settings.read(bucket));
    return this.#recording(bucket, key, (recorder) =>
      setLock(this.context, bucket, key, { ...options, recorder }, lock),
    );
  };

  readonly updateReplica: ObjectStore['updateReplica'] = async (bucket, key, options, update) => {
    const { retention, legalHold } = update.lock;
    if (retention !== undefined || legalHold !== undefined) requireLocks(bucket, await this.settings.read(bucket));
    return this.#recording(bucket, key, (recorder) =>
      updateReplica(this.context, bucket, key, { ...options, recorder }, update),
    );
  };

  readonly abortUpload: ObjectStore['abortUpload'] = async (bucket, key, uploadId) => {
    const ledger = await this.quotas.ledgerIfReadable(bucket, await this.settings.read(bucket));
    await abortUpload(this.context, bucket, key, uploadId);
    ledger?.uploadEnded(uploadId);
  };

  /** The size of the version that a write of this key would replace. */
  async #replacedBytes(bucket: string, key: string, origin: Origin | undefined): Promise<number> {
    if (origin?.versionId === undefined && (await this.versioningOf(bucket, key)) === 'enabled') return 0;
    return storedBytes(this.context, objectRef(bucket, key, origin?.versionId ?? NULL_VERSION_ID));
  }
}
