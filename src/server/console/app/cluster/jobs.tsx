/** Background jobs: progress, failed items, cancel and resume. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { JobDetails, JobSummary } from '../../../../shared/client/admin/job-types.js';
import { adminGet, adminRequest } from '../base/admin.js';
import { count, duration, rate, size, time } from '../base/format.js';
import { useAction, useLoad } from '../base/load.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { Meter } from '../ui/meter.js';
import { Empty, Pending, Problem, Waiting } from '../ui/notes.js';
import { Table } from '../ui/table.js';

const EVERY_MS = 3000;

type State = JobSummary['state'] | JobDetails['tasks'][number]['state'];

const stateText = (state: State): string =>
  ({
    waiting: t('Waiting'),
    running: t('Running'),
    canceling: t('Canceling'),
    completed: t('Completed'),
    failed: t('Failed'),
    canceled: t('Canceled'),
  })[state];

export function Jobs(): JSX.Element {
  const { value, error, reload } = useLoad(
    (signal) => adminGet<{ readonly jobs: readonly JobSummary[] }>('mts/jobs', {}, signal),
    'jobs',
    EVERY_MS,
  );
  if (value === undefined) return error === undefined ? <Waiting /> : <Problem error={error} />;
  const jobs = [...value.jobs].sort((a, b) => Number(a.ended !== undefined) - Number(b.ended !== undefined));
  return (
    <>
      {error !== undefined && <Problem error={error} />}
      {jobs.length === 0 && <Empty title={t('No jobs')} />}
      {jobs.map((job) => (
        <Job key={job.id} job={job} reload={reload} />
      ))}
    </>
  );
}

function Job({ job, reload }: { readonly job: JobSummary; readonly reload: () => Promise<unknown> }): JSX.Element {
  const { id, state, percent, done, failed, etaSeconds, started } = job;
  const [isToggledOpen, setOpen] = useState<boolean>();
  // The details start open if the job or any of its objects has failed, because they show what failed and why.
  const isOpen = isToggledOpen ?? (state === 'failed' || failed.objects > 0);
  const action = useAction();
  const change = async (verb: 'cancel' | 'resume'): Promise<void> => {
    await adminRequest('POST', `mts/jobs/${verb}`, { id });
    await reload();
  };
  const cancel = (): void =>
    confirmAction({
      title: t('Cancel this job?'),
      action: t('Cancel job'),
      read: async (signal) => {
        // The dialog calls `read` again on confirmation, and cancels the job only if the result is unchanged. The
        // progress changes all the time, so it must not be part of the result.
        const current = await adminGet<JobDetails>('mts/jobs/status', { id }, signal);
        return [current.started, current.state];
      },
      subject: () => `${id} ${job.description}`,
      consequences: () => [t('Finished work is not undone. The job can be resumed later.')],
      run: () => change('cancel'),
    });
  return (
    <section class="set" aria-label={id}>
      <h2 class="wrap">{id}</h2>
      <p class="wrap">
        <b>{stateText(state)}</b> {percent !== undefined && state !== 'completed' && `${percent} % `}
        <span class="hint">· {job.description}</span>
      </p>
      {percent !== undefined && state !== 'completed' && (
        <Meter
          label={t('Progress of {name}', { name: id })}
          value={percent / 100}
          tone={failed.objects > 0 ? 'bad' : 'good'}
        />
      )}
      <p class="hint">
        {t('{count|version|versions} ({size}) done, {failed} failed', {
          count: done.objects,
          size: size(done.bytes),
          failed: failed.objects,
        })}
        {job.rate.objects > 0 && ` · ${count(job.rate.objects)}/s · ${rate(job.rate.bytes)}`}
        {etaSeconds !== undefined && ` · ${t('{time} remaining', { time: duration(etaSeconds * 1000) })}`}
        {started !== undefined && ` · ${t('Started {time}', { time: time(started) })}`}
      </p>
      <p>
        <button type="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {t('Details')}
        </button>{' '}
        {job.canCancel && (
          <button type="button" class="danger" onClick={cancel}>
            {t('Cancel job')}
          </button>
        )}
        {job.canResume && (
          <button type="button" disabled={action.isBusy} onClick={() => action.run(() => change('resume'))}>
            {t('Resume')}
          </button>
        )}
      </p>
      {action.error !== undefined && <Problem error={action.error} />}
      {isOpen && <Details job={job} />}
    </section>
  );
}

function Details({ job: { id, ended } }: { readonly job: JobSummary }): JSX.Element {
  const loaded = useLoad(
    (signal) => adminGet<JobDetails>('mts/jobs/status', { id }, signal),
    id,
    ended === undefined ? EVERY_MS : undefined,
  );
  const { value, error } = loaded;
  if (value === undefined) return <Pending of={loaded} />;
  return (
    <>
      {error !== undefined && <Problem error={error} />}
      {value.error !== undefined && <p role="status">{value.error}</p>}
      <Table columns={[t('Erasure set'), t('Status'), t('Node'), { title: t('Versions'), class: 'number' }]}>
        {value.tasks.map(({ poolIndex, setIndex, state, node, done }) => (
          <tr key={`${poolIndex}-${setIndex}`}>
            <th scope="row">{t('Pool {pool}, erasure set {set}', { pool: poolIndex + 1, set: setIndex + 1 })}</th>
            <td>{stateText(state)}</td>
            <td class="wrap">{node || '–'}</td>
            <td class="number">{count(done.objects)}</td>
          </tr>
        ))}
      </Table>
      {value.failures.length > 0 && (
        <Table columns={[t('Failed object'), t('Reason')]}>
          {value.failures.map(({ bucket, key, versionId = '', reason }, index) => (
            <tr key={index}>
              <th scope="row" class="wrap">
                {bucket}/{key} <span class="hint">{versionId}</span>
              </th>
              <td class="wrap">{reason}</td>
            </tr>
          ))}
        </Table>
      )}
    </>
  );
}
