/** Points the temporary directory of each test file to the run's tmpfs (tmpfs.ts), unless its subject is the disk. */
import { join, relative } from 'node:path';
import { expect } from 'vitest';

/** Tests of syncs, block devices, mount points on the root file system, and installations. */
const ON_DISK =
  /^(engine\/drive\/|cli\/doctor\/|deploy\/|release\/|e2e\/(crash|broken-drives|clients\/)|beside-minio\/doctor)/;

const tmpfs = process.env['MTS_TEST_TMPFS'];
if (tmpfs !== undefined) {
  if (ON_DISK.test(relative(join(import.meta.dirname, '../..'), expect.getState().testPath ?? '')))
    delete process.env['TMPDIR'];
  else process.env['TMPDIR'] = tmpfs;
}
