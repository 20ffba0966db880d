/**
 * Changes a bucket's remote targets and replication rules. A change that adds a target, changes how one is reached, or
 * enables a rule is checked by contacting the target before it is stored.
 */
import { shortened, type Random } from '../../shared/base/index.js';
import {
  checkReplication,
  replicationDocument,
  replicationRules,
  type BucketSettings,
  type ReplicationRule,
} from '../../shared/bucket/index.js';
import { unshared, type Held, type Guard } from '../../engine/cluster/index.js';
import type { Kms } from '../../engine/content/index.js';
import type { Documents, Store } from '../../engine/store/index.js';
import { ReplicationError } from './errors.js';
import type { TargetClients } from './target-clients.js';
import { readTargets, targetDocuments, targetName, type RemoteTarget } from './targets.js';

const TARGETS_MAX = 64;

export interface ConfigurationOptions {
  readonly store: Pick<Store, 'bucketSettings' | 'under'>;
  readonly documents: Documents;
  readonly kms: Kms | undefined;
  readonly clients: TargetClients;
  readonly deploymentId: string;
  readonly random: Random;
  /** Called after a change is stored. Never rejects. */
  readonly onChange: (bucket: string) => Promise<void>;
}

export interface BucketReplication {
  readonly rules: readonly ReplicationRule[];
  /** The remote targets, including their secret keys. */
  readonly targets: readonly RemoteTarget[];
}

export type NewTarget = Omit<RemoteTarget, 'arn' | 'sourcebucket'>;

/** The methods throw ReplicationError, and pass on the errors of the store. */
export class ReplicationConfiguration {
  constructor(private readonly options: ConfigurationOptions) {}

  async read(bucket: string): Promise<BucketReplication> {
    return this.#of(bucket, await this.options.store.bucketSettings(bucket));
  }

  /** The targets of enabled rules, or only the one with `arn` if that is given. Throws if there is none. */
  async usedTargets(bucket: string, arn: string | undefined): Promise<readonly RemoteTarget[]> {
    const { rules, targets } = await this.read(bucket);
    const used = targets.filter((target) => rules.some((rule) => rule.isEnabled && rule.arn === target.arn));
    if (used.length === 0) throw noConfiguration(bucket);
    return arn === undefined ? used : [findTarget(bucket, used, arn)];
  }

  /** Returns the ARN. A target with the same address and access key keeps its ARN, and takes the new secret. */
  async addTarget(bucket: string, wanted: NewTarget): Promise<string> {
    const id = this.options.random.uuid();
    const arn = `arn:minio:replication:${wanted.region ?? ''}:${id}:${wanted.targetbucket}`;
    let added = await this.#checked({ ...wanted, arn, sourcebucket: bucket });
    await this.edit(bucket, ({ rules, targets }) => {
      const same = targets.find(
        (target) =>
          targetName(target) === targetName(added) && target.credentials.accessKey === added.credentials.accessKey,
      );
      if (same === undefined) return { targets: [...targets, added] };
      // If a rule uses the existing target, take only the new credentials. `updateTarget` changes its other settings.
      const isUsed = rules.some((rule) => rule.arn === same.arn);
      added = isUsed ? { ...same, credentials: added.credentials } : { ...added, arn: same.arn };
      return { targets: targets.map((target) => (target === same ? added : target)) };
    });
    return added.arn;
  }

  /**
   * The target is contacted only if its address or credentials change, so its other settings can change in an outage.
   */
  async updateTarget(bucket: string, arn: string, change: Partial<NewTarget>): Promise<void> {
    const current = findTarget(bucket, (await this.read(bucket)).targets, arn);
    const isMoved = change.credentials !== undefined || change.endpoint !== undefined || change.path !== undefined;
    const { plainS3 = false } = isMoved ? await this.#checked({ ...current, ...change }) : current;
    await this.edit(bucket, ({ targets }) => {
      const changed = findTarget(bucket, targets, arn);
      return { targets: targets.map((target) => (target === changed ? { ...target, ...change, plainS3 } : target)) };
    });
  }

  removeTarget(bucket: string, arn: string): Promise<void> {
    return this.edit(bucket, ({ rules, targets }) => {
      const removed = findTarget(bucket, targets, arn);
      if (rules.some((rule) => rule.arn === arn))
        throw new ReplicationError(
          'XMinioAdminRemoteRemoveDisallowed',
          `A replication rule of the bucket ${bucket} still uses the target ${arn}. Remove the rule first.`,
        );
      return { targets: targets.filter((target) => target !== removed) };
    });
  }

  /** Only targets that gain an enabled rule are contacted, so rules can be disabled or removed in an outage. */
  async setRules(bucket: string, wanted: readonly ReplicationRule[]): Promise<void> {
    checkReplication(wanted);
    const settings = await this.#versioned(bucket);
    const { rules, targets } = await this.#of(bucket, settings);
    const enabled = (among: readonly ReplicationRule[], arn: string): number =>
      among.filter((rule) => rule.isEnabled && rule.arn === arn).length;
    const gaining = targets.filter(({ arn }) => enabled(wanted, arn) > enabled(rules, arn));
    await Promise.all(gaining.map((target) => this.#check(target, settings)));
    await this.edit(bucket, (current) => {
      for (const { arn } of wanted) findTarget(bucket, current.targets, arn);
      return { rules: wanted.map((rule) => (rule.id === '' ? { ...rule, id: this.options.random.uuid() } : rule)) };
    });
  }

  /**
   * Removes all rules and, as in MinIO, all targets too. This works without the KMS key that encrypts the stored
   * targets.
   */
  async removeAll(bucket: string): Promise<void> {
    await this.#exclusively(bucket, (lock) => this.#store(bucket, { rules: [], targets: [] }, lock));
  }

  /** Checks every target that an enabled rule uses, including the permissions of its credentials. */
  async check(bucket: string): Promise<void> {
    const settings = await this.#versioned(bucket);
    const { rules, targets } = await this.#of(bucket, settings);
    if (rules.length === 0) throw noConfiguration(bucket);
    const { checkPermissions } = await import('./target-checks.js');
    for (const arn of new Set(rules.filter((rule) => rule.isEnabled).map((rule) => rule.arn))) {
      const target = findTarget(bucket, targets, arn);
      const own = rules.filter((rule) => rule.isEnabled && rule.arn === arn);
      const deleting = own.find((rule) => rule.deletes || rule.deleteMarkers);
      const scope = { prefix: (deleting ?? own[0])?.prefix ?? '', deletes: deleting !== undefined };
      await this.#check(target, settings);
      await checkPermissions(await this.options.clients.of(target), target, scope);
    }
  }

  /** Replaces rules, targets or both in one step, without contacting any target. The caller chooses the ARNs. */
  edit(bucket: string, change: (current: BucketReplication) => Partial<BucketReplication>): Promise<void> {
    return this.editUnder(unshared('the change depends only on the configuration that it reads'), bucket, change);
  }

  /**
   * Like `edit`, for a change that the caller decided while holding the lock `outer`. The write checks that this lock
   * is still held.
   */
  editUnder(
    outer: Guard,
    bucket: string,
    change: (current: BucketReplication) => Partial<BucketReplication>,
  ): Promise<void> {
    return this.#exclusively(bucket, async (lock) =>
      this.#store(bucket, change(await this.read(bucket)), lock.under(outer)),
    );
  }

  async #exclusively(bucket: string, work: (lock: Held) => Promise<void>): Promise<void> {
    await this.options.documents.locked(`replication-configuration/${bucket}`, work);
    await this.options.onChange(bucket);
  }

  async #store(bucket: string, { rules, targets }: Partial<BucketReplication>, lock: Held): Promise<void> {
    if (targets !== undefined && targets.length > TARGETS_MAX)
      throw new ReplicationError('InvalidRequest', `A bucket can have at most ${TARGETS_MAX} remote targets.`);
    const documents = new Map(targets && (await targetDocuments(bucket, targets, this.options.kms)));
    if (rules !== undefined) {
      if (rules.length > 0) checkReplication(rules);
      documents.set('ReplicationConfigXML', Buffer.from(rules.length === 0 ? '' : replicationDocument(rules)));
    }
    if (documents.size > 0) await this.options.store.under(lock).updateBucket(bucket, documents);
  }

  async #of(bucket: string, settings: BucketSettings): Promise<BucketReplication> {
    return { rules: replicationRules(settings), targets: await readTargets(bucket, settings, this.options.kms) };
  }

  async #versioned(bucket: string): Promise<BucketSettings> {
    const settings = await this.options.store.bucketSettings(bucket);
    if (settings.versioning === 'enabled') return settings;
    throw new ReplicationError(
      'ReplicationSourceNotVersionedError',
      `Replication needs versioning: enable it for the bucket ${bucket}.`,
    );
  }

  async #checked(target: RemoteTarget): Promise<RemoteTarget> {
    await this.#check(target, await this.#versioned(target.sourcebucket));
    const { isPlainS3 } = await import('./target-checks.js');
    return { ...target, plainS3: await isPlainS3(await this.options.clients.of(target), target) };
  }

  async #check(target: RemoteTarget, { objectLockEnabled }: BucketSettings): Promise<void> {
    const { clients, deploymentId } = this.options;
    const { checkTarget } = await import('./target-checks.js');
    await checkTarget(await clients.of(target), target, { deploymentId, objectLockEnabled });
  }
}

export function findTarget(bucket: string, targets: readonly RemoteTarget[], arn: string): RemoteTarget {
  const target = targets.find((one) => one.arn === arn);
  if (target !== undefined) return target;
  throw new ReplicationError(
    'XMinioAdminRemoteTargetNotFoundError',
    `The bucket ${bucket} has no remote target ${JSON.stringify(shortened(arn))}.`,
  );
}

export function noConfiguration(bucket: string): ReplicationError {
  return new ReplicationError(
    'ReplicationConfigurationNotFoundError',
    `The bucket ${bucket} has no enabled replication rule.`,
  );
}
