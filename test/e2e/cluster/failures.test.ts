// @module-tag long
/** Requests while nodes are killed, stopped or unresponsive. The cases are those of docs/concepts/reliability.md. */
import { execFile } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { GetObjectCommand } from '@aws-sdk/client-s3';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { ACCESS_KEY, MTS, SECRET_KEY } from '../../support/servers/server-process.js';
import { TestCluster, outcomeOf, type TestNode } from '../../support/cluster/harness.js';
import {
  LARGE,
  beginUpload,
  buckets,
  get,
  head,
  keys,
  makeBucket,
  put,
  remove,
  removeAll,
  text,
  unfinishedPut,
} from '../../support/cluster/s3.js';
import { sampled } from '../../support/soak.js';
import { until } from '../../support/wait.js';

let cluster: TestCluster;
const node = (machine: number): TestNode => cluster.node(machine);

async function healthy(): Promise<void> {
  for (const one of cluster.nodes) one.thaw();
  for (const one of cluster.nodes) if (!one.isRunning) one.launch();
  await Promise.all(cluster.nodes.map((one) => one.seesOthers()));
}

/** Every kind of request gets 503, never 404 or a partial result. */
async function expectRefusals(one: TestNode, key: string): Promise<void> {
  const requests: Readonly<Record<string, () => Promise<unknown>>> = {
    GET: () => get(one, key),
    HEAD: () => head(one, key),
    PUT: () => put(one, 'refused', 'x'),
    'PUT of the same key': () => put(one, key, 'x'),
    DELETE: () => remove(one, key),
    LIST: () => keys(one),
    ListBuckets: () => buckets(one),
    'make bucket': () => makeBucket(one, 'refused'),
  };
  for (const [name, request] of Object.entries(requests)) {
    const outcome = await outcomeOf(request());
    expect(outcome.status, `${name} through node ${one.machine}: ${outcome.code ?? 'answered'}`).toBe(503);
  }
}

describe('a cluster of three machines with two drives each', () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({ nodes: 3, drivesPerNode: 2 });
    await makeBucket(node(1), 'test1');
    await put(node(1), 'kept', LARGE);
    await put(node(1), 'small', 'hello');
  });
  afterEach(healthy);
  afterAll(() => cluster[Symbol.asyncDispose]());

  it('refuses all requests when one node of three is left, and resumes when a second returns', async () => {
    await Promise.all([node(2).kill(), node(3).kill()]);
    // Requests that are sent immediately after the loss must be refused too.
    const first = await Promise.all([
      outcomeOf(get(node(1), 'kept')),
      outcomeOf(put(node(1), 'x', 'x')),
      outcomeOf(keys(node(1))),
      outcomeOf(buckets(node(1))),
      outcomeOf(remove(node(1), 'small')),
    ]);
    for (const { status, code } of first) {
      expect(status, code).toBe(503);
    }
    await expectRefusals(node(1), 'kept');
    expect(await node(1).health('cluster')).toBe(503);
    expect(await node(1).health('cluster/read')).toBe(503);
    expect(await node(1).health('live')).toBe(200);
    await node(2).start();
    await until(async () => (await outcomeOf(put(node(1), 'after', 'x'))).status === 200, 'a write succeeds', {
      details: () => cluster.output,
    });
    expect((await get(node(1), 'kept')).equals(LARGE)).toBe(true);
    expect(await text(node(2), 'small')).toBe('hello');
  });

  it('loses no acknowledged write of a node that is killed, also right after its start', async () => {
    for (const isSettled of [false, true]) {
      await node(2).kill();
      await node(2).start();
      if (isSettled) await node(2).seesOthers();
      const acknowledged: string[] = [];
      let isOver = false;
      const writing = (async () => {
        for (let i = 0; !isOver; i++) {
          const key = `stream-${isSettled}-${i}`;
          if ((await outcomeOf(put(node(2), key, LARGE.subarray(0, 300_000)))).status === 200) acknowledged.push(key);
        }
      })();
      await until(() => acknowledged.length > 10, 'writes are acknowledged');
      await node(2).kill();
      isOver = true;
      await writing;
      for (const key of acknowledged) expect((await get(node(3), key)).length, key).toBe(300_000);
      // The other two nodes have every write, so half of the drives still suffice when another node is offline.
      await node(2).start();
    }
  });

  it("all nodes killed at once under load: after the restart, every node has each key's last acknowledged state or a newer one", async () => {
    const sent = Array.from({ length: 9 }, () => 0);
    const acknowledged = [...sent];
    let isOver = false;
    const bodyOf = (key: number, round: number): string =>
      `${key} ${round} `.padEnd(key % 3 === 0 ? 400_000 : 500, 'x');
    const writers = sent.map(async (_, key) => {
      while (!isOver) {
        const round = ++sent[key]!;
        if ((await outcomeOf(put(node((key % 3) + 1), `power-${key}`, bodyOf(key, round)))).status === 200)
          acknowledged[key] = round;
      }
    });
    await until(() => acknowledged.every((round) => round > 2), 'all have written', {
      details: () => cluster.output,
    });
    await Promise.all(cluster.nodes.map((one) => one.kill()));
    isOver = true;
    await Promise.all(writers);
    await cluster.startAll();
    for (const one of cluster.nodes) {
      for (const [key, round] of acknowledged.entries()) {
        const found = await text(one, `power-${key}`);
        const foundRound = Number(found.split(' ')[1]);
        // A write that was in flight may have completed.
        expect(foundRound, `power-${key} through node ${one.machine}`).toBeGreaterThanOrEqual(round);
        expect(found === bodyOf(key, foundRound), `power-${key} through node ${one.machine} is whole`).toBe(true);
      }
    }
  });

  it('restarts all nodes after a restart request to one node, and each node logs the restart', async () => {
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [MTS, 'admin', 'service', 'restart', '--json', 'local'],
      {
        env: { ...process.env, MC_HOST_local: node(1).url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) },
      },
    );
    const { result } = JSON.parse(stdout) as { result: { results: { host: string; err?: string }[] } };
    expect(result.results).toEqual(cluster.nodes.map(({ host }) => ({ host: `${host}:${cluster.port}` })));
    for (const one of cluster.nodes) await one.waitForOutput(/restarting at an operator's request/);
  });

  it('overwrites an object that is being read without waiting, and the reader gets the complete old object', async () => {
    const old = Buffer.alloc(8_000_000, 1);
    await put(node(1), 'read', old);
    const { Body } = await node(2).client.send(new GetObjectCommand({ Bucket: 'test1', Key: 'read' }));
    const reader = (Body as Readable)[Symbol.asyncIterator]();
    const first = (await reader.next()) as IteratorResult<Buffer, undefined>;
    const overwrite = await outcomeOf(put(node(3), 'read', Buffer.alloc(8_000_000, 2)));
    expect(overwrite.status).toBe(200);
    let length = first.value!.length;
    for (
      let step = (await reader.next()) as IteratorResult<Buffer, undefined>;
      step.done !== true;
      step = (await reader.next()) as IteratorResult<Buffer, undefined>
    ) {
      const chunk = step.value;
      expect(chunk.equals(old.subarray(0, chunk.length))).toBe(true);
      length += chunk.length;
    }
    expect(length).toBe(old.length);
    expect((await get(node(2), 'read'))[0]).toBe(2);
  });

  it('keeps the old object if an overwrite is interrupted by a kill, and removes the temporary data', async () => {
    await put(node(1), 'cut', LARGE);
    const upload = unfinishedPut(node(2), 'cut');
    const before = new Set([...tmpOf(node(1)), ...tmpOf(node(3))]);
    const written = (): string[] => [...tmpOf(node(1)), ...tmpOf(node(3))].filter((name) => !before.has(name));
    await until(() => written().length > 0, 'parts are being written');
    await node(2).kill();
    await upload;
    expect((await get(node(1), 'cut')).equals(LARGE)).toBe(true);
    // A write that was interrupted while it was staged is recovered a minute later. The recovery tests cover that.
    await until(() => written().length === 0, 'the other nodes have dropped the parts', {
      limitMs: 45_000,
      details: () => JSON.stringify(written()),
    });
  });

  it('reads and writes succeed while a node hangs, and it serves them when it resumes', async () => {
    node(3).freeze();
    for (let i = 0; i < 5; i++) {
      const read = await outcomeOf(get(node(1), 'kept'));
      expect(read.value?.equals(LARGE), `${read.code ?? ''}\n${node(1).output}`).toBe(true);
    }
    for (let i = 0; i < 5; i++) {
      const write = await outcomeOf(put(node(1), `hung-${i}`, LARGE));
      expect(write.status, write.code).toBe(200);
    }
    await until(
      async () =>
        (await node(1).health('cluster')) === 200 && (await outcomeOf(put(node(2), 'quick', 'x'))).status === 200,
      'it counts as gone',
      { details: () => cluster.output },
    );
    node(3).thaw();
    await until(async () => (await outcomeOf(get(node(3), 'hung-4'))).value?.equals(LARGE), 'it is back', {
      details: () => cluster.output,
    });
  });

  it('releases the lock of a writer that was killed', async () => {
    await put(node(1), 'locked', 'old');
    // Many writers of one key keep its lock held by node 2 nearly all the time.
    let isOver = false;
    let answered = 0;
    const writers = Array.from({ length: 8 }, async () => {
      for (; !isOver; answered++) await outcomeOf(put(node(2), 'locked', LARGE.subarray(0, 200_000)));
    });
    await until(() => answered > 8, 'each of them has written');
    await node(2).kill();
    isOver = true;
    const next = await outcomeOf(put(node(1), 'locked', 'new'));
    expect(next.status, next.code).toBe(200);
    await Promise.all(writers);
    expect(await text(node(3), 'locked')).toBe('new');
  });

  it('a graceful shutdown lets a download run to its end', async () => {
    const bytes = Buffer.alloc(12_000_000, 7);
    await put(node(1), 'download', bytes);
    const { Body } = await node(2).client.send(new GetObjectCommand({ Bucket: 'test1', Key: 'download' }));
    let length = 0;
    let stopped: Promise<number | null> | undefined;
    for await (const chunk of Body as Readable) {
      stopped ??= node(2).stop();
      length += (chunk as Buffer).length;
    }
    expect(length).toBe(bytes.length);
    expect(await stopped).toBe(0);
  });

  it('a graceful shutdown finishes requests in flight, and releases its locks immediately', async () => {
    const slow = outcomeOf(put(node(2), 'finished', LARGE));
    await new Promise((resolve) => setTimeout(resolve, 5));
    const stopped = node(2).stop();
    const next = await outcomeOf(put(node(1), 'finished', 'new'));
    expect(next.status, next.code).toBe(200);
    expect((await slow).status ?? 0).toBeOneOf([200, 503, 0]);
    expect(await stopped).toBe(0);
    expect(node(2).output).not.toContain('    at ');
  });
});

describe('a cluster of four machines with one drive each', () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({ nodes: 4, drivesPerNode: 1 });
    await makeBucket(node(1), 'test1');
  });
  afterEach(healthy);
  afterAll(() => cluster[Symbol.asyncDispose]());

  it('returns a quorum error, never NoSuchKey, while the drives that hold an object are offline', async () => {
    await node(1).kill();
    await put(node(2), 'without-1', 'hello');
    await put(node(2), 'large-without-1', LARGE);
    await node(1).start();
    await Promise.all([node(3).kill(), node(4).kill()]);
    for (const machine of [1, 2]) {
      const outcome = await outcomeOf(get(node(machine), 'without-1'));
      // The object is readable if the journal has healed drive 1 meanwhile. Otherwise the server cannot know its state.
      if (outcome.status === 200) expect(outcome.value?.toString()).toBe('hello');
      else expect(outcome.status, outcome.code).toBe(503);
    }
    await Promise.all([node(3).start(), node(4).start()]);
    await until(async () => (await outcomeOf(text(node(1), 'without-1'))).value === 'hello', 'node 1 reads it', {
      details: () => cluster.output,
    });
    await until(() => existsSync(join(node(1).drive(1), 'test1', 'large-without-1', 'xl.meta')), 'drive 1 has it too', {
      details: () => cluster.output,
    });
  });

  it('finishes a write when one node is killed, and heals that node on its return; with two nodes down, reads continue and writes are refused', async () => {
    await put(node(1), 'k3', LARGE);
    const writing = outcomeOf(put(node(1), 'k2', Buffer.alloc(20_000_000, 5)));
    await new Promise((resolve) => setTimeout(resolve, 50));
    await node(4).kill();
    expect((await writing).status).toBe(200);
    await node(4).start();
    await until(
      () => existsSync(join(node(4).drive(1), 'test1', 'k2', 'xl.meta')),
      'the node that was killed has it too',
      { details: () => cluster.output },
    );
    await Promise.all([node(3).kill(), node(4).kill()]);
    expect((await get(node(1), 'k3')).equals(LARGE)).toBe(true);
    for (const outcome of await Promise.all([
      outcomeOf(put(node(1), 'k3', 'x')),
      outcomeOf(remove(node(1), 'k3')),
      outcomeOf(makeBucket(node(2), 'refused')),
    ])) {
      expect(outcome.status).toBe(503);
    }
    const bulk = await outcomeOf(removeAll(node(1), ['k2', 'k3']));
    expect(bulk.value?.Errors?.map(({ Key }) => Key).sort() ?? bulk.status, bulk.code).toEqual(
      bulk.value === undefined ? 503 : ['k2', 'k3'],
    );
    expect(await node(1).health('cluster')).toBe(503);
    expect(await node(1).health('cluster/read')).toBe(200);
    expect(await keys(node(2))).toContain('k3');
  });

  it('leaves each key in the same state on all nodes after a bulk delete is interrupted by a kill', async () => {
    const names = Array.from({ length: 160 }, (_, index) => `bulk-${String(index).padStart(3, '0')}`);
    for (let at = 0; at < names.length; at += 16)
      await Promise.all(names.slice(at, at + 16).map((name, index) => put(node((index % 4) + 1), name, name)));
    const left = async (one: TestNode): Promise<string[]> => (await keys(one)).filter((key) => key.startsWith('bulk-'));
    const deletion = outcomeOf(removeAll(node(2), names));
    await until(
      () =>
        readdirSync(join(node(1).drive(1), 'test1')).filter((name) => name.startsWith('bulk-')).length < names.length,
      'it has begun',
      { limitMs: 10_000 },
    );
    await node(2).kill();
    await deletion;
    const remaining = await left(node(1));
    expect(await left(node(3))).toEqual(remaining);
    for (const [index, name] of names.entries()) {
      const read = await outcomeOf(text(node(index % 2 === 0 ? 3 : 4), name));
      expect(read.value ?? read.status, name).toBe(remaining.includes(name) ? name : 404);
    }
    await node(2).start();
    expect(await left(node(2))).toEqual(remaining);
    // Repeating the request deletes the remaining keys.
    expect((await removeAll(node(4), names)).Errors ?? []).toEqual([]);
    for (const one of cluster.nodes) expect(await left(one)).toEqual([]);
  });

  it('leaves an upload whose completion is interrupted by a kill either complete or completable by another node', async () => {
    for (const delayMs of sampled([5], [0, 25])) {
      const key = `upload-${delayMs}`;
      const upload = await beginUpload(node(2), key, [Buffer.alloc(5 * 1024 * 1024, 1), Buffer.alloc(1000, 2)]);
      const completion = outcomeOf(upload.complete(node(2)));
      await new Promise((resolve) => setTimeout(resolve, delayMs));
      await node(2).kill();
      const { status } = await completion;
      await until(
        async () => {
          const found = await outcomeOf(head(node(1), key));
          if (found.status === 200) return true;
          expect(found.status, found.code).toBeOneOf([404, 503]);
          expect(status, 'an acknowledged completion is there').not.toBe(200);
          return (await outcomeOf(upload.complete(node(1)))).status === 200;
        },
        'it is there or completed again',
        { details: () => cluster.output },
      );
      const bytes = await get(node(3), key);
      expect([bytes.length, bytes[0], bytes.at(-1)]).toEqual([5 * 1024 * 1024 + 1000, 1, 2]);
      await node(2).start();
      await node(2).seesOthers();
    }
  });
});

function tmpOf(one: TestNode): string[] {
  return one.drives.flatMap((drive) =>
    readdirSync(join(drive, '.minio.sys', 'tmp')).filter((name) => !name.startsWith('.')),
  );
}
