/**
 * Differences between the server and its provisioning file appear in the log, in `doctor` and in a metric until they
 * are resolved.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { startServer } from '../../../src/server/main/start-server.js';
import { silentLog, type Log } from '../../../src/shared/base/index.js';
import { findingsOf, mtsOn, runFix } from '../../support/clients/run-doctor.js';
import { temporaryFolder } from '../../support/folders.js';
import { metricValues } from '../../support/servers/metric-values.js';
import { Site } from '../../support/servers/replication-site.js';

const rule = (ID: string): object => ({ ID, Status: 'Enabled', Filter: { Prefix: ID }, Expiration: { Days: 30 } });
const fileOf = (id: string, policies: readonly string[]): string =>
  JSON.stringify({
    buckets: [{ name: 'files', lifecycle: { Rules: [rule(id)] }, tags: { id } }],
    users: [{ accessKey: 'ann', secretKey: 'user-secret', policies }],
  });

it('a start skips a provisioned rule that needs a confirmation, applies the rest, and reports each difference until it is resolved', async () => {
  using folder = temporaryFolder('provisioning');
  const [drives, apply] = [[join(String(folder), 'drive')], join(String(folder), 'file.json')];
  writeFileSync(apply, fileOf('old', ['readwrite']));
  {
    await using first = await startServer({ drives, apply });
    const site = new Site(first);
    await site.put('files', 'key').finally(() => site.close());
  }
  writeFileSync(apply, fileOf('new', []));
  await (await startServer({ drives, apply })).close();
  const warn = vi.fn<Log['warn']>();
  await using server = await startServer({ drives, apply, log: { ...silentLog, warn } });
  const site = new Site(server);
  const reported = async (): Promise<object> => ({
    findings: (await findingsOf(server)).filter(({ check }) => check === 'provisioning'),
    metric: await metricValues(site.s3, 'mts_provisioning_differences'),
  });

  const [state] = (await mtsOn(server, ['export', '--json', 'srv'])).objects;
  expect(state).toMatchObject({ buckets: [{ tags: { id: 'new' } }], users: [{ policies: [] }] });
  expect(state).not.toHaveProperty('buckets.0.lifecycle');
  expect(warn).toHaveBeenCalledWith(
    expect.stringMatching(/^bucket files does not match .*needs a confirmation/),
    expect.objectContaining({ command: `mts apply ALIAS ${apply}` }),
  );
  expect(await reported()).toMatchObject({
    findings: [{ subject: 'bucket files', command: `mts apply srv ${apply}` }],
    metric: [1],
  });
  expect(await mtsOn(server, ['apply', '--yes', 'srv', apply])).toMatchObject({ code: 0 });
  expect(await reported()).toEqual({ findings: [], metric: [0] });

  expect(await mtsOn(server, ['admin', 'policy', 'attach', 'srv', 'readonly', '--user', 'ann'])).toMatchObject({
    code: 0,
  });
  const problem = 'it differs in policies; the next start sets it as in the file';
  expect(await reported()).toMatchObject({
    findings: [{ subject: 'user ann', problem, command: `mts apply srv ${apply}` }],
    metric: [1],
  });
  expect(warn).toHaveBeenLastCalledWith(`user ann does not match ${apply}: ${problem}`, expect.anything());
  await runFix(
    server,
    (await findingsOf(server)).find(({ check }) => check === 'provisioning')!,
  );
  expect(await reported()).toEqual({ findings: [], metric: [0] });
  site.close();
});
