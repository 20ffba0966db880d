/** What uses the drives' space, as the scanner last counted it. */
import type { JSX } from 'preact';
import { sum } from '../../../../shared/base/values.js';
import type { SpaceCategory, SpaceReport } from '../../../../shared/space/index.js';
import { adminGet } from '../base/admin.js';
import { duration, percent, size } from '../base/format.js';
import { useLoad } from '../base/load.js';
import { t } from '../base/text.js';
import { Meter } from '../ui/meter.js';
import { Problem } from '../ui/notes.js';
import { Table } from '../ui/table.js';

const EVERY_MS = 15_000;
const BUCKETS_MAX = 50;
const BUCKET_COLUMNS = ['current', 'noncurrent', 'parity', 'overhead', 'orphaned'] as const;

type Counted = NonNullable<SpaceReport['counted']>;

const labels = (): Record<Exclude<SpaceCategory, 'remainder'>, string> => ({
  current: t('Current versions'),
  noncurrent: t('Noncurrent versions'),
  parity: t('Parity'),
  overhead: t('Block overhead'),
  uploads: t('Open uploads'),
  temporary: t('Temporary files'),
  quarantine: t('Quarantine'),
  leftovers: t('MinIO leftovers'),
  caches: t('MinIO caches'),
  orphaned: t('Orphaned data'),
  system: t('System data'),
  foreign: t('Foreign files'),
});

const RECLAIM = 'mts cluster space --reclaim ALIAS';

/**
 * The command that frees the space of each category, as `mts cluster space` suggests it. `BUCKET` stays a placeholder,
 * so that a command that is pasted unchanged cannot delete versions by accident.
 */
const COMMANDS: Readonly<Partial<Record<SpaceCategory, string>>> = {
  noncurrent: 'mts ilm rule add --noncurrent-expire-days DAYS ALIAS/BUCKET',
  uploads: 'mts rm --incomplete -r --force ALIAS/BUCKET',
  quarantine: 'mts admin quarantine empty ALIAS',
  leftovers: RECLAIM,
  caches: RECLAIM,
  orphaned: RECLAIM,
};

const remarks = (): Partial<Record<SpaceCategory, string>> => ({
  current: t('Delete objects, or add a lifecycle rule.'),
  parity: t('Freed with its versions.'),
  overhead: t('Freed with its versions.'),
  temporary: t('Removed by the server.'),
  foreign: t('These may be the objects of another deployment. mts leaves them alone.'),
});

export function DiskSpace(): JSX.Element {
  const { value, error } = useLoad((signal) => adminGet<SpaceReport>('mts/space', {}, signal), 'space', EVERY_MS);
  return (
    <section>
      {error !== undefined && <Problem error={error} />}
      {value !== undefined && <Shares report={value} />}
    </section>
  );
}

function Shares({ report: { counted, drives } }: { readonly report: SpaceReport }): JSX.Element {
  if (counted === undefined) return <p>{t('The disk space has not been counted.')}</p>;
  const [names, advice] = [labels(), remarks()];
  // The percentages leave out `remainder`, the used space of the file systems that no other category explains. On a
  // disk that is shared with other programs, it would dwarf the other categories.
  const own = counted.categories.flatMap(({ category, bytes }) =>
    category === 'remainder' || bytes <= 0 ? [] : { category, bytes },
  );
  const ownBytes = sum(own.map(({ bytes }) => bytes));
  const remainder = counted.categories.find(({ category }) => category === 'remainder')?.bytes ?? 0;
  return (
    <>
      <Table
        columns={[
          t('Used by'),
          { title: t('Size'), class: 'number' },
          { title: '%', isHidden: true },
          { title: t('To free space'), class: 'narrow-out' },
        ]}
      >
        {own.map(({ category, bytes }) => (
          <tr key={category}>
            <td>{names[category]}</td>
            <td class="number">{size(bytes)}</td>
            <td>
              {percent(bytes, ownBytes)} <Meter label={names[category]} value={bytes / ownBytes} />
            </td>
            <td class="narrow-out wrap">{advice[category] ?? <code>{COMMANDS[category]}</code>}</td>
          </tr>
        ))}
      </Table>
      {remainder > 0 && (
        <p class="hint">
          {t('Another {size} is file system metadata, files outside the drives, or files that could not be read.', {
            size: size(remainder),
          })}
        </p>
      )}
      {counted.buckets.length > 0 && <BucketShares buckets={counted.buckets} />}
      <p class="hint">
        {t('Counted {age} ago, on {counted} of {drives|drive|drives}. For details, run mts cluster space.', {
          age: duration(counted.ageMs),
          counted: counted.drives,
          drives,
        })}
      </p>
    </>
  );
}

/** The largest buckets. */
function BucketShares({ buckets }: Pick<Counted, 'buckets'>): JSX.Element {
  const names = labels();
  const shown = buckets.slice(0, BUCKETS_MAX);
  const kinds = BUCKET_COLUMNS.filter((kind) => shown.some((one) => one[kind] !== 0));
  return (
    <section class="set">
      <h2>{t('Largest buckets')}</h2>
      <Table
        columns={[
          t('Bucket'),
          { title: t('Total'), class: 'number' },
          ...kinds.map((kind) => ({ title: names[kind], class: 'number narrow-out' })),
        ]}
      >
        {shown.map((one) => (
          <tr key={one.bucket}>
            <th scope="row" class="wrap">
              {one.bucket}
            </th>
            <td class="number">{size(one.bytes)}</td>
            {kinds.map((kind) => (
              <td key={kind} class="number narrow-out">
                {size(one[kind])}
              </td>
            ))}
          </tr>
        ))}
      </Table>
    </section>
  );
}
