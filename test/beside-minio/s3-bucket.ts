import type { LegalHold, Retention, Tag, Versioning } from '../../src/shared/bucket/index.js';
import { isS3Error, type S3 } from '../../src/shared/client/index.js';
import type { RemoteLocation } from '../../src/cli/operations/index.js';
import { getLegalHold, getRetention, putLegalHold, putRetention } from '../../src/cli/operations/object-lock/index.js';
import { setTags } from '../../src/cli/operations/objects/tags.js';
import type { ManualClock } from '../support/doubles/manual-clock.js';
import type { ModelResponse, KeptVersion, RealBucket } from '../support/models/bucket/real.js';

/**
 * The objects below a prefix of a server's bucket. If a clock is given, each write takes its modification time from
 * that clock, which MinIO allows for administrators.
 */
export class S3Bucket implements RealBucket {
  /** The time of the last write. */
  #lastNs = 0n;

  constructor(
    private readonly s3: S3,
    readonly bucket: string,
    readonly prefix: string,
    private readonly clock?: ManualClock,
  ) {}

  setVersioning(versioning: Versioning): Promise<void> {
    return this.s3.setVersioning(this.bucket, versioning === 'enabled' ? 'Enabled' : 'Suspended');
  }

  async put(key: string, size: number, tags: readonly Tag[], retention: Retention | undefined): Promise<string> {
    const timeNs = this.#nextNs();
    this.#lastNs = timeNs;
    const headers = {
      ...this.#dated(timeNs),
      ...(tags.length > 0 && { 'x-amz-tagging': new URLSearchParams([...tags] as [string, string][]).toString() }),
      ...(retention && {
        'x-amz-object-lock-mode': retention.mode,
        'x-amz-object-lock-retain-until-date': new Date(retention.untilMs).toISOString(),
      }),
    };
    const { versionId = 'null' } = await this.s3.put(this.bucket, this.prefix + key, Buffer.alloc(size), { headers });
    return versionId;
  }

  async hide(key: string): Promise<string | undefined> {
    const [s3, bucket, prefix] = [this.s3, this.bucket, this.prefix + key];
    const timeNs = this.#nextNs();
    await s3.delete(bucket, prefix, { headers: this.#dated(timeNs) });
    // MinIO's response does not report a delete marker that is a null version.
    const [latest] = (await s3.listVersions(bucket, { prefix })).entries;
    if (latest?.isDeleteMarker !== true) return undefined;
    // An earlier marker already hides the key, so nothing was written.
    if (latest.modifiedAt.getTime() === Number(timeNs / 1_000_000n)) this.#lastNs = timeNs;
    return latest.versionId;
  }

  remove(key: string, versionId: string, mayBypass: boolean): Promise<ModelResponse> {
    const headers = mayBypass ? { 'x-amz-bypass-governance-retention': 'true' } : {};
    return answerOf(this.s3.delete(this.bucket, this.prefix + key, { versionId, headers }));
  }

  tag(key: string, versionId: string, tags: readonly Tag[]): Promise<void> {
    return setTags(this.#location(key, versionId), tags);
  }

  retain(key: string, versionId: string, retention: Retention | undefined, mayBypass: boolean): Promise<ModelResponse> {
    return answerOf(putRetention(this.#location(key, versionId), retention, mayBypass));
  }

  hold(key: string, versionId: string, legalHold: LegalHold): Promise<void> {
    return putLegalHold(this.#location(key, versionId), legalHold);
  }

  async versions(): Promise<readonly KeptVersion[]> {
    const { s3, bucket, prefix } = this;
    const { entries } = await s3.listVersions(bucket, { prefix });
    return Promise.all(
      entries.map(async ({ key: whole, versionId: id, isDeleteMarker: isMarker }) => {
        const key = whole.slice(prefix.length);
        if (isMarker) return { key, id, isMarker, tags: [] };
        const location = this.#location(key, id);
        const [tags, retention, legalHold] = await Promise.all([
          s3.tagsOf(bucket, whole, id),
          getRetention(location).catch(ifUnlocked),
          getLegalHold(location).catch(ifUnlocked),
        ]);
        return {
          key,
          id,
          isMarker,
          tags: Object.entries(tags),
          ...(retention && { retention }),
          ...(legalHold && { legalHold }),
        };
      }),
    );
  }

  #location(key: string, versionId: string): RemoteLocation & { readonly versionId: string } {
    const { s3, bucket, prefix } = this;
    return { kind: 'remote', text: '', alias: '', s3, bucket, key: prefix + key, versionId };
  }

  /** Returns a time later than that of the last write, even if the clock was set back. */
  #nextNs(): bigint {
    const nowNs = BigInt(this.clock?.now() ?? 0) * 1_000_000n;
    return nowNs > this.#lastNs ? nowNs : this.#lastNs + 1n;
  }

  #dated(ns: bigint): Record<string, string> {
    if (this.clock === undefined) return {};
    const [seconds = ''] = new Date(Number(ns / 1_000_000n)).toISOString().split('.');
    return { 'x-minio-source-mtime': `${seconds}.${String(ns % 1_000_000_000n).padStart(9, '0')}Z` };
  }
}

async function answerOf(work: Promise<unknown>): Promise<ModelResponse> {
  try {
    await work;
    return 'done';
  } catch (error) {
    // MinIO returns InvalidRequest, whereas mts and Amazon S3 return AccessDenied.
    if (isS3Error(error, 'InvalidRequest', 'AccessDenied')) return 'locked';
    throw error;
  }
}

/** A bucket without object lock has no lock to report. */
function ifUnlocked(error: unknown): undefined {
  if (isS3Error(error, 'InvalidRequest', 'NoSuchObjectLockConfiguration')) return undefined;
  throw error;
}
