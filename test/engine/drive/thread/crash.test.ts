// @module-tag long
/**
 * Each scenario is killed before each of its modifying file calls in turn. A new process must then find the object in
 * its old or its new state, keep acknowledged changes, and leave no orphaned files.
 */
import { randomUUID } from 'node:crypto';
import fs, { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, describe, expect, it, vi } from 'vitest';

import {
  partsOf,
  together,
  type OneChange,
  type StagedTransaction,
  type VersionChange,
} from '../../../../src/engine/drive/index.js';
import type { Calls, CallName, PackedChange, Request } from '../../../../src/engine/drive/messages.js';
import { BatchBuffer } from '../../../../src/engine/drive/messages.js';
import { ThreadCalls } from '../../../../src/engine/drive/thread/thread-calls.js';
import { entryDataDir, parseXlMeta } from '../../../../src/shared/format/index.js';
import { bytesOf, putOf, textOf } from '../../../support/contracts/drive-samples.js';

const CHANGING = [
  'mkdirSync',
  'openSync',
  'rmdirSync',
  'renameSync',
  'unlinkSync',
  'symlinkSync',
  'linkSync',
  'writeSync',
  'writevSync',
  'fdatasync',
  'fsync',
] as const;
const originals = { ...fs };

/**
 * Lets `count` modifying file calls through, and then simulates a kill. The result includes a promise for that moment.
 */
function killAfter(count: number): { readonly death: Promise<never>; readonly isDead: () => boolean } {
  let left = count;
  let die: (error: Error) => void = () => undefined;
  const death = new Promise<never>((_, reject) => (die = reject));
  death.catch(() => undefined);
  for (const name of CHANGING) {
    const call = originals[name] as (...args: unknown[]) => unknown;
    const counted = (...args: unknown[]): unknown => {
      if (name === 'openSync' && args[1] === 'r') return call(...args);
      if (left > 0) {
        left--;
        return call(...args);
      }
      left = -1;
      die(new Error('killed'));
      // An asynchronous file call that is interrupted by a kill never calls its callback.
      if (!name.endsWith('Sync')) return undefined;
      throw new Error('killed');
    };
    Object.assign(fs, { [name]: counted });
  }
  syncBuiltinESMExports();
  return { death, isDead: () => left < 0 };
}

function live(): void {
  for (const name of CHANGING) Object.assign(fs, { [name]: originals[name] });
  syncBuiltinESMExports();
}

/** One process's access to the drive, without the drive's thread. */
class Process {
  readonly #calls: ThreadCalls;
  constructor(root: string) {
    this.#calls = new ThreadCalls(root);
  }
  async call<Name extends CallName>(
    name: Name,
    args: Calls[Name]['args'],
    buffers: ArrayBuffer[] = [],
  ): Promise<Calls[Name]['result']> {
    return (await this.#calls.execute([0, name, args] as unknown as Request, buffers)) as Calls[Name]['result'];
  }
  stage(
    transaction: string,
    path: string,
    change: VersionChange,
    volume = 'bucket',
  ): Promise<Calls['stage']['result']> {
    const parcel = new BatchBuffer();
    const packed = partsOf(change).map((one): PackedChange => {
      if (one.kind === 'remove') return one;
      const { signature, ...header } = one.entry.header;
      const refs = {
        signature: parcel.add(signature),
        headerBytes: parcel.add(one.entry.headerBytes),
        record: parcel.add(one.entry.record),
      };
      const inline = one.inline === undefined ? {} : { inline: parcel.add(one.inline) };
      const from = one.dataFrom === undefined ? {} : { dataFrom: one.dataFrom };
      return { kind: 'put', header, ...refs, ...inline, ...from };
    });
    return this.call('stage', [transaction, volume, path, packed], parcel.seal());
  }
  async writePart(transaction: string, dataDir: string, text: string): Promise<void> {
    const part = { writer: Math.floor(Math.random() * 1e9), transaction, dataDir, partNumber: 1 };
    const parcel = new BatchBuffer();
    const ref = parcel.add(bytesOf(text));
    await this.call('writePart', [part, [ref]], parcel.seal());
    await this.call('closePart', [part]);
  }
}

/** Returns the data of the object's versions, newest first, as a reader sees it. Undefined if there is no object. */
async function contents(drive: Process, path = 'a/key'): Promise<string[] | undefined> {
  let bytes: Uint8Array;
  try {
    bytes = Uint8Array.from(await drive.call('readXlMeta', ['bucket', path, true]));
  } catch {
    return undefined;
  }
  const meta = parseXlMeta(bytes);
  const texts: string[] = [];
  // One after the other, because the result of a call is valid only until the next one.
  for (const entry of meta.versions) {
    const data =
      meta.inline.get(entry.header.versionId) ??
      drive.call('readFile', ['bucket', `${path}/${entryDataDir(entry)}/part.1`]);
    texts.push(await Promise.resolve(data).then(textOf, () => 'no data'));
  }
  return texts;
}

interface Scenario {
  readonly name: string;
  readonly before: (drive: Process) => Promise<void>;
  /** Makes the change. Must call `acknowledged` after the drive confirms the staging, and after the commit. */
  readonly act: (drive: Process, acknowledged: (step: 'staged' | 'committed') => void) => Promise<void>;
  readonly after: readonly string[] | undefined;
  /** Further states that a reader may see between the crash and the recovery. */
  readonly between?: readonly string[];
}

async function put(
  drive: Process,
  change: VersionChange,
  acknowledged?: (step: 'staged' | 'committed') => void,
  transaction: string = randomUUID(),
): Promise<void> {
  await drive.stage(transaction, 'a/key', change);
  acknowledged?.('staged');
  await drive.call('commit', [transaction, false]);
  acknowledged?.('committed');
  await drive.call('settle', [transaction]);
}

async function putParts(
  drive: Process,
  text: string,
  modTimeNs: bigint,
  acknowledged?: (step: 'staged' | 'committed') => void,
  dataDir: string = randomUUID(),
): Promise<void> {
  const transaction = randomUUID();
  await drive.writePart(transaction, dataDir, text);
  await put(drive, putOf({ dataDir, modTimeNs }), acknowledged, transaction);
}

const OTHER = '11111111-0000-4000-8000-000000000001';
const SHARED_DIR = '22222222-0000-4000-8000-000000000002';
const UPLOAD = `multipart/${'0'.repeat(64)}/upload`;
const nothing = (): Promise<void> => Promise.resolve();

const idOf = (number: number): string => `33333333-0000-4000-8000-00000000000${number}`;

/** Adds the versions with these numbers in one transaction. The odd ones have part files. */
async function putSeveral(
  drive: Process,
  numbers: readonly number[],
  acknowledged?: Parameters<typeof put>[2],
  removed: readonly number[] = [],
): Promise<void> {
  const transaction = randomUUID();
  const changes = removed.map((number): OneChange => ({ kind: 'remove', versionId: idOf(number) }));
  for (const number of numbers) {
    const version = { versionId: idOf(number), modTimeNs: BigInt(number), dataDir: randomUUID() };
    if (number % 2 === 1) await drive.writePart(transaction, version.dataDir, `v${number}`);
    changes.push(putOf(version, number % 2 === 1 ? undefined : `v${number}`));
  }
  await put(drive, together(changes), acknowledged, transaction);
}

const scenarios: readonly Scenario[] = [
  {
    name: 'a new object',
    before: nothing,
    act: (drive, acknowledged) => put(drive, putOf({}, 'new'), acknowledged),
    after: ['new'],
  },
  {
    name: 'a new object with part files',
    before: nothing,
    act: (drive, acknowledged) => putParts(drive, 'new', 2n, acknowledged),
    after: ['new'],
  },
  {
    name: 'an overwrite',
    before: (drive) => put(drive, putOf({ modTimeNs: 1n }, 'old')),
    act: (drive, acknowledged) => put(drive, putOf({ modTimeNs: 2n }, 'new'), acknowledged),
    after: ['new'],
  },
  {
    name: 'an overwrite of part files',
    before: (drive) => putParts(drive, 'old', 1n),
    act: (drive, acknowledged) => putParts(drive, 'new', 2n, acknowledged),
    after: ['new'],
  },
  {
    name: 'an overwrite of part files by inline data',
    before: (drive) => putParts(drive, 'old', 1n),
    act: (drive, acknowledged) => put(drive, putOf({ modTimeNs: 2n }, 'new'), acknowledged),
    after: ['new'],
  },
  {
    name: 'the same data dir written again',
    before: (drive) => putParts(drive, 'same', 1n, undefined, SHARED_DIR),
    act: (drive, acknowledged) => putParts(drive, 'same', 1n, acknowledged, SHARED_DIR),
    after: ['same'],
    // A data directory cannot be replaced atomically, so a crash can leave the version without data. This is
    // acceptable because only healing replaces a data directory, and only one that was already damaged.
    between: ['no data'],
  },
  {
    name: 'one more version',
    before: (drive) => putParts(drive, 'old', 1n),
    act: (drive, acknowledged) => put(drive, putOf({ versionId: OTHER, modTimeNs: 2n }, 'new'), acknowledged),
    after: ['new', 'old'],
  },
  {
    name: 'a removal',
    before: (drive) => putParts(drive, 'old', 1n),
    act: (drive, acknowledged) => put(drive, { kind: 'remove', versionId: 'null' }, acknowledged),
    after: undefined,
  },
  {
    name: 'a removal of inline data',
    before: (drive) => put(drive, putOf({ modTimeNs: 1n }, 'old')),
    act: (drive, acknowledged) => put(drive, { kind: 'remove', versionId: 'null' }, acknowledged),
    after: undefined,
  },
  {
    name: 'the removal of one version of two',
    before: async (drive) => {
      await putParts(drive, 'old', 1n);
      await put(drive, putOf({ versionId: OTHER, modTimeNs: 2n }, 'stays'));
    },
    act: (drive, acknowledged) => put(drive, { kind: 'remove', versionId: 'null' }, acknowledged),
    after: ['stays'],
  },
  {
    name: 'the addition of several versions',
    before: nothing,
    act: (drive, acknowledged) => putSeveral(drive, [1, 3, 2], acknowledged),
    after: ['v3', 'v2', 'v1'],
  },
  {
    name: 'the addition and removal of several versions',
    before: (drive) => putSeveral(drive, [1, 2, 3, 4]),
    act: (drive, acknowledged) => putSeveral(drive, [5, 7], acknowledged, [1, 3, 4]),
    after: ['v7', 'v5', 'v2'],
  },
  {
    name: 'the removal of all versions at once',
    before: (drive) => putSeveral(drive, [1, 2, 3]),
    act: (drive, acknowledged) => putSeveral(drive, [], acknowledged, [1, 2, 3]),
    after: undefined,
  },
  {
    name: 'the completion of an upload',
    before: async (drive) => {
      await putParts(drive, 'old', 1n);
      await drive.writePart('part', SHARED_DIR, 'new');
      mkdirSync(join(root, '.minio.sys', UPLOAD), { recursive: true });
      const parcel = new BatchBuffer();
      const meta = parcel.add(bytesOf('meta'));
      await drive.call('commitPart', ['part', UPLOAD, SHARED_DIR, 1, meta], parcel.seal());
    },
    act: (drive, acknowledged) =>
      put(
        drive,
        { ...putOf({ dataDir: SHARED_DIR, modTimeNs: 2n }), dataFrom: `${UPLOAD}/${SHARED_DIR}` },
        acknowledged,
      ),
    after: ['new'],
  },
];

let root: string;

/** Everything below the bucket that no version of the object accounts for. */
async function leftovers(drive: Process): Promise<string[]> {
  const found = readdirSync(join(root, 'bucket'), { recursive: true, encoding: 'utf8' }).filter((path) => path !== 'a');
  const bytes = await drive.call('readXlMeta', ['bucket', 'a/key', true]).catch(() => undefined);
  const known = new Set(['a/key', 'a/key/xl.meta']);
  const meta = bytes === undefined ? undefined : parseXlMeta(Uint8Array.from(bytes));
  for (const entry of meta?.versions ?? []) {
    if (meta?.inline.has(entry.header.versionId) !== true)
      for (const file of ['', '/part.1', '/part.1.meta']) known.add(`a/key/${entryDataDir(entry)}${file}`);
  }
  return bytes === undefined ? found : found.filter((path) => !known.has(path));
}

/** Runs a scenario until it is killed. Returns false if it finished first. */
async function runUntilKilled(
  scenario: Scenario,
  calls: number,
): Promise<{ isDead: boolean; acknowledged: Set<string>; before: string[] | undefined }> {
  root = mkdtempSync(join(tmpdir(), 'mts-crash-'));
  mkdirSync(join(root, 'bucket'));
  const first = new Process(root);
  await scenario.before(first);
  const before = await contents(first);
  const acknowledged = new Set<string>();
  const killed = killAfter(calls);
  try {
    await Promise.race([scenario.act(first, (step) => acknowledged.add(step)), killed.death]).catch(() => undefined);
    // Keep blocking file calls for a few event loop turns, so that the killed process's pending work has no effect.
    for (let turn = 0; turn < 3; turn++) await new Promise((resolve) => setImmediate(resolve));
    return { isDead: killed.isDead(), acknowledged, before };
  } finally {
    live();
  }
}

describe('after a kill at any file call', () => {
  afterEach(() => {
    live();
    rmSync(root, { recursive: true, force: true });
  });

  for (const scenario of scenarios) {
    for (const decision of ['forward', 'back'] as const) {
      it(`${scenario.name} leaves the complete old or new state and no leftovers when recovery rolls it ${decision}`, async () => {
        let calls = 0;
        for (; ; calls++) {
          const { isDead, acknowledged, before } = await runUntilKilled(scenario, calls);
          const where = `killed at call ${calls}, ${[...acknowledged].join(', ') || 'nothing'} acknowledged`;
          const next = new Process(root);
          const found: StagedTransaction[] = await next.call('listStaged', [[], {}]);
          const seen = JSON.stringify(await contents(next));
          const isThere = seen === JSON.stringify(scenario.after);
          expect(
            [before, scenario.after, scenario.between].map((one) => JSON.stringify(one)),
            `${where}: seen at once`,
          ).toContain(seen);
          if (acknowledged.has('committed')) expect(isThere, `${where}: an acknowledged change is there`).toBe(true);
          else if (acknowledged.has('staged') && !isThere)
            expect(
              found.map((one) => one.state),
              `${where}: a staged change is known`,
            ).toEqual(['staged']);

          for (const { id, state } of found) {
            if (decision === 'forward' || state === 'committed') await next.call('commit', [id, false]);
            await next.call('settle', [id]);
          }
          const rolled = JSON.stringify(await contents(next));
          const isForward = found.some(({ state }) => decision === 'forward' || state === 'committed') || isThere;
          expect(rolled, `${where}: seen after recovery`).toBe(JSON.stringify(isForward ? scenario.after : before));
          await vi.waitFor(() =>
            expect(
              existsSync(join(root, '.minio.sys/tmp')) ? readdirSync(join(root, '.minio.sys/tmp')) : [],
              `${where}: work area`,
            ).toEqual([]),
          );
          expect(await leftovers(next), `${where}: litter`).toEqual([]);
          rmSync(root, { recursive: true, force: true });
          if (!isDead) break;
        }
        expect(calls).toBeGreaterThan(4);
      });
    }
  }
});
