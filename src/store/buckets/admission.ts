/** Writes and deletions under the settings of their bucket: versioning, object lock and quota. */
import { isExcludedFromVersioning, keyVersioning, type Versioning } from '../../bucket/index.js';
import { NULL_VERSION_ID, SYSTEM_VOLUME } from '../../format/index.js';
import { objectRef, type StoreContext } from '../context.js';
import { newMetadata } from '../locks.js';
import { abortUpload } from '../multipart/abort.js';
import { completeUpload } from '../multipart/complete.js';
import { putPart } from '../multipart/put-part.js';
import { createUpload } from '../multipart/upload.js';
import type { ObjectInfo, ObjectStore, Origin, PartInfo } from '../types.js';
import { deleteObject } from '../write/delete.js';
import { putObject } from '../write/put.js';
import { storedBytes } from '../write/removed-bytes.js';
import type { BucketSettingsFile } from './bucket-settings.js';
import type { Quotas } from './quota.js';

export class Admission {
  constructor(
    private readonly context: StoreContext,
    private readonly settings: Pick<BucketSettingsFile, 'read'>,
    private readonly quotas: Quotas,
  ) {}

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
    const admitted = { ...options, metaUser, versioning: () => this.versioningOf(bucket, key) };
    const ledger = await this.quotas.ledger(bucket, settings);
    if (ledger === undefined) return putObject(context, bucket, key, body, admitted);
    const growth = (body.clientSize ?? body.size ?? 0) - (await this.#replacedBytes(bucket, key, options.origin));
    return ledger.reserve(Math.max(growth, 0), Math.max(-growth, 0), async (): Promise<ObjectInfo> => {
      const info = await putObject(context, bucket, key, body, { ...admitted, onRemoved: ledger.removed });
      ledger.added(info.size);
      return info;
    });
  };

  readonly delete: ObjectStore['delete'] = async (bucket, key, options) => {
    const { context, settings } = this;
    if (bucket === SYSTEM_VOLUME) return deleteObject(context, bucket, key, { ...options, versioning: 'unversioned' });
    const ledger = await this.quotas.ledgerIfReadable(bucket, await settings.read(bucket));
    return deleteObject(context, bucket, key, {
      ...options,
      versioning: () => this.versioningOf(bucket, key),
      isLeftOut: async () => isExcludedFromVersioning(await settings.read(bucket), key),
      onRemoved: ledger?.removed,
    });
  };

  /** Throws quota-exceeded, lock-unavailable, retention-past, and what `createUpload` throws. */
  readonly createUpload: ObjectStore['createUpload'] = async (bucket, key, options) => {
    const { context } = this;
    if (bucket === SYSTEM_VOLUME) return createUpload(context, bucket, key, { ...options, versioning: 'unversioned' });
    const settings = await this.settings.read(bucket);
    const metaUser = newMetadata(bucket, settings, options, context.lockTime);
    const admitted = { ...options, metaUser, versioning: keyVersioning(settings, key) };
    const ledger = await this.quotas.ledger(bucket, settings);
    if (ledger === undefined) return createUpload(context, bucket, key, admitted);
    const credit = await this.#replacedBytes(bucket, key, options.origin);
    return ledger.reserve(0, credit, () => createUpload(context, bucket, key, admitted));
  };

  /** Throws quota-exceeded, and what `putPart` throws. */
  readonly putPart: ObjectStore['putPart'] = async (bucket, key, uploadId, number, body, options) => {
    const admitted = { ...options, versioning: () => this.versioningOf(bucket, key) };
    const write = (): Promise<PartInfo> => putPart(this.context, bucket, key, uploadId, number, body, admitted);
    const ledger = await this.quotas.ledger(bucket, await this.settings.read(bucket));
    if (ledger === undefined) return write();
    const credit = (await this.#replacedBytes(bucket, key, undefined)) + ledger.partSize(uploadId, number);
    return ledger.reserve(body.clientSize ?? body.size ?? 0, credit, async (): Promise<PartInfo> => {
      const part = await write();
      ledger.partAdded(uploadId, number, part.size);
      return part;
    });
  };

  readonly completeUpload: ObjectStore['completeUpload'] = async (bucket, key, uploadId, parts, options) => {
    const ledger = await this.quotas.ledgerIfReadable(bucket, await this.settings.read(bucket));
    const info = await completeUpload(this.context, bucket, key, uploadId, parts, {
      ...options,
      versioning: () => this.versioningOf(bucket, key),
      onRemoved: ledger?.removed,
    });
    ledger?.uploadEnded(uploadId);
    ledger?.added(info.size);
    return info;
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
