/**
 * `admin heal --upgrade-parity`: starts the server's job that raises the parity of existing objects, or attaches to it
 * if it is already running, and waits until it ends.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { UsageError } from '../../../shared/base/index.js';
import { loadAdmin, type JobDetails } from '../../../shared/client/index.js';
import { Failure, failWith } from '../command/failure.js';
import type { AdminTarget } from './admin-command.js';
import { loadJobsView } from '../../views/index.js';

const POLL_MS = 500;
const REFUSED_FLAGS = 'dry-run scan remove force force-stop pool set verbose all-drives rewrite storage-class'.split(
  ' ',
);

interface UpgradeOutput {
  readonly signal: AbortSignal;
  readonly say: (object: object, text: string) => void;
  readonly note: (object: object, text: string) => void;
}

/** Throws a Failure unless the job completes. */
export async function upgradeParity(
  { admin, alias, path }: AdminTarget,
  flags: Readonly<Record<string, unknown>>,
  { signal, say, note }: UpgradeOutput,
): Promise<void> {
  const refused = REFUSED_FLAGS.find((name) => (name === 'scan' ? flags[name] !== 'normal' : Boolean(flags[name])));
  if (refused !== undefined)
    throw new UsageError(
      `--${refused} cannot be combined with --upgrade-parity.`,
      '`mts cluster status` counts the versions by parity, and `mts admin jobs cancel` stops an upgrade.',
    );
  const jobs = new (await loadAdmin()).JobsClient(admin.s3);
  const [bucket = '', ...prefix] = path.split('/');
  const id = await jobs.upgradeParity(bucket, prefix.join('/')).catch(failWith('Unable to upgrade the parity.'));
  const status = `\`mts admin jobs status ${alias} ${id}\``;
  note(
    { status: 'success', id },
    `Waiting for the job, which continues after Ctrl-C. For its progress, run ${status}.`,
  );
  const read = (): Promise<JobDetails> =>
    jobs.status(id, signal).catch(failWith(`Unable to follow the job, which continues; see ${status}.`));
  let job = await read();
  for (let noted: string | undefined; job.state === 'running' || job.state === 'canceling'; job = await read()) {
    if (job.error !== undefined && job.error !== noted) note({ status: 'waiting', id, reason: job.error }, job.error);
    noted = job.error ?? noted;
    await sleep(POLL_MS, undefined, { signal });
  }
  const { jobText } = await loadJobsView();
  say({ status: 'success', ...job }, await jobText(job));
  if (job.state !== 'completed') throw new Failure(`The job ended as ${job.state}.`);
}
