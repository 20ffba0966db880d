/** The permissions of a job. Each action is checked against the current permissions of the user who started the job. */
import { datedVersion } from '../../shared/bucket/index.js';
import { NULL_VERSION_ID, type Version } from '../../shared/format/index.js';
import { currentDelegate, type Delegate, type Delegation } from '../s3/index.js';
import type { Definition } from './definition/definition.js';
import { BatchError, type BatchTools } from './types.js';

/**
 * One version cannot be processed and a retry would not help, for example because the user who started the job lacks a
 * permission for it. The job continues with the other versions.
 */
export class ItemDenied extends Error {
  override readonly name = 'ItemDenied';
}

export class Starter {
  constructor(
    private readonly tools: BatchTools,
    readonly delegation: Delegation,
  ) {}

  /**
   * The current permissions of the user who started the job. Throws BatchError if that user could no longer start it.
   */
  async current(bucket = ''): Promise<Delegate> {
    const { accessKey } = this.delegation;
    const delegate = await currentDelegate(this.tools, this.delegation, bucket);
    if (delegate === undefined)
      throw new BatchError('denied', `The access key ${accessKey}, which started the job, is no longer valid.`);
    if (delegate.decide('admin:StartBatchJob') !== 'allowed')
      throw new BatchError('denied', `${accessKey} is no longer allowed admin:StartBatchJob.`);
    return delegate;
  }

  /** Throws BatchError if the user who started the job lacks the permissions for the job's prefixes. */
  async requireFor(definition: Definition): Promise<void> {
    const { bucket } = definition;
    const delegate = await this.current(bucket);
    const pull = definition.type === 'replicate' && definition.direction === 'pull' ? definition : undefined;
    const refuse = (action: string, key: string): never => {
      throw new BatchError('denied', `${this.delegation.accessKey} is not allowed ${action} on ${bucket}/${key}*.`);
    };
    for (const prefix of definition.prefixes) {
      if (pull === undefined && delegate.decide('s3:ListBucketVersions', { bucket, prefix }) !== 'allowed')
        refuse('s3:ListBucket', prefix);
      const key = (pull?.targetPrefix ?? '') + prefix;
      for (const action of actionsOf(definition)) {
        // A user who gives the prefix `logs` may have permissions only for `logs/*`, so either form suffices here. Each
        // object is checked again when the job reaches it.
        const decisions = [`${key}*`, `${key}/*`].map((one) => delegate.decide(action, { bucket, key: one }));
        if (!decisions.includes('allowed') && !decisions.includes('needs-tags')) refuse(action, key);
      }
    }
  }

  /**
   * Authorizes the job's actions on one version, as for an S3 request that names the version ID. Throws ItemDenied,
   * BatchError.
   */
  async require(definition: Definition, key: string, version: Version): Promise<void> {
    const delegate = await this.current(definition.bucket);
    const isUnversioned =
      version.versionId === NULL_VERSION_ID &&
      (await this.tools.store.bucketSettings(definition.bucket)).versioning === 'unversioned';
    const versionId = isUnversioned ? undefined : version.versionId;
    const wanted = { bucket: definition.bucket, key, versionId, tags: datedVersion(version).tags };
    const denied =
      actionsOf(definition).find((action) => delegate.decide(action, wanted) !== 'allowed') ??
      // A copy includes the object's tags, so the user must not be denied reading them.
      (definition.type === 'replicate' && wanted.tags.size > 0 ? ['s3:GetObjectTagging'] : []).find(
        (action) => delegate.decide(action, wanted) === 'denied',
      );
    const deletesVersion = definition.type === 'expire' && versionId !== undefined;
    const isForbidden = deletesVersion && delegate.decide('s3:DeleteObjectVersion', wanted) === 'denied';
    if (denied !== undefined || isForbidden)
      throw new ItemDenied(`${this.delegation.accessKey} is not allowed ${denied ?? 's3:DeleteObjectVersion'}`);
  }
}

function actionsOf(definition: Definition): readonly string[] {
  if (definition.type === 'expire') return ['s3:DeleteObject'];
  if (definition.type === 'keyrotate') return ['s3:GetObject', 's3:PutObject'];
  if (definition.direction === 'push') return ['s3:GetObject'];
  return definition.keepsVersions ? ['s3:PutObject', 's3:ReplicateObject'] : ['s3:PutObject'];
}
