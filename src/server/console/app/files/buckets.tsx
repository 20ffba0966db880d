/** The list of buckets that the user can access, with their usage. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { anonymousGrants, type BucketPolicy } from '../../../../shared/bucket/anonymous.js';
import { listBuckets, quotaOf, type Bucket } from '../base/admin.js';
import { count, size, time } from '../base/format.js';
import { useLoad } from '../base/load.js';
import { usePermissions } from '../base/permissions.js';
import { addressOf, Link } from '../base/route.js';
import { may } from '../base/session.js';
import { t } from '../base/text.js';
import { CreateButton, SearchInput } from '../ui/controls.js';
import { Icon } from '../ui/icon.js';
import { Meter } from '../ui/meter.js';
import { Empty, Problem, Waiting } from '../ui/notes.js';
import { Page } from '../ui/page.js';
import { Table } from '../ui/table.js';
import { ClusterNotice } from './cluster-notice.js';
import { NewBucket } from './new-bucket.js';

const EVERY_MS = 30_000;
/** The search field appears from this many buckets on. */
const SEARCHED_FROM = 8;

export function Buckets(): JSX.Element {
  const { value, error, reload } = useLoad(
    (signal) => listBuckets(signal, { withPolicies: true }),
    'buckets',
    EVERY_MS,
  );
  const [wanted, setWanted] = useState('');
  const [isMaking, setMaking] = useState(false);
  const shown = (value ?? []).filter(({ name }) => name.includes(wanted.trim().toLowerCase()));
  const { mayCreate = false } = usePermissions({
    mayCreate: [{ request: { action: 's3:CreateBucket' }, isAnyName: true }],
  });
  const make = mayCreate && <CreateButton label={t('Create bucket')} onClick={() => setMaking(true)} />;
  return (
    <Page title={t('Buckets')} actions={make}>
      {may('admin:ServerInfo') && <ClusterNotice />}
      {error !== undefined && <Problem error={error} onRetry={() => void reload()} />}
      {value === undefined && error === undefined && <Waiting />}
      {value?.length === 0 && (
        <Empty title={t('No buckets.')}>
          <p>
            {mayCreate
              ? t('Create a bucket to start storing objects.')
              : t('Ask an administrator to create a bucket or grant you access to one.')}
          </p>
        </Empty>
      )}
      {value !== undefined && value.length > 0 && (
        <>
          {/* The server updates object counts only periodically, so hide the totals while all counts are 0. */}
          {value.some(({ objects }) => objects > 0) && <Summary buckets={value} />}
          {value.length >= SEARCHED_FROM && (
            <div class="finder">
              <SearchInput label={t('Search buckets')} value={wanted} onChange={setWanted} />
            </div>
          )}
          <BucketTable buckets={shown} />
          {shown.some(({ mts }) => mts === undefined) && (
            <p class="hint">{t('Buckets whose policy you are not allowed to read are not marked as public.')}</p>
          )}
        </>
      )}
      {isMaking && <NewBucket onClose={() => setMaking(false)} />}
    </Page>
  );
}

function Summary({ buckets }: { readonly buckets: readonly Bucket[] }): JSX.Element {
  const total = (of: (bucket: Bucket) => number): number => buckets.reduce((sum, bucket) => sum + of(bucket), 0);
  return (
    <p class="summary">
      <b>{size(total((bucket) => bucket.size))}</b>{' '}
      {t('in {objects|object|objects} across {buckets|bucket|buckets}', {
        objects: total(({ objects }) => objects),
        buckets: buckets.length,
      })}
    </p>
  );
}

function BucketTable({ buckets }: { readonly buckets: readonly Bucket[] }): JSX.Element {
  const largest = Math.max(1, ...buckets.map((bucket) => bucket.size));
  return (
    <Table
      class="buckets"
      columns={[
        t('Name'),
        { title: t('Size'), class: 'number' },
        { title: t('Relative size'), class: 'share narrow-out', isHidden: true },
        { title: t('Objects'), class: 'number narrow-out' },
        { title: t('Created'), class: 'narrow-out' },
        { title: t('Settings'), isHidden: true },
      ]}
    >
      {buckets.map((bucket) => (
        <BucketRow key={bucket.name} bucket={bucket} largest={largest} />
      ))}
    </Table>
  );
}

/** True if the policy allows anonymous clients anything, even on one prefix or under a condition. */
const isPublic = ({ mts }: Bucket): boolean =>
  mts !== undefined && mts.policy !== '' && anonymousGrants(JSON.parse(mts.policy) as BucketPolicy).length > 0;

function BucketRow({ bucket, largest }: { readonly bucket: Bucket; readonly largest: number }): JSX.Element {
  const { name, size: bytes, objects, created, details, access } = bucket;
  const quota = quotaOf(bucket);
  const badges = [
    details.versioning && t('Versioning'),
    details.locking && t('Object Lock'),
    access.read && !access.write && t('Read-only'),
  ].filter((badge): badge is string => badge !== false);
  return (
    <tr>
      <th scope="row">
        <Link to={addressOf(['files', name])} class="main-link">
          <Icon name="bucket" />
          <span class="text">{name}</span>
        </Link>
        {isPublic(bucket) && <span class="badge public">{t('Public')}</span>}
        {badges.map((badge) => (
          <span key={badge} class="badge">
            {badge}
          </span>
        ))}
      </th>
      <td class="number">
        {objects === 0 ? '–' : size(bytes)}
        {quota > 0 && <span class="hint"> / {size(quota)}</span>}
      </td>
      <td class="share narrow-out">
        <Meter
          label={
            quota > 0
              ? t('Quota usage of {name}', { name })
              : t('Size of {name} relative to the largest bucket', { name })
          }
          value={quota > 0 ? bytes / quota : bytes / largest}
          tone={quota > 0 && bytes / quota > 0.9 ? 'warn' : 'plain'}
        />
      </td>
      <td class="number narrow-out">{objects === 0 ? '–' : count(objects)}</td>
      <td class="narrow-out">{time(created)}</td>
      <td class="last">
        <Link
          to={addressOf(['settings', name])}
          class="button quiet bare"
          aria-label={t('Settings for {name}', { name })}
        >
          <Icon name="gear" />
        </Link>
      </td>
    </tr>
  );
}
