// @module-tag long
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { randomBytes, randomUUID } from 'node:crypto';

import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { isStorageError } from '../../../../src/shared/base/index.js';
import { LocalDrive, RemoteDrive, serveDrives } from '../../../../src/engine/drive/index.js';
import { highwayHash256 } from '../../../../src/shared/hash/index.js';
import type { Peer } from '../../../../src/shared/net/index.js';
import { describeDrive } from '../../../support/contracts/drive.js';
import { bytesOf, keysOf, putOf, putWithParts, readPart, refusal } from '../../../support/contracts/drive-samples.js';
import { driveAt } from '../../../support/doubles/kept-threads.js';
import { scribbleOnFreeMemory } from '../../../support/doubles/scribbler.js';
import { faultyLine, type FaultyLine } from '../../../support/doubles/faulty-line.js';
import { listeningNode, connectionTo, stateOf, type TestNode } from '../../../support/servers/peers.js';

describeDrive('RemoteDrive', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'mts-remote-'));
  const own = driveAt(folder);
  const node = await listeningNode('owner:9000');
  serveDrives(node.server, {
    find: (path) => (path === folder ? own : undefined),
    openUnattached: (path) => new LocalDrive(path),
  });
  const peer = connectionTo(node);
  await stateOf(peer, 'connected');
  const drive = new RemoteDrive({ peer, endpoint: `http://owner:9000${folder}`, path: folder });
  return {
    drive,
    close: async () => {
      await drive.close();
      await peer.close();
      await node.close();
      await own.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
});

describe('RemoteDrive over a faulty connection', () => {
  const DEADLINE_MS = 1000;
  /** Short timeouts, so that a connection that silently drops all data is detected within a test. */
  const timeouts = { pingMs: 100, deadMs: 600, retryMs: 10, retryLongestMs: 50 };
  let folder: string;
  let own: LocalDrive;
  let node: TestNode;
  let line: FaultyLine;
  let peer: Peer;
  let drive: RemoteDrive;
  let dataDir: string;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'mts-remote-'));
    own = new LocalDrive(folder);
    node = await listeningNode('owner:9000', { timeouts });
    serveDrives(node.server, {
      find: (path) => (path === folder ? own : undefined),
      openUnattached: (path) => new LocalDrive(path),
    });
    line = await faultyLine(node.listener.port);
    peer = connectionTo(node, { port: line.port, timeouts });
    drive = new RemoteDrive({ peer, endpoint: `http://owner:9000${folder}`, path: folder, deadlineMs: DEADLINE_MS });
    await own.makeVolume('bucket');
    dataDir = await putWithParts(own, 'bucket', 'key', 'hello');
  });
  afterAll(async () => {
    await drive.close();
    await peer.close();
    await line.close();
    await node.close();
    await own.close();
    rmSync(folder, { recursive: true, force: true });
  });
  beforeEach(async () => {
    Object.assign(line, { cutAfterBytes: Infinity, isBlack: false, delayMs: 0 });
    await stateOf(peer, 'connected');
  });

  const part = async (): Promise<void> => {
    const writer = drive.createPart(randomUUID(), randomUUID(), 1);
    await writer.write([new Uint8Array(200_000)]);
    await writer.close();
  };
  const CALLS: Readonly<Record<string, () => Promise<unknown>>> = {
    info: () => drive.info(),
    makeVolume: () => drive.makeVolume('another'),
    statVolume: () => drive.statVolume('bucket'),
    listVolumes: () => drive.listVolumes(),
    deleteVolume: () => drive.deleteVolume('another', { force: true }),
    readFile: () => drive.readFile('bucket', 'key/xl.meta'),
    writeFile: () => drive.writeFile('bucket', 'file', bytesOf('x')),
    listDir: () => drive.listDir('bucket', ''),
    remove: () => drive.remove('bucket', 'file'),
    readXlMeta: () => drive.readXlMeta('bucket', 'key', { inline: true }),
    part,
    stage: () => drive.stage('t1', 'bucket', 'staged', putOf({}, 'x')),
    commit: () => drive.commit('t1'),
    settle: () => drive.settle('t1'),
    listStaged: () => drive.listStaged(),
    readData: () => readPart(drive, 'bucket', 'key', dataDir, 5),
    statParts: () => drive.statParts('bucket', 'key', dataDir, [1]),
    listMissed: () => drive.listMissed(10),
    missedBy: () => drive.missedBy({ volume: 'bucket', path: 'key' }),
    walk: () => keysOf(drive, 'bucket'),
  };

  /** `done`, or the code of the call's error. */
  function outcome(call: () => Promise<unknown>): Promise<string> {
    return call().then(
      () => 'done',
      (error: unknown) => (isStorageError(error) ? error.code : String(error)),
    );
  }

  it('responds over a slow connection', async () => {
    line.delayMs = 20;
    for (const name of ['info', 'readXlMeta', 'part', 'readData', 'walk'])
      expect(await outcome(CALLS[name]!), name).toBe('done');
  });

  for (const name of Object.keys(CALLS)) {
    it(`fails ${name} when the connection breaks`, async () => {
      // The rest of this connection is cut within the first bytes of the call.
      line.cutAfterBytes = 10;
      expect(await outcome(CALLS[name]!)).toBe('drive-not-found');
    });
  }

  it('fails every call within the deadline if no data arrives', async () => {
    line.isBlack = true;
    const outcomes = await Promise.all(
      Object.entries(CALLS).map(async ([name, call]) => [name, await outcome(call)] as const),
    );
    for (const [name, code] of outcomes) expect(code, name).toBe('drive-not-found');
    expect(drive.state).toBe('offline');
  });

  it('does not continue a part file that was started on a broken connection', async () => {
    const writer = drive.createPart(randomUUID(), dataDir, 1);
    await writer.write([bytesOf('beginning')]);
    line.cutAfterBytes = 10;
    await outcome(CALLS['info']!);
    line.cutAfterBytes = Infinity;
    await stateOf(peer, 'connected');
    await expect(writer.write([bytesOf('end')])).rejects.toMatchObject({ code: 'drive-not-found' });
    await expect(writer.close()).rejects.toMatchObject({ code: 'drive-not-found' });
  });

  it('limits each read of a part file to the message size', async () => {
    await peer.call('drive.openData', [folder, null, 4711, 'bucket', 'key', dataDir]);
    for (const length of [2 ** 40, -1, Number.NaN]) {
      await expect(peer.call('drive.readData', [folder, null, 4711, 1, 0, length])).rejects.toMatchObject({
        code: 'drive-faulty',
      });
    }
    for (const pieceLengths of [[], [1], [3], [2 ** 40]]) {
      await expect(peer.call('drive.readData', [folder, null, 4711, 1, 0, 34, pieceLengths])).rejects.toMatchObject({
        code: 'drive-faulty',
      });
    }
    await peer.call('drive.closeData', [folder, null, 4711]);
  });

  it('receives intact data if many large responses queue up on a congested connection', async () => {
    using _scribbler = scribbleOnFreeMemory();
    // The short timeouts of the other tests would close a busy connection.
    const owner = await listeningNode('owner:9000');
    onTestFinished(() => owner.close());
    serveDrives(owner.server, { find: () => own, openUnattached: (path) => new LocalDrive(path) });
    const direct = connectionTo(owner);
    onTestFinished(() => direct.close());
    await stateOf(direct, 'connected');
    const remote = new RemoteDrive({ peer: direct, endpoint: `http://owner:9000${folder}`, path: folder });
    onTestFinished(() => remote.close());
    const piece = randomBytes(3 * 1024 * 1024);
    const frame = Buffer.concat([highwayHash256(piece), piece]);
    const reader = remote.openData('bucket', 'large', await putWithParts(own, 'bucket', 'large', frame));
    const targets = Array.from({ length: 16 }, () => new Uint8Array(new SharedArrayBuffer(piece.length)));
    await Promise.all(targets.map((target) => reader.readFrames(1, 0, [target])));
    reader.close();
    expect(targets.filter((target) => !piece.equals(target)).length).toBe(0);
  });

  it('counts no drive failure if a complete part file is aborted', async () => {
    const transaction = randomUUID();
    const writer = drive.createPart(transaction, randomUUID(), 1);
    await Promise.all([writer.write([new Uint8Array(200_000)]), writer.close()]);
    const before = drive.calls.ioErrors;
    await writer.abort();
    await drive.settle(transaction);
    expect(drive.calls.ioErrors).toBe(before);
  });

  it('becomes online once it is connected, and stays online after a call', async () => {
    await expect.poll(() => drive.state).toBe('online');
    await drive.info();
    expect(drive.state).toBe('online');
  });

  it('closes the data directories of a connection that breaks', async () => {
    const reader = own.openData('bucket', 'key', dataDir);
    const close = vi.spyOn(reader, 'close');
    const open = vi.spyOn(own, 'openData').mockReturnValueOnce(reader);
    onTestFinished(() => open.mockRestore());
    await drive.openData('bucket', 'key', dataDir).read(1, 0, new Uint8Array(5));
    line.cutAfterBytes = 10;
    await outcome(CALLS['info']!);
    await expect.poll(() => close.mock.calls.length).toBe(1);
  });

  it('deletes the temporary part files of a write when its connection breaks, and refuses to continue that write after reconnecting', async () => {
    const work = (): string[] => readdirSync(join(folder, '.minio.sys/tmp')).filter((name) => !name.startsWith('.'));
    const before = new Set(work());
    const transaction = randomUUID();
    const writer = drive.createPart(transaction, randomUUID(), 1);
    await writer.write([new Uint8Array(200_000)]);
    await writer.close();
    expect(work().filter((name) => !before.has(name))).toHaveLength(1);
    line.cutAfterBytes = 10;
    await outcome(CALLS['info']!);
    line.cutAfterBytes = Infinity;
    await stateOf(peer, 'connected');
    await vi.waitFor(() => expect(work().filter((name) => !before.has(name))).toEqual([]), { timeout: 10_000 });
    await refusal(drive.stage(transaction, 'bucket', 'other', putOf()), 'drive-not-found');
  });
});
