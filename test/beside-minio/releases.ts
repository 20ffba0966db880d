/** The releases of MinIO from which a migration is tested. */
import { execFileSync } from 'node:child_process';

import { MINIO } from './servers.js';

const older = (process.env['MTS_OLDER_MINIOS'] ?? '').split(':').filter((path) => path !== '');

/** The oldest is first. A build without a date sorts after all dates. */
export const RELEASES: readonly { readonly program: string; readonly date: string }[] = [...older, MINIO].map(
  (program) => ({
    program,
    date: /\d{4}-\d\d-\d\d/.exec(execFileSync(program, ['--version'], { encoding: 'utf8' }))?.[0] ?? 'latest',
  }),
);
