/** Each feature stops, with the reason, at a stored document that it cannot read, and leaves the document unchanged. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';

import type { JobKind } from '../../../src/engine/jobs/index.js';
import { documentsOf } from '../../../src/engine/store/documents.js';
import { createStore, type Store } from '../../../src/engine/store/index.js';
import { TierJournal } from '../../../src/engine/store/tier/journal.js';
import { fastPause } from '../../support/drives/healing-setup.js';
import { TestSet, content } from '../../support/drives/test-set.js';
import { until, WAIT_MS } from '../../support/wait.js';
import { SETUP } from '../../support/doubles/held-lock.js';

type Damage = (document: string) => string;

const DAMAGE: readonly [name: string, damage: Damage, message: string][] = [
  ['truncated', (text) => text.slice(0, -9), 'is corrupt'],
  ['missing its fields', () => '{"version":1}', 'is corrupt'],
  ['newer', (text) => JSON.stringify({ ...(JSON.parse(text) as object), version: 2 }), 'has version 2'],
];
const REQUEST = { kind: 'test', params: { bucket: 'bucket' }, description: 'test' };
const WAIT = { timeout: WAIT_MS, interval: 20 };

async function setUp() {
  const testSet = await TestSet.begin(2);
  const objects = documentsOf(testSet.context);
  const stores: Store[] = [];
  const logged: string[] = [];
  const job = { runs: 0, isBlocked: false };
  const kind: JobKind<{ readonly bucket: string }, number> = {
    paramsSchema: (v) => v.openFields({ bucket: v.string() }),
    stateSchema: (v) => v.number(),
    async run(task) {
      task.state = ++job.runs;
      await until(() => !job.isBlocked || task.signal.aborted);
    },
  };
  const stop = async (): Promise<void> => {
    for (const store of stores.splice(0)) {
      await Promise.all([store.jobs.close(), store.healing.close()]);
      await store.idle();
    }
  };
  onTestFinished(async () => {
    await stop();
    await testSet[Symbol.asyncDispose]();
  });
  const start = (): Store => {
    const record = (_: string, fields?: Record<string, unknown>): void => void logged.push(String(fields?.['reason']));
    const log = { info: () => undefined, warn: record, error: record };
    const store = createStore({ ...testSet.context, log, schedule: fastPause, scannerCycleMs: () => 1000 });
    store.jobs.register('test', () => Promise.resolve(kind));
    store.jobs.open();
    stores.push(store);
    return store;
  };
  const read = async (path: string): Promise<string> => Buffer.from((await objects.read(path))!).toString();
  /** Damages a document. The result checks that it is still as damaged, and repairs it. */
  const damage = async (path: string, change: Damage): Promise<() => Promise<void>> => {
    const original = await read(path);
    expect(JSON.parse(original)).toMatchObject({ version: 1 });
    await objects.write(path, Buffer.from(change(original)), SETUP);
    await testSet.idle();
    return async () => {
      expect(await read(path)).toBe(change(original));
      await objects.write(path, Buffer.from(original), SETUP);
    };
  };
  /** A job that has saved a checkpoint, on a node that was then stopped. */
  const interruptedJob = async (): Promise<{ readonly id: string; readonly folder: string }> => {
    job.isBlocked = true;
    const { id } = await start().jobs.start(REQUEST);
    await until(() => job.runs === 1);
    await stop();
    job.isBlocked = false;
    const { jobs } = JSON.parse(await read('mts/jobs/index.json')) as { jobs: [{ run: string }] };
    return { id, folder: `mts/jobs/${jobs[0].run}` };
  };
  const isLogged = (text: string): Promise<true> => until(() => logged.some((line) => line.includes(text)));
  return { testSet, job, start, stop, damage, interruptedJob, isLogged };
}

describe.each(DAMAGE)('a stored document that is %s', (_, change, message) => {
  it('stops all jobs if it is the job index', async () => {
    const { job, start, damage, interruptedJob, isLogged } = await setUp();
    const { id } = await interruptedJob();
    const repair = await damage('mts/jobs/index.json', change);
    const { jobs } = start();
    const reason = `mts/jobs/index.json ${message}`;
    await isLogged(reason);
    await expect(jobs.list()).rejects.toThrow(reason);
    await expect(jobs.start(REQUEST)).rejects.toThrow(reason);
    await expect(jobs.cancel(id)).rejects.toThrow(reason);
    expect(job.runs).toBe(1);
    await repair();
    await expect.poll(() => jobs.status(id), WAIT).toMatchObject({ state: 'completed' });
  });

  it.each(['params.json', '0-0.json'])(
    "stops only its own job, until it is repaired, if it is that job's %s",
    async (file) => {
      const { job, start, damage, interruptedJob, isLogged } = await setUp();
      const { id, folder } = await interruptedJob();
      const repair = await damage(`${folder}/${file}`, change);
      const { jobs } = start();
      await isLogged(`${file} ${message}`);
      const other = await jobs.start(REQUEST);
      await expect.poll(() => jobs.status(other.id), WAIT).toMatchObject({ state: 'completed' });
      expect(job.runs).toBe(2);
      expect((await jobs.list()).find((one) => one.id === id)?.error).toContain(`${file} ${message}`);
      await repair();
      await expect.poll(() => jobs.status(id), WAIT).toMatchObject({ state: 'completed', error: '' });
    },
  );

  it("stops the scanner, until it is repaired, if it is the scanner's state", async () => {
    const { testSet, start, stop, damage, isLogged } = await setUp();
    await testSet.put('key', content(10));
    const first = start().healing;
    first.start();
    await until(() => first.scanner().cycle > 0);
    await stop();
    const repair = await damage('mts/scanner.json', change);
    const { healing } = start();
    healing.start();
    await isLogged(`mts/scanner.json ${message}`);
    expect((await healing.scannerJob())?.error).toContain(`mts/scanner.json ${message}`);
    expect(healing.usage().buckets.get('bucket')).toMatchObject({ objects: 1 });
    await repair();
    await until(() => healing.scanner().cycle > first.scanner().cycle);
  });

  it('fails to be read with the reason, until it is repaired, if it is an entry of the tier journal', async () => {
    const { testSet, damage } = await setUp();
    const journal = new TierJournal(testSet.context);
    const location = { tier: 'COLD', object: 'remote', versionId: '' };
    const entry = { kind: 'upload', bucket: 'bucket', key: 'key', size: 1, place: location } as const;
    const path = await journal.add(entry);
    const repair = await damage(path, change);
    await expect(journal.read(path)).rejects.toThrow(`${path} ${message}`);
    await repair();
    expect(await journal.read(path)).toEqual(entry);
  });

  it("keeps a quarantine entry from being restored or deleted, and is named in the quarantine's listing, if it is that entry's own about.json", async () => {
    const { testSet, start } = await setUp();
    const about = { bucket: 'bucket', object: 'key', versionId: 'null', size: 1, quarantinedMs: 1, reason: 'test' };
    const folder = join(testSet.paths[0]!, '.minio.sys/mts/quarantine/abc');
    const damaged = change(JSON.stringify(about));
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'about.json'), damaged);
    const { quarantine } = start().healing;
    expect((await quarantine.list()).map(({ reason }) => reason).join()).toContain(`abc/about.json ${message}`);
    await expect(quarantine.restore('abc')).rejects.toThrow(`abc/about.json ${message}`);
    expect(await quarantine.empty({ olderThanMs: 0 })).toBe(0);
    expect(readFileSync(join(folder, 'about.json'), 'utf8')).toBe(damaged);
  });
});

it('a job whose checkpoint has state of the wrong type reports the error, does not run, and can be canceled', async () => {
  const { job, start, damage, interruptedJob } = await setUp();
  const { id, folder } = await interruptedJob();
  const repair = await damage(`${folder}/0-0.json`, (text) => text.replace('"state":1', '"state":"1"'));
  const { jobs } = start();
  expect((await jobs.status(id)).error).toContain('state: expected a number, found a string');
  await jobs.cancel(id);
  await expect.poll(() => jobs.status(id), WAIT).toMatchObject({ state: 'canceled' });
  expect(job.runs).toBe(1);
  await repair();
});
