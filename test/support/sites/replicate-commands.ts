/** The `replicate` commands, for a source that runs mts or MinIO. */
import { expect } from 'vitest';

import { runMts, spawnMts, type Ended } from '../clients/mts.js';
import { expectSameVersions } from './scenarios.js';
import { BUCKET, WAIT, type TestSite } from './site.js';

async function commandsOf(
  source: TestSite,
  target: TestSite,
  bucket: string,
): Promise<(...words: string[]) => Promise<Ended>> {
  for (const { s3 } of [source, target]) {
    await s3.createBucket(bucket);
    await s3.setVersioning(bucket, 'Enabled');
  }
  return (...words) => runMts(words, { ...source.alias, ...target.alias });
}

export async function replicateCommands(source: TestSite, target: TestSite): Promise<void> {
  const mts = await commandsOf(source, target, BUCKET);
  const url = `${source.name}/${BUCKET}`;
  const remote = ['--remote-bucket', `${target.name}/${BUCKET}`];

  const mistyped = await mts('replicate', 'add', url, ...remote, '--replicate', 'delete-markers');
  expect(mistyped).toMatchObject({ code: 1, stderr: expect.stringContaining('delete-marker') as string });
  const wrongSecret = target.server.url.replace('//', `//${target.root.accessKey}:wrong/secret@`);
  const refused = await mts('replicate', 'add', url, '--remote-bucket', `${wrongSecret}/${BUCKET}`);
  expect(refused.code).toBe(1);
  expect(refused.stderr).not.toContain('wrong/secret');

  const added = await mts('replicate', 'add', url, ...remote, '--id', 'all', '--json');
  expect(added.objects).toEqual([{ op: 'add', status: 'success', url, id: 'all' }]);
  await source.put('one');
  await expectSameVersions(source, target, 1);
  expect((await mts('replicate', 'status', url)).stdout).toContain(`${new URL(target.server.url).host}/${BUCKET}`);
  expect((await mts('replicate', 'resync', 'start', url)).stdout).toMatch(/started for .* with ID \S+/);
  await expect.poll(async () => (await mts('replicate', 'resync', 'status', url)).stdout, WAIT).toContain('Resync ID');

  expect((await mts('replicate', 'status', url, '--backlog', 'all')).stdout).toContain('Recent failures: 0');

  const change = ['--tags', 'a=1&b=2', '--replicate', 'existing-objects', '--priority', '7', '--sync', 'enable'];
  expect(await mts('replicate', 'update', `${url}/logs/`, '--id', 'all', ...change)).toMatchObject({ code: 0 });
  const listed = (await mts('replicate', 'list', url)).stdout;
  expect(listed).toMatch(
    /Priority: 7\n.*\n.*enabled\n  Prefix: logs\/\n  Tags: a=1&b=2\n.*existing-objects\n  Mode: synchronous/,
  );

  const exported = (await mts('replicate', 'export', url)).stdout;
  const importing = spawnMts(['replicate', 'import', url], source.alias, 'pipe');
  importing.stdin?.end(exported.replace('"Priority":7', '"Priority":8'));
  expect(await new Promise((resolve) => importing.once('close', resolve))).toBe(0);
  expect((await mts('replicate', 'list', url, '--json')).objects).toMatchObject([
    { rule: { ID: 'all', Priority: 8, Filter: { And: { Prefix: 'logs/', Tags: [{ Key: 'a' }, { Key: 'b' }] } } } },
  ]);

  expect((await mts('replicate', 'remove', url, '--id', 'al')).stderr).toContain('`al` does not exist');
  expect(await mts('replicate', 'remove', url, '--id', 'all')).toMatchObject({ code: 0 });
  expect(await source.setting('replication')).toBe('');
  expect(await source.admin.targets(BUCKET)).toEqual([]);

  // As in mc, a new rule has metadata-sync even if the list omits it.
  await mts('replicate', 'add', url, ...remote, '--id', 'some', '--replicate', 'delete');
  expect((await mts('replicate', 'list', url, '--status', 'Enabled', '--json')).objects).toMatchObject([
    {
      rule: {
        DeleteMarkerReplication: { Status: 'Disabled' },
        SourceSelectionCriteria: { ReplicaModifications: { Status: 'Enabled' } },
      },
    },
  ]);
  expect(await mts('replicate', 'remove', url, '--id', 'some')).toMatchObject({ code: 0 });
}

/** Stops the target. */
export async function replicationLag(source: TestSite, target: TestSite): Promise<void> {
  const mts = await commandsOf(source, target, 'lagging');
  const url = `${source.name}/lagging`;
  await mts('replicate', 'add', url, '--remote-bucket', `${target.name}/lagging`);
  await target.server.end('SIGKILL');
  await source.put('waiting', 'lagging');
  await expect
    .poll(async () => (await mts('replicate', 'status', url)).stdout, WAIT)
    .toMatch(/Link: offline\n[^]*Backlog: 1 change \(32 B\), oldest [^]*Last error: /);
  expect((await mts('replicate', 'backlog', url, '--full', '--json')).objects).toMatchObject([{ object: 'waiting' }]);
  const status = await mts('cluster', 'status', '--all', source.name);
  expect(status.stdout).toMatch(/Replication\n.*offline +1 bucket +lag .* 1 change, 32 B/);
  expect(status.code).toBe(0);
}
