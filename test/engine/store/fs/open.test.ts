import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { parseDriveArguments, type ClusterLayout } from '../../../../src/engine/cluster/index.js';
import { systemHosts } from '../../../../src/shared/net/index.js';
import { findFsDrive } from '../../../../src/engine/store/index.js';
import { unpackFixture } from '../../../support/fixtures/fixture.js';

describe('findFsDrive', () => {
  let root: string;
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'mts-test-fs-'));
  });
  afterEach(() => {
    rmSync(root, { recursive: true });
  });

  const layoutOf = (...names: string[]): Promise<ClusterLayout> =>
    parseDriveArguments(
      names.map((name) => join(root, name)),
      { listen: { host: '127.0.0.1', port: 0 }, hosts: systemHosts, setDriveCount: undefined },
    );

  it('finds a single drive', async () => {
    const [drive] = unpackFixture('2017-fs', root).drives;
    expect(await findFsDrive(await layoutOf(relative(root, drive!)))).toMatchObject({ path: drive });
  });

  it('does not probe several drives, because one of them may hang', async () => {
    mkdirSync(join(root, 'd4/.minio.sys'), { recursive: true });
    // Opening a named pipe hangs until somebody writes to it.
    execFileSync('mkfifo', [join(root, 'd4/.minio.sys/format.json')]);
    expect(await findFsDrive(await layoutOf('d1', 'd2', 'd3', 'd4'))).toBeUndefined();
  });
});
