// @module-tag long
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { decodeFormatJson } from '../../../src/shared/format/index.js';
import { applyRebuild, inspectFormats } from '../../../src/cli/offline/index.js';
import { confirmed } from '../../support/confirmed.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../../support/servers/server-process.js';
import { withServer } from '../../support/doubles/fake-server.js';
import { emptyDrive, unpackFixture } from '../../support/fixtures/fixture.js';
import { reservePort } from '../../support/ports.js';
import {
  FIXTURES,
  formatFile,
  minioAnswers,
  prepare,
  tagsOf,
  treeOf,
  type RebuildRequest,
} from '../../support/drives/rebuild-harness.js';

const NOW_MS = Date.UTC(2026, 10, 27, 3);

interface LostMachine extends AsyncDisposable {
  readonly server: ServerProcess;
  /** The path of the lost drive, which has been emptied. */
  readonly lost: string;
  readonly drives: readonly string[];
  /** The original format.json of each drive. */
  readonly formats: readonly string[];
  readonly layout: readonly string[];
}

/** A server at 127.0.0.1 serves all drives but the last. The last drive was at 127.0.0.2, a machine that is lost. */
async function loseMachine(fixture: string): Promise<LostMachine> {
  const root = mkdtempSync(join(tmpdir(), 'mts-test-format-admin-'));
  const { drives, manifest } = unpackFixture(fixture, root);
  const lost = join(root, 'other-host/drive');
  mkdirSync(dirname(lost));
  renameSync(drives.at(-1)!, lost);
  const others = drives.slice(0, -1);
  const formats = [...others, lost].map((drive) => readFileSync(formatFile(drive)).toString());
  emptyDrive(lost);
  const port = await reservePort();
  const layout = [...others.map((drive) => `http://127.0.0.1:${port}${drive}`), `http://127.0.0.2:${port}${lost}`];
  const server = await ServerProcess.start(layout, manifest.env, { port });
  const dispose = async (): Promise<void> => {
    await server[Symbol.asyncDispose]();
    rmSync(root, { recursive: true });
  };
  return { server, lost, drives: [...others, lost], formats, layout, [Symbol.asyncDispose]: dispose };
}

let machine: LostMachine;
let server: ServerProcess;
let lost: string;
let identity: string;
beforeAll(async () => {
  machine = await loseMachine('2025-xl4');
  ({ server, lost } = machine);
  identity = machine.formats.at(-1)!;
});
afterAll(() => machine[Symbol.asyncDispose]());
beforeEach(() => emptyDrive(lost));
afterEach(() => vi.unstubAllEnvs());

const options = (changes: Partial<RebuildRequest> = {}): RebuildRequest => ({
  drives: [lost],
  from: [server.url],
  credentials: { accessKey: ACCESS_KEY, secretKey: SECRET_KEY },
  ...changes,
});

describe('format rebuild from the admin API of a running server', () => {
  it.each<[string, () => Partial<RebuildRequest>]>([
    ['a URL', () => ({})],
    ['a host with its port', () => ({ from: [`127.0.0.1:${server.port}`] })],
    [
      'an alias, with its own keys',
      () => {
        vi.stubEnv('MTS_HOST_prod', server.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`));
        return { from: ['prod'], credentials: { accessKey: 'other', secretKey: 'other-secret' } };
      },
    ],
    ['a URL, and a directory that the server also reports', () => ({ from: [`${machine.drives[0]}/.`, server.url] })],
    ['a URL, with the layout', () => ({ layout: machine.layout })],
    ['a URL, with --host', () => ({ host: '127.0.0.2' })],
  ])('restores the format.json of an emptied drive byte for byte if the server is given as %s', async (_, changes) => {
    await applyRebuild(confirmed(await prepare(options(changes()))), NOW_MS);
    expect(readFileSync(formatFile(lost)).toString()).toBe(identity);
  });

  // With several pools, the hosts use the same directory paths, which two servers on one machine cannot do.
  for (const name of FIXTURES.filter((one) => !['2025-xl4', '2025-pools'].includes(one)))
    it(`${name}: identifies the lost drive`, tagsOf(name), async () => {
      await using other = await loseMachine(name);
      await applyRebuild(confirmed(await prepare(options({ drives: [other.lost], from: [other.server.url] }))), NOW_MS);
      expect(decodeFormatJson(readFileSync(formatFile(other.lost))).driveId).toBe(
        decodeFormatJson(Buffer.from(other.formats.at(-1)!)).driveId,
      );
      expect((await inspectFormats(other.drives)).isWhole).toBe(true);
    });

  it.each<[string, () => Promise<Partial<RebuildRequest>> | Partial<RebuildRequest>, RegExp]>([
    [
      'keys that the server does not know',
      () => ({ credentials: { accessKey: 'nobody', secretKey: 'nobody-secret' } }),
      /the server request failed: The Access Key Id .*credentials are read from the alias or from MINIO_ROOT_USER/,
    ],
    ['a drive that the server has as a URL', () => ({ drives: [machine.drives[0]!] }), /in use by a running server/],
    [
      'a server that is down',
      async () => ({ from: [`http://127.0.0.1:${await reservePort()}`] }),
      /the server request failed: .*connection refused/,
    ],
    [
      'a folder that is not the one that the server misses',
      () => {
        const elsewhere = join(dirname(lost), 'elsewhere');
        mkdirSync(elsewhere);
        return { drives: [elsewhere] };
      },
      /other-host\/drive could not be read .*the only apparently free slot may belong to that peer/,
    ],
    [
      'a machine that is not the one that the server misses',
      () => ({ host: '127.0.0.3' }),
      /the only apparently free slot may belong to that peer/,
    ],
  ])('reports the error for %s, and writes nothing', async (_, arrange, message) => {
    const asked = options(await arrange());
    const before = treeOf(asked.drives[0]!);
    await expect(prepare(asked)).rejects.toMatchObject({
      name: 'UsageError',
      message: expect.stringMatching(message) as string,
    });
    expect(treeOf(asked.drives[0]!)).toBe(before);
  });
});

describe('format rebuild from the admin API of a real MinIO', () => {
  /** The lost drive was the fourth. `states` are the drive states that MinIO reports for all four. */
  async function rebuilt(states: readonly string[], host?: string): Promise<string> {
    const endpoints = [0, 1, 2].map((index) => `http://127.0.0.1:9000/mnt/d${index + 1}`);
    const drives = [...endpoints, `http://127.0.0.2:9000${lost}`].map((endpoint, index) => ({
      endpoint,
      state: states[index]!,
      format: machine.formats[index]!,
    }));
    let result = '';
    await withServer([minioAnswers(drives)], async ({ alias }) => {
      const plan = await prepare(options({ from: [alias.url], ...(host !== undefined && { host }) }));
      result = Buffer.from(plan.drives[0]!.bytes).toString();
    });
    return result;
  }

  it('finds the slot of a drive that the server reports as missing', async () => {
    expect(await rebuilt(['ok', 'ok', 'ok', 'offline'])).toBe(identity);
  });

  it('does not mistake the slot of an offline peer for that of the lost drive', async () => {
    expect(await rebuilt(['ok', 'offline', 'ok', 'offline'])).toBe(identity);
    await expect(rebuilt(['ok', 'offline', 'ok', 'ok'], '127.0.0.3')).rejects.toMatchObject({
      name: 'UsageError',
      message: expect.stringMatching(
        /127\.0\.0\.1:9000\/mnt\/d2 could not be read \(the server reports: offline\)/,
      ) as string,
    });
  });
});
