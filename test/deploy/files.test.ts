// @module-tag system
/** What deploy/ ships, checked by the tools that will read it. nginx itself checks nginx.conf: see e2e/cluster/balanced.test.ts. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';

import { findServiceFile } from '../../src/shared/service/index.js';
import { splitWords } from '../../src/server/main/settings/index.js';

const root = join(import.meta.dirname, '../..');
const deploy = (name: string): string => join(root, 'deploy', name);

/** Runs a checker, and fails the test with its output if it complains. */
function expectNoComplaint(command: string, ...args: string[]): void {
  const { status, stdout, stderr, error } = spawnSync(command, args, { encoding: 'utf8' });
  expect(status, `${stdout}${stderr}${error?.message ?? ''}`).toBe(0);
}

describe('the systemd unit', () => {
  let folder: string;
  let unit: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'mts-test-unit-'));
    unit = join(folder, 'mts.service');
    // systemd checks that the program exists.
    writeFileSync(
      unit,
      readFileSync(deploy('mts.service'), 'utf8').replace('/usr/local/bin/mts', join(root, 'bin/run.js')),
    );
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it('is accepted by systemd', () => {
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', '--man=no', '--recursive-errors=no', unit], {
      encoding: 'utf8',
    });
    // systemd only warns about an unknown setting.
    expect([status, stderr]).toEqual([0, '']);
  });

  it('has an exposure level that systemd rates as OK', () => {
    expectNoComplaint('systemd-analyze', 'security', '--offline=yes', '--threshold=25', unit);
  });

  it('lets the server take at least 30 seconds to stop, which is its default shutdown timeout', () => {
    const seconds = Number(/^TimeoutStopSec=(\d+)$/m.exec(readFileSync(unit, 'utf8'))?.[1]);
    expect(seconds).toBeGreaterThanOrEqual(30);
  });

  it("leaves other users' processes visible, so that the server can refuse the drives of a running MinIO", () => {
    expect(readFileSync(unit, 'utf8')).not.toMatch(/^(?:ProtectProc|PrivatePIDs)=/m);
  });

  it('has settings that the server and format rebuild read', async () => {
    const settings = readFileSync(deploy('mts.default'), 'utf8');
    const volumes = ['http://node{1...3}:9000/mnt/drive{1...2}'];
    expect((await findServiceFile(() => Promise.resolve(Buffer.from(settings))))?.drives).toEqual(volumes);
    const value = (name: string): string | undefined => new RegExp(`^${name}=["'](.*)["']$`, 'm').exec(settings)?.[1];
    expect(splitWords(value('MINIO_VOLUMES'))).toEqual(volumes);
    expect(splitWords(value('MINIO_OPTS'))).toEqual(['--address', ':9000']);
  });
});

describe('the container files', () => {
  it('the Dockerfile has nothing that hadolint warns of', () => {
    expectNoComplaint(join(root, 'node_modules/.cache/test-python/bin/hadolint'), deploy('Dockerfile'));
  });

  it('no two services of the compose file build an image of the same name', () => {
    const { services } = parse(readFileSync(deploy('compose.yaml'), 'utf8'), { merge: true }) as {
      readonly services: Record<string, { readonly image?: string; readonly build?: object }>;
    };
    const built = Object.entries(services).flatMap(([name, { image = name, build }]) => (build ? image : []));
    expect(new Set(built).size).toBe(3);
  });

  it('the compose file conforms to the schema and rules of the Compose specification', () => {
    expectNoComplaint(
      process.execPath,
      join(root, 'node_modules/dclint/bin/dclint.cjs'),
      '--max-warnings',
      '0',
      deploy('compose.yaml'),
    );
  });
});
