/** What uses the drives' space, as the scanner last counted it. */
import type { JSX } from 'preact';
import type { SpaceCategory, SpaceReport } from '../../../../shared/space/index.js';
import { adminGet } from '../base/admin.js';
import { duration, size } from '../base/format.js';
import { useLoad } from '../base/load.js';
import { t } from '../base/text.js';
import { Meter } from '../ui/meter.js';
import { Problem } from '../ui/notes.js';
import { Table } from '../ui/table.js';

const EVERY_MS = 15_000;

const labels = (): Record<SpaceCategory, string> => ({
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
  remainder: t('Remainder'),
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
  const names = labels();
  return (
    <>
      <Table columns={[t('Used by'), { title: t('Size'), class: 'number' }, { title: '%', isHidden: true }]}>
        {counted.categories
          .filter(({ bytes }) => bytes > 0)
          .map(({ category, bytes }) => (
            <tr key={category}>
              <td>{names[category]}</td>
              <td class="number">{size(bytes)}</td>
              <td>
                <Meter label={names[category]} value={bytes / counted.used.bytes} />
              </td>
            </tr>
          ))}
      </Table>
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
