/**
 * Copies one version to the target of a replicate job, and checks that the target has it. Unlike in bucket replication,
 * the target has a history of its own: its null version may be another object than the source's, and the job never
 * deletes or unlocks a version there.
 */
import { isLocked } from '../../shared/bucket/index.js';
import {
  compareFieldsOf,
  derivedVersionId,
  describeMetadata,
  differingFields,
  loadVersionUpdate,
  missingLock,
  sendMarker,
  type Destination,
} from '../../shared/client/index.js';
import { nsToMs, nsToRfc3339, NULL_VERSION_ID, type DeleteMarker, type Version } from '../../shared/format/index.js';
import { loadTransfer, type OutgoingObject } from '../replication/index.js';
import type { ReplicateDefinition } from './definition/definition.js';
import { ItemDenied } from './permissions.js';
import type { Run } from './run.js';
import type { Copy, Found, Target } from './target.js';

/**
 * The fields that `#isUpToDate` judges individually. A difference in any other field means that the copy is written
 * again. `kmsKey` is listed because the target chooses its own KMS key.
 */
const PROPERTIES = ['etag', 'tags', 'storageClass', 'retention', 'legalHold', 'encryption', 'kmsKey'];

interface CopierOptions {
  readonly run: Run<ReplicateDefinition>;
  readonly target: Target;
  /**
   * True if the copy of a null version keeps the ID `null`, provided that the target has no other null version. If
   * false, the copy always gets a real version ID in a versioned target. As on MinIO, it is false when the job copies
   * from an unversioned bucket on this server.
   */
  readonly keepsNullId: boolean;
  /** The source's key. */
  readonly key: string;
}

interface Located {
  /** The ID of the copy; undefined if the target chooses it. */
  readonly versionId: string | undefined;
  readonly found: Found;
}

export class Copier {
  readonly #target: Target;
  readonly #key: string;
  readonly #destination: Destination;

  constructor(private readonly options: CopierOptions) {
    const { definition, task } = options.run.options;
    const { s3, bucket, acceptsChecksums } = (this.#target = options.target);
    const key = (this.#key = definition.targetPrefix + options.key);
    const protocol = definition.keepsVersions ? 'copy' : 'plain';
    this.#destination = { s3, bucket, key, protocol, acceptsChecksums, signal: task.signal };
  }

  /**
   * @param prepare requests details that only a transfer needs, such as part sizes. It is called only if data is sent.
   */
  async copyObject(object: OutgoingObject, prepare?: () => Promise<Partial<OutgoingObject>>): Promise<void> {
    const { versionId, found } = await this.#locate(object);
    const existing = typeof found === 'object' ? found : undefined;
    if (existing !== undefined) {
      if (await this.#isUpToDate(existing, object, versionId)) return this.#update(existing, object, versionId);
      if (versionId !== undefined && isLocked(existing.lock, { nowMs: this.#nowMs }))
        throw new ItemDenied('the target has a locked version with this ID and other content or metadata');
    }
    const { sendObject } = await loadTransfer();
    const sent = await sendObject(
      { ...this.#destination, assignsVersionId: versionId === undefined },
      {
        ...object,
        ...(await prepare?.()),
        version: { ...object.version, versionId: versionId ?? NULL_VERSION_ID },
        // To overwrite a copy that has the same ETag, omit the source's ETag: the target refuses a version if it
        // already has one with that ID and ETag.
        ...(existing?.fields['etag'] === object.etag && { etag: '' }),
      },
    );
    const stored = await this.#target.find(this.#key, versionId ?? sent.versionId);
    if (stored !== 'unknown' && (typeof stored !== 'object' || stored.size !== object.size))
      throw new Error('the target accepted the version, but does not have it');
    if (stored !== 'unknown' && object.encryption !== undefined && stored.fields['encryption'] === '')
      throw new ItemDenied(
        'the object is encrypted, but the target has stored it unencrypted; delete that copy, and use a target that ' +
          'supports server-side encryption',
      );
  }

  async copyMarker(marker: DeleteMarker, isLatest: boolean): Promise<void> {
    const hasCurrent = async (): Promise<boolean> => (await this.#target.find(this.#key, undefined)) !== 'absent';
    let { versionId } = marker;
    let found = await this.#target.find(this.#key, versionId);
    // The target's null version may not be this marker: it may be an object, or a marker from an earlier deletion. The
    // copy then gets a version ID of its own.
    const isOther = async (): Promise<boolean> => (found === 'marker' ? isLatest && hasCurrent() : found !== 'absent');
    if (versionId === NULL_VERSION_ID && (await isOther())) {
      versionId = derivedId(this.#key, marker, '');
      found = await this.#target.find(this.#key, versionId);
    }
    if (found === 'marker') return;
    // Never send the marker unless the target is known to lack it: if MinIO already has the marker, the request that
    // would create it removes it.
    if (found === 'unknown')
      throw new ItemDenied('a delete marker cannot be copied without s3:GetObject on the target');
    if (found !== 'absent') throw new ItemDenied('the target has an object with the ID of this delete marker');
    await sendMarker(this.#destination, this.#key, { versionId, modTime: nsToRfc3339(marker.modTimeNs) });
    // Check that the marker arrived. A missing marker is no error if the key has no current version on the target,
    // because MinIO stores no marker for a key without versions.
    if ((await this.#target.find(this.#key, versionId)) !== 'marker' && (await hasCurrent()))
      throw new Error('the target accepted the delete marker, but does not have it');
  }

  get #nowMs(): number {
    return this.options.run.options.tools.clock.now();
  }

  async #locate(object: OutgoingObject): Promise<Located> {
    const { version, etag } = object;
    const at = async (versionId: string | undefined): Promise<Located> => ({
      versionId,
      found: await this.#target.find(this.#key, versionId),
    });
    if (this.#destination.protocol === 'plain') return at(undefined);
    if (version.versionId !== NULL_VERSION_ID) return at(version.versionId);
    if (!(await this.#target.isVersioned(this.#key))) return at(undefined);
    if (this.options.keepsNullId) {
      const located = await at(NULL_VERSION_ID);
      const { found } = located;
      const isCopy = typeof found === 'object' && found.fields['etag'] === etag && found.hasTime(version.modTimeNs);
      if (found === 'absent' || (isCopy && (await this.#isUpToDate(found, object, NULL_VERSION_ID)))) return located;
    }
    return at(derivedId(this.#key, version, etag));
  }

  /**
   * False if the copy must be written again. A difference in tags does not require that if the copy has a known version
   * ID, because the tags can then be changed in place.
   */
  async #isUpToDate(
    copy: Copy,
    { version, etag, size, encryption }: OutgoingObject,
    versionId: string | undefined,
  ): Promise<boolean> {
    const { describeStored } = await loadTransfer();
    const fields = differingFields(compareFieldsOf(describeStored({ version, encryption }), etag), copy.fields);
    const isEncrypted = copy.fields['encryption'] !== '';
    if (copy.size !== size || fields.some((name) => !PROPERTIES.includes(name))) return false;
    if (encryption !== undefined && !isEncrypted) return false;
    // The version ID identifies the content, so an encrypted copy may have another ETag.
    if (versionId !== undefined) return isEncrypted || !fields.includes('etag');
    const isSameTime = this.#destination.protocol === 'plain' || copy.hasTime(version.modTimeNs);
    return isSameTime && !fields.includes('etag') && !fields.includes('tags');
  }

  /** Copies later changes of the tags and the lock. A lock is only ever added or extended. */
  async #update(copy: Copy, { version }: OutgoingObject, versionId: string | undefined): Promise<void> {
    const { s3, bucket, signal } = this.#destination;
    const wanted = describeMetadata(version.metaUser);
    const tags = compareFieldsOf(wanted)['tags'] === copy.fields['tags'] ? undefined : wanted.tags;
    const lock = missingLock(wanted.lock, copy.lock, this.#nowMs);
    const { updateVersion } = await loadVersionUpdate();
    await updateVersion({ s3, bucket, key: this.#key, versionId, signal }, { tags, lock });
  }
}

const derivedId = (key: string, { kind, modTimeNs }: Version, etag: string): string =>
  derivedVersionId(key, kind, nsToMs(modTimeNs), etag);
