import { isStorageError, type Clock } from '../../../../src/shared/base/index.js';
import {
  lockOf,
  NEW_VERSIONING_DOCUMENTS,
  storedLifecycle,
  type LegalHold,
  type LifecycleRule,
  type Retention,
  type Tag,
  type Versioning,
} from '../../../../src/shared/bucket/index.js';
import { allSets } from '../../../../src/engine/cluster/index.js';
import { expiryIn } from '../../../../src/engine/store/scan/bucket-expiry.js';
import { keysOfSet } from '../../../../src/engine/store/list/set-keys.js';
import type { Store } from '../../../../src/engine/store/index.js';
import type { FreshDeployment } from '../../drives/deployment.js';
import { body, content, contextOver, finalizeWithMd5 } from '../../drives/test-set.js';
import { below } from './rules.js';
import type { ModelResponse, ExpiringBucket, KeptVersion } from './real.js';

const TAGGING = 'X-Amz-Tagging';

/** The objects below a prefix of a store's bucket, so that many sequences can share one bucket. */
export class StoreBucket implements ExpiringBucket {
  constructor(
    private readonly store: Store,
    private readonly fresh: Pick<FreshDeployment, 'deployment'>,
    private readonly clock: Clock,
    private readonly bucket: string,
    private readonly prefix: string,
  ) {}

  setVersioning(versioning: Exclude<Versioning, 'unversioned'>): Promise<void> {
    const document = Buffer.from(NEW_VERSIONING_DOCUMENTS[versioning]);
    return this.store.updateBucket(this.bucket, new Map([['VersioningConfigXML', document]]));
  }

  async put(key: string, size: number, tags: readonly Tag[], retention: Retention | undefined): Promise<string> {
    const { versionId } = await this.store.put(this.bucket, this.prefix + key, body(content(size)), {
      metaUser: new Map(tags.length === 0 ? [] : [[TAGGING, tagText(tags)]]),
      finalize: finalizeWithMd5,
      ...(retention && { lock: { retention } }),
    });
    return versionId;
  }

  async hide(key: string): Promise<string | undefined> {
    return (await this.store.delete(this.bucket, this.prefix + key, {})).versionId;
  }

  remove(key: string, versionId: string, mayBypass: boolean): Promise<ModelResponse> {
    return answerOf(this.store.delete(this.bucket, this.prefix + key, { versionId, mayBypass }));
  }

  async tag(key: string, versionId: string, tags: readonly Tag[]): Promise<void> {
    await this.store.updateMetadata(this.bucket, this.prefix + key, { versionId }, ({ metaUser, metaSys }) => {
      const changed = new Map([...metaUser].filter(([name]) => name !== TAGGING));
      if (tags.length > 0) changed.set(TAGGING, tagText(tags));
      return { metaUser: changed, metaSys };
    });
  }

  retain(key: string, versionId: string, retention: Retention | undefined, mayBypass: boolean): Promise<ModelResponse> {
    return answerOf(this.store.setLock(this.bucket, this.prefix + key, { versionId, mayBypass }, { retention }));
  }

  async hold(key: string, versionId: string, legalHold: LegalHold): Promise<void> {
    await this.store.setLock(this.bucket, this.prefix + key, { versionId }, { legalHold });
  }

  /** Expires as the scanner does, but leaves the objects of other sequences alone. */
  async expire(rules: readonly LifecycleRule[]): Promise<void> {
    const { store, clock, bucket, prefix } = this;
    const document = Buffer.from(storedLifecycle({ rules: below(prefix, rules) }));
    await store.updateBucket(bucket, new Map([['LifecycleConfigXML', document]]));
    const context = { ...contextOver(this.fresh.deployment), clock };
    const settings = { read: (name: string) => store.bucketSettings(name) };
    const expiry = (await expiryIn(context, settings, (...wanted) => store.delete(...wanted))(bucket, clock.now()))!;
    for (const set of allSets(this.fresh.deployment))
      for await (const key of keysOfSet(set, bucket, { prefix, from: '' })) await expiry.visit(key);
    await expiry.end();
  }

  async versions(): Promise<readonly KeptVersion[]> {
    const { versions } = await this.store.listVersions(this.bucket, {
      prefix: this.prefix,
      delimiter: '',
      after: '',
      limit: 1000,
    });
    return versions.map((version) => ({
      key: version.key.slice(this.prefix.length),
      id: version.versionId,
      isMarker: version.kind === 'delete-marker',
      tags: version.kind === 'object' ? [...new URLSearchParams(version.metaUser.get(TAGGING) ?? '')] : [],
      ...(version.kind === 'object' && lockOf(version.metaUser)),
    }));
  }
}

const tagText = (tags: readonly Tag[]): string => new URLSearchParams([...tags] as [string, string][]).toString();

async function answerOf(work: Promise<unknown>): Promise<ModelResponse> {
  try {
    await work;
    return 'done';
  } catch (error) {
    if (isStorageError(error, 'object-locked')) return 'locked';
    throw error;
  }
}
