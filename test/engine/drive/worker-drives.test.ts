/** The drives of a request worker: which calls reach the main process, and the cleanup after a worker disconnects. */
import { randomBytes, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';

import { Tracer } from '../../../src/shared/base/index.js';
import {
  DriveThreads,
  LocalDrive,
  PeerDrive,
  serveDrives,
  SharedDrive,
  type Drive,
} from '../../../src/engine/drive/index.js';
import type { Peer } from '../../../src/shared/net/index.js';
import { change, putOf, putWithParts, readPart, textOf } from '../../support/contracts/drive-samples.js';
import { listeningNode, connectionTo, stateOf, type TestNode } from '../../support/servers/peers.js';
import { WAIT_MS } from '../../support/wait.js';

const ID = '2f3b7a52-3a3c-4d0e-9d52-1f6f1f0c7a11';
const WAIT = { timeout: WAIT_MS, interval: 10 };
const folder = mkdtempSync(join(tmpdir(), 'mts-worker-drives-'));
const closing: (() => unknown)[] = [];
const threads = new DriveThreads(1);
let owner: LocalDrive;
let main: Host;

interface Host {
  readonly node: TestNode;
  /** The names of the calls that this host has received. */
  readonly calls: string[];
}

async function host(drive: Drive): Promise<Host> {
  const node = await listeningNode('node');
  const calls: string[] = [];
  serveDrives(
    {
      handle: (name, handler) =>
        node.server.handle(name, (call) => {
          calls.push(name);
          return handler(call);
        }),
      handleStream: (name, handler) => node.server.handleStream(name, handler),
    },
    { find: () => drive, openUnattached: (path) => new LocalDrive(path) },
  );
  closing.push(() => node.close());
  return { node, calls };
}

async function connect({ node }: Host): Promise<Peer> {
  const peer = connectionTo(node);
  closing.push(() => peer.close());
  await stateOf(peer, 'connected');
  return peer;
}

async function attached<T extends Drive>(drive: T): Promise<T> {
  closing.push(() => drive.close());
  drive.attach(ID);
  await drive.info();
  return drive;
}

const shared = (peer: Peer): Promise<SharedDrive> =>
  attached(
    new SharedDrive({
      peer,
      endpoint: folder,
      path: folder,
      directory: folder,
      tracer: new Tracer(),
      startThread: (data) => threads.start(data),
    }),
  );

const temporaryFiles = (): string[] => readdirSync(join(folder, '.minio.sys/tmp'));

async function writePart(drive: Drive, transaction: string, dataDir: string): Promise<void> {
  const writer = drive.createPart(transaction, dataDir, 1);
  await writer.write([randomBytes(1000)]);
  await writer.close();
}

beforeAll(async () => {
  mkdirSync(join(folder, '.minio.sys/tmp'), { recursive: true });
  mkdirSync(join(folder, 'bucket'));
  writeFileSync(join(folder, '.minio.sys/format.json'), JSON.stringify({ xl: { this: ID } }));
  owner = await attached(new LocalDrive(folder));
  main = await host(owner);
});
afterAll(async () => {
  for (const close of closing.reverse()) await close();
  rmSync(folder, { recursive: true });
});

describe('a local drive in a request worker', () => {
  it('sends no shard to the main process, and no call at all for a download', async () => {
    const drive = await shared(await connect(main));
    main.calls.length = 0;
    const dataDir = await putWithParts(drive, 'bucket', 'direct', 'hello');
    expect(main.calls).toEqual(['drive.reserveData', 'drive.stage', 'drive.commit', 'drive.settle']);

    main.calls.length = 0;
    const reader = drive.openData('bucket', 'direct', dataDir, 1);
    await drive.readXlMeta('bucket', 'direct', { inline: true });
    await change(owner, 'bucket', 'direct', { kind: 'remove', versionId: 'null' });
    expect(existsSync(join(folder, 'bucket/direct'))).toBe(false);
    const bytes = new Uint8Array(5);
    await reader.read(1, 0, bytes);
    reader.close();
    expect(textOf(bytes)).toBe('hello');
    expect(main.calls).toEqual([]);
  });

  it('keeps the part files of an unfinished write during recovery, and drops them when the worker disconnects', async () => {
    const peer = await connect(main);
    const [transaction, dataDir] = [randomUUID(), randomUUID()];
    const drive = await shared(peer);
    await writePart(drive, transaction, dataDir);
    expect(await owner.listStaged({ abandonedMs: 0 })).toEqual([]);
    expect(temporaryFiles()).toEqual([`${transaction}.${dataDir}`]);
    await peer.close();
    await vi.waitFor(() => expect(temporaryFiles()).toEqual([]), WAIT);
    await expect(drive.stage(transaction, 'bucket', 'lost', putOf({ dataDir }))).rejects.toThrow(/cannot be reached/);
  });

  it('hands a staged change over to recovery as soon as the worker disconnects', async () => {
    const peer = await connect(main);
    const [transaction, dataDir] = [randomUUID(), randomUUID()];
    const drive = await shared(peer);
    await writePart(drive, transaction, dataDir);
    await drive.stage(transaction, 'bucket', 'staged', putOf({ dataDir }));
    expect(await owner.listStaged()).toEqual([]);
    await peer.close();
    await vi.waitFor(
      async () => expect(await owner.listStaged()).toMatchObject([{ id: transaction, state: 'staged' }]),
      WAIT,
    );
    await owner.settle(transaction);
    expect(temporaryFiles()).toEqual([]);
  });
});

describe("another node's drive in a request worker", () => {
  async function peerDrive(): Promise<{ drive: PeerDrive; direct: Peer; worker: Host; relay: Host }> {
    const worker = await host(await shared(await connect(main)));
    const relay = await host(owner);
    const direct = await connect(worker);
    const options = {
      peer: await connect(relay),
      endpoint: folder,
      path: folder,
      direct: { peer: direct, path: folder },
    };
    const drive = await attached(new PeerDrive(options));
    relay.calls.length = 0;
    return { drive, direct, worker, relay };
  }

  it('is written and read through a worker of that node, and through the main process while that worker is unreachable', async () => {
    const { drive, direct, worker, relay } = await peerDrive();
    main.calls.length = 0;
    const first = await putWithParts(drive, 'bucket', 'remote', 'first');
    expect(worker.calls).toContain('drive.writePart');
    expect(main.calls).not.toContain('drive.writePart');
    expect(await readPart(drive, 'bucket', 'remote', first, 5)).toBe('first');
    expect(relay.calls).toEqual([]);

    await worker.node.close();
    await stateOf(direct, 'unreachable');
    expect(drive.state).toBe('online');
    const second = await putWithParts(drive, 'bucket', 'remote', 'other', { modTimeNs: 1_800_000_000_000_000_000n });
    expect(await readPart(drive, 'bucket', 'remote', second, 5)).toBe('other');
    expect(relay.calls).toContain('drive.writePart');
  });

  it('does not stage a write over another connection if its part files were lost with the first connection', async () => {
    const { drive, direct } = await peerDrive();
    const [transaction, dataDir] = [randomUUID(), randomUUID()];
    await writePart(drive, transaction, dataDir);
    await direct.close();
    await expect(drive.stage(transaction, 'bucket', 'lost', putOf({ dataDir }))).rejects.toThrow(/cannot be reached/);
    await vi.waitFor(() => expect(temporaryFiles()).toEqual([]), WAIT);
  });

  it("hands a staged change over to that node's recovery as soon as the worker disconnects", async () => {
    const { drive, direct } = await peerDrive();
    const transaction = randomUUID();
    await drive.stage(transaction, 'bucket', 'inline', putOf({}, 'x'));
    await direct.close();
    await vi.waitFor(async () => expect(await owner.listStaged()).toMatchObject([{ id: transaction }]), WAIT);
    await drive.settle(transaction);
    expect(temporaryFiles()).toEqual([]);
  });
});
