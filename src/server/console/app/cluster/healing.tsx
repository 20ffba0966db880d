/** Healing progress, manual healing and the quarantine, where the server keeps versions with too few shards to read. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { sum } from '../../../../shared/base/values.js';
import type { DriveView } from '../../../../shared/health/status/cluster-views.js';
import type { JobSummary } from '../../../../shared/client/admin/job-types.js';
import type { QuarantinedItem } from '../../../../shared/client/admin/types.js';
import { adminGet, listBuckets, adminRequest } from '../base/admin.js';
import { useCell } from '../base/cell.js';
import { duration, rate, size, time } from '../base/format.js';
import { useAction, useLoad, type Loaded } from '../base/load.js';
import { session } from '../base/session.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { Checkbox, Select } from '../ui/controls.js';
import { Icon } from '../ui/icon.js';
import { Meter } from '../ui/meter.js';
import { Empty, Problem, showToast, Waiting } from '../ui/notes.js';
import { Table } from '../ui/table.js';
import { healRun, startHeal, type HealRun } from './heal-run.js';
import type { ClusterSnapshot } from './state.js';

export function Healing({ now }: { readonly now: Loaded<ClusterSnapshot> }): JSX.Element {
  const { value, error } = now;
  if (value === undefined) return error === undefined ? <Waiting /> : <Problem error={error} />;
  const drives = value.state.sets.flatMap((set) => set.drives).filter(({ healing }) => healing !== undefined);
  const backgrounds = (value.info.servers ?? []).flatMap(({ mts }) => mts?.background ?? []);
  const total = (of: (one: (typeof backgrounds)[number]) => number): number => sum(backgrounds.map(of));
  if (value.state.drivesOnline + value.state.drivesOffline === 1)
    return <Empty title={t('Healing is not available on a single drive, which has no parity.')} />;
  const problem = error ?? value.problem;
  return (
    <>
      {problem !== undefined && <Problem error={problem} />}
      <section class="set">
        <h2>{t('Drives being healed')}</h2>
        {drives.length === 0 && problem === undefined ? (
          <p class="hint">{t('None. Replaced and reconnected drives are healed automatically.')}</p>
        ) : (
          drives.map((drive) => <HealingDrive key={drive.endpoint} drive={drive} />)
        )}
        <FinishedRebuilds />
      </section>
      <section class="set">
        <h2>{t('Background healing')}</h2>
        <p>
          {t('{items|object|objects} ({size}) healed since server start, {queued} queued, {failed} failed.', {
            items: total(({ itemsHealed }) => itemsHealed),
            size: size(total(({ bytesHealed }) => bytesHealed)),
            queued: total(({ queued }) => queued),
            failed: total(({ itemsFailed }) => itemsFailed),
          })}
        </p>
      </section>
      <HealNow />
      <Quarantine />
    </>
  );
}

function HealingDrive({ drive }: { readonly drive: DriveView }): JSX.Element {
  const { healing, endpoint } = drive;
  const { percent, itemsHealed = 0, itemsFailed = 0, bytesPerSecond = 0, remainingMs, current = '' } = healing ?? {};
  return (
    <div class="healing-drive">
      <p>
        <b class="code">{endpoint}</b>{' '}
        <span class="healed">{percent === undefined ? '–' : `${Math.floor(percent)} %`}</span>
      </p>
      <Meter label={t('Healing progress of {name}', { name: endpoint })} value={(percent ?? 0) / 100} tone="good" />
      <p class="hint">
        {t('{count|version|versions} healed, {failed} failed', { count: itemsHealed, failed: itemsFailed })}
        {bytesPerSecond > 0 && ` · ${rate(bytesPerSecond)}`}
        {remainingMs !== undefined && ` · ${t('{time} remaining', { time: duration(remainingMs) })}`}
        {current !== '' && ` · ${current}`}
      </p>
    </div>
  );
}

const REBUILDS_EVERY_MS = 4000;

/** Lists the finished drive rebuilds. Their objects are not included in the totals under "Background healing". */
function FinishedRebuilds(): JSX.Element {
  const { value, error } = useLoad(
    (signal) => adminGet<{ readonly jobs: readonly JobSummary[] }>('mts/jobs', {}, signal),
    'rebuilds',
    REBUILDS_EVERY_MS,
  );
  return (
    <>
      {error !== undefined && <Problem error={error} />}
      {value?.jobs.map(
        ({ id, kind, description, ended, done, failed }) =>
          kind === 'heal' &&
          ended !== undefined && (
            <p key={id} class="wrap">
              <b class="code">{description.replace(/^drive /, '')}</b>{' '}
              {t('Rebuilt {time}: {count|version|versions} ({size}), {failed} failed.', {
                time: time(ended),
                count: done.objects,
                size: size(done.bytes),
                failed: failed.objects,
              })}
            </p>
          ),
      )}
    </>
  );
}

/** Heals objects now, instead of waiting for the scanner. */
function HealNow(): JSX.Element {
  const buckets = useLoad(listBuckets, 'buckets');
  const [bucket, setBucket] = useState('');
  const [isDeep, setDeep] = useState(false);
  const run = useCell(healRun);
  const action = useAction();
  const start = (event: Event): void => {
    event.preventDefault();
    action.run(() => startHeal(bucket, isDeep));
  };
  return (
    <section class="set">
      <h2>{t('Manual healing')}</h2>
      <p class="hint">
        {t('The scanner heals objects in the background. Start healing here to check all objects now.')}
      </p>
      <form class="joined" onSubmit={start}>
        <Select
          label={t('Bucket')}
          value={bucket}
          options={[['', t('All buckets')], ...(buckets.value ?? []).map(({ name }) => [name, name] as const)]}
          onChange={setBucket}
        />
        <Checkbox label={t('Deep scan (detects bitrot)')} value={isDeep} onChange={setDeep} />
        <button type="submit" disabled={action.isBusy}>
          <Icon name="heal" /> {t('Start healing')}
        </button>
      </form>
      {buckets.error !== undefined && <Problem error={buckets.error} />}
      {action.error !== undefined && <Problem error={action.error} />}
      {run !== null && run.user === session.value?.user && <HealResults run={run} />}
    </section>
  );
}

function HealResults({ run }: { readonly run: HealRun }): JSX.Element {
  const { summary, detail, looked, healed, failed, missed, failures } = run;
  return (
    <div role="status">
      <p>
        <b>{summary === 'running' ? t('Healing…') : summary === 'finished' ? t('Finished.') : t('Stopped.')}</b>{' '}
        {t('{looked} checked, {healed} healed, {failed} still degraded.', { looked, healed, failed })} {detail}
      </p>
      {missed > 0 && (
        <p class="problem">
          <Icon name="warning" />
          <span>
            {t(
              'These totals lack {count|result|results} that went to another client or to a lost connection. Heal again for complete totals.',
              { count: missed },
            )}
          </span>
        </p>
      )}
      <ul class="hint">
        {failures.map((item) => (
          <li key={item.resultId}>
            {item.bucket}/{item.object}: {item.detail || t('drives are offline')}
          </li>
        ))}
      </ul>
    </div>
  );
}

const listQuarantine = (signal?: AbortSignal): Promise<readonly QuarantinedItem[]> =>
  adminGet('mts/quarantine', {}, signal);

/** The most quarantine IDs that one delete request carries, so that its body stays within the size limit. */
const IDS_MAX = 2000;

function Quarantine(): JSX.Element {
  const { value, error, reload } = useLoad(listQuarantine, 'quarantine');
  const action = useAction();
  const restore = ({ id }: QuarantinedItem): void =>
    action.run(async () => {
      await adminRequest('POST', 'mts/quarantine/restore', { id });
      showToast(t('Restored.'));
      await reload();
    });
  const empty = (): void =>
    confirmAction({
      title: t('Empty the quarantine?'),
      action: t('Delete'),
      read: async (signal) => (await listQuarantine(signal)).map(({ id }) => id).sort(),
      consequences: (seen) => [
        t('This permanently deletes {count|entry|entries} and cannot be undone.', { count: seen.length }),
      ],
      run: async (_, seen) => {
        const ids = [...seen];
        while (ids.length > 0) await adminRequest('POST', 'mts/quarantine/delete', {}, { ids: ids.splice(0, IDS_MAX) });
        await reload();
      },
    });
  return (
    <section class="set">
      <h2>{t('Quarantine')}</h2>
      <p class="hint">
        {t('Dangling versions, which have too few shards to be read, are kept here until you restore or delete them.')}
      </p>
      {error !== undefined && <Problem error={error} />}
      {action.error !== undefined && <Problem error={action.error} />}
      {value?.length === 0 && <p>{t('The quarantine is empty.')}</p>}
      {value !== undefined && value.length > 0 && (
        <>
          <Table
            columns={[
              t('Object'),
              { title: t('Size'), class: 'number' },
              { title: t('Quarantined'), class: 'narrow-out' },
              { title: t('Restore'), isHidden: true },
            ]}
          >
            {value.map((item) => (
              <tr key={item.id}>
                <th scope="row" class="wrap">
                  {item.bucket}/{item.object}
                  <span class="hint"> {item.reason}</span>
                </th>
                <td class="number">{size(item.size)}</td>
                <td class="narrow-out">{time(item.quarantined)}</td>
                <td class="last">
                  <button type="button" class="quiet" disabled={action.isBusy} onClick={() => restore(item)}>
                    {t('Restore')}
                  </button>
                </td>
              </tr>
            ))}
          </Table>
          <button type="button" class="danger" onClick={empty}>
            {t('Empty quarantine')}
          </button>
        </>
      )}
    </section>
  );
}
