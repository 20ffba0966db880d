/** Status output shows what is known in full, and nothing else. */
import { expect, test } from 'vitest';
import { Admin } from '../../../src/shared/client/admin/admin.js';
import { DOCTOR_USER_AGENT, S3 } from '../../../src/shared/client/index.js';
import { clusterState } from '../../../src/shared/health/status/cluster-state.js';
import { DashboardFeed } from '../../../src/cli/operations/cluster/dashboard-feed.js';
import { startServer } from '../../../src/server/main/index.js';
import { frameOf } from '../../../src/cli/dashboard/frame.js';
import { plainText } from '../../../src/cli/dashboard/line.js';
import { clusterObject } from '../../../src/cli/views/admin/cluster-status.js';
import { healProgressLine, HealTally } from '../../../src/cli/views/admin/heal.js';
import type { HealResultItem } from '../../../src/shared/client/admin/types.js';
import { answer, withServer, type Reply } from '../../support/doubles/fake-server.js';
import { dashboard, request } from '../../support/doubles/dashboard-states.js';

test('the object count of a bucket that has not been scanned yet is null, not 0', async () => {
  await using server = await startServer();
  const { url, accessKey, secretKey } = server;
  const s3 = new S3({ name: 'x', url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });
  const admin = new Admin(s3);
  // The first scan cycle finds no buckets.
  await expect.poll(async () => (await admin.info()).objects, { timeout: 20_000 }).toEqual({ count: 0 });
  await s3.createBucket('bkt');
  await s3.put('bkt', 'key', Buffer.from('data'));
  const info = await admin.info();
  s3.transport.close();
  expect(clusterObject(clusterState({ info, nowMs: 0 }))).toMatchObject({
    buckets: 1,
    objects: null,
    usedByObjectsBytes: null,
  });
});

test.each([35, 65])('a dashboard of 160 x 50 shows drive paths of %i characters and long keys in full', (length) => {
  const drive = 'm1:9000/'.padEnd(length, 'd');
  const path = '/bucket/'.padEnd(150, 'k');
  const state = dashboard({
    columns: 160,
    rows: 50,
    drives: { 0: { endpoint: `http://${drive}` } },
    value: { errors: [request({ path })] },
  });
  const text = frameOf(state)
    .columns.flat()
    .flatMap(({ lines }) => lines.map((line) => plainText(line).trim()))
    .join('');
  expect(text).toContain(drive);
  expect(text).toContain(path);
});

test('the dashboard hides only the failed requests that the checks of `doctor` are expected to cause', async () => {
  const traced = (funcname: string, statuscode: number, agent: string, path = '/'): string =>
    JSON.stringify({
      funcname,
      path,
      http: { request: { headers: { 'User-Agent': [agent] } }, response: { statuscode } },
    });
  const lines = [
    traced('s3.Rejected', 403, DOCTOR_USER_AGENT),
    traced('s3.Rejected', 403, DOCTOR_USER_AGENT, '/bkt'),
    traced('s3.GetBucketPolicy', 404, DOCTOR_USER_AGENT),
    traced('s3.ListBuckets', 403, 'other'),
    traced('s3.GetBucketPolicy', 503, DOCTOR_USER_AGENT),
  ];
  const reply: Reply = (asked, response) => {
    if (asked.url.includes('err=true')) response.write(lines.join('\n'));
    else answer(404)(asked, response);
  };
  await withServer([reply], async (s3) => {
    const feed = new DashboardFeed(new Admin(s3));
    feed.listen();
    await expect.poll(() => feed.value.errors[0]?.status, { timeout: 20_000 }).toBe(503);
    feed.close();
    expect(feed.value.errors.map(({ status, path }) => `${status} ${path}`)).toEqual(['503 /', '403 /', '403 /bkt']);
  });
});

test('the progress line of a heal escapes the control characters in names', () => {
  const name = 'a\u001b[2J\n';
  const tally = new HealTally();
  tally.add({ type: 'object', bucket: 'b', object: name, before: {}, after: {} } as HealResultItem);
  const facts = { elapsedMs: 1, bytesPerSecond: 0, objectsTotal: undefined, width: 120, frame: 0 };
  expect(healProgressLine(tally, facts)).toContain('a\\u001b[2J\\n');
});
