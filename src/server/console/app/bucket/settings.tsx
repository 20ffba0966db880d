/** The bucket settings page. Each section is saved separately. */
import type { JSX } from 'preact';
import { findBucket } from '../base/admin.js';
import { useLoad } from '../base/load.js';
import { listing, onBucket, usePermissions } from '../base/permissions.js';
import { addressOf } from '../base/route.js';
import { pathOf } from '../base/s3.js';
import { t } from '../base/text.js';
import { Problem, showToast, Waiting } from '../ui/notes.js';
import { Page } from '../ui/page.js';
import { Tags } from '../ui/tags.js';
import { Encryption, Quota, Retention, Versioning } from './parts.js';
import { AnonymousAccess } from './access.js';
import { Events } from './events.js';
import { WhoHasAccess } from './holders.js';
import { Lifecycle } from './lifecycle.js';
import { RemoveBucket } from './remove-bucket.js';
import { Replication } from './replication.js';
import { Section } from './section.js';
import { Website } from './website.js';

export function BucketSettings({ bucket }: { readonly bucket: string }): JSX.Element {
  const { value, error, reload } = useLoad(async (signal) => {
    const found = await findBucket(bucket, signal);
    if (found === undefined)
      throw new Error(t('The bucket {name} does not exist, or you do not have access to it.', { name: bucket }));
    return found;
  }, bucket);
  const needs = (action: string) => [onBucket(action, bucket)];
  const may = usePermissions({
    versioning: needs('s3:PutBucketVersioning'),
    quota: needs('admin:SetBucketQuota'),
    policy: needs('s3:PutBucketPolicy'),
    lifecycle: needs('s3:PutLifecycleConfiguration'),
    events: needs('s3:PutBucketNotification'),
    encryption: needs('s3:PutEncryptionConfiguration'),
    retention: needs('s3:PutBucketObjectLockConfiguration'),
    tags: needs('s3:PutBucketTagging'),
    remove: needs('s3:DeleteBucket'),
    force: [...needs('s3:ForceDeleteBucket'), listing('s3:ListBucketVersions', bucket, '', true)],
  });
  const changed = (): void => {
    showToast(t('Saved.'));
    void reload();
  };
  const crumbs = [
    { name: t('Buckets'), to: addressOf([]) },
    { name: bucket, to: addressOf(['files', bucket]) },
  ];
  return (
    <Page title={t('Settings')} crumbs={crumbs}>
      {error !== undefined && <Problem error={error} onRetry={() => void reload()} />}
      {(value === undefined || may.remove === undefined) && error === undefined && <Waiting />}
      {value !== undefined && may.remove !== undefined && (
        <div class="settings">
          <Section
            title={t('Versioning')}
            mayChange={may.versioning}
            about={t('Keep previous versions of overwritten and deleted objects.')}
          >
            <Versioning bucket={value} onChange={changed} />
          </Section>
          {may.quota === true && (
            <Section
              title={t('Quota')}
              mayChange
              about={t('The maximum size of the bucket. Uploads that would exceed it are rejected.')}
            >
              <Quota bucket={value} onChange={changed} />
            </Section>
          )}
          <WhoHasAccess bucket={bucket} />
          <AnonymousAccess bucket={bucket} mayChange={may.policy} onChange={changed} />
          <Section
            title={t('Static website')}
            mayChange={may.policy}
            about={t(
              'Serve the objects that anonymous users may read. The server must be started with --website-address.',
            )}
          >
            <Website bucket={bucket} onChange={changed} />
          </Section>
          <Section
            title={t('Lifecycle rules')}
            mayChange={may.lifecycle}
            about={t('Delete objects, or transition them to a remote tier, at a given age.')}
          >
            <Lifecycle bucket={bucket} onChange={changed} />
          </Section>
          <Section
            title={t('Event notifications')}
            mayChange={may.events}
            about={t('Send object events to a webhook, message queue or database.')}
          >
            <Events bucket={bucket} onChange={changed} />
          </Section>
          <Section
            title={t('Bucket replication')}
            mayChange
            about={t('Copy new versions to a bucket on another server.')}
          >
            <Replication bucket={bucket} />
          </Section>
          <Section
            title={t('Encryption')}
            mayChange={may.encryption}
            about={t('Apply server-side encryption to new objects by default. Requires a KMS.')}
          >
            <Encryption bucket={bucket} onChange={changed} />
          </Section>
          {value.details.locking && (
            <Section
              title={t('Default retention')}
              mayChange={may.retention}
              about={t('Object Lock protects new object versions from deletion for this period.')}
            >
              <Retention bucket={bucket} onChange={changed} />
            </Section>
          )}
          <Section title={t('Tags')} mayChange={may.tags} about={t('Key-value pairs for organizing buckets.')}>
            <Tags path={pathOf(bucket, '', { tagging: '' })} />
          </Section>
          <Section
            title={t('Delete bucket')}
            mayChange={may.remove}
            about={t('Permanently delete the bucket and its contents.')}
          >
            <RemoveBucket bucket={value} mayForce={may.force === true} />
          </Section>
        </div>
      )}
    </Page>
  );
}
