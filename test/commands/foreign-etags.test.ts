import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { silentLog } from '../../src/shared/base/index.js';
import { Session } from '../../src/cli/operations/index.js';
import { startServer } from '../../src/server/main/index.js';
import { convertDrives } from '../../src/cli/offline/convert/index.js';
import { contentKeys } from '../support/fixtures/content-keys.js';
import { convertListener } from '../support/doubles/convert-listener.js';
import { runMts } from '../support/clients/mts.js';
import { saveAll } from '../support/drives/rescue-harness.js';

/** An ETag that looks like an MD5 but is not one, as MinIO returns with --no-compat or for replicas. */
const ETAG = '6c80d4d43256427da9a27bff7cc5b607';
const objects = { small: Buffer.alloc(3000, 's'), large: Buffer.alloc(2_500_000, 'l') };

describe('objects whose ETag is not derived from their content', () => {
  let root = '';
  let drives: string[] = [];

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'mts-test-etags-'));
    drives = [1, 2, 3, 4].map((number) => join(root, `d${number}`));
    const server = await startServer({ drives });
    const s3 = new Session({ configDir: root }).s3Of({ ...server, name: 'm', api: 's3v4', path: 'on', source: '' });
    await s3.createBucket('photos');
    for (const [key, bytes] of Object.entries(objects))
      await s3.put('photos', key, bytes, { headers: { 'x-minio-source-etag': ETAG } });
    expect((await s3.head('photos', 'large')).etag).toBe(ETAG);
    const { accessKey, secretKey, host, port } = server;
    const environment = { MC_HOST_m: `http://${accessKey}:${secretKey}@${host}:${port}` };
    mkdirSync(join(root, 'got'));
    for (const key of Object.keys(objects))
      expect(await runMts(['cp', `m/photos/${key}`, join(root, 'got', key)], environment)).toMatchObject({ code: 0 });
    await server.close();
  });
  afterAll(() => rmSync(root, { recursive: true }));

  it('are downloaded if two reads return the same bytes', () => {
    for (const [key, bytes] of Object.entries(objects)) expect(readFileSync(join(root, 'got', key))).toEqual(bytes);
  });

  it('are copied from the drives by `rescue` if their shards are consistent', async () => {
    const folder = join(root, 'saved');
    expect((await saveAll(drives, folder)).map(({ outcome }) => outcome)).toEqual(['copied', 'copied']);
    for (const [key, bytes] of Object.entries(objects))
      expect(readFileSync(join(folder, 'photos', key))).toEqual(bytes);
  });

  it('are converted', async () => {
    const report = await convertDrives({
      sources: drives,
      target: [join(root, 'new')],
      isDryRun: false,
      keysFor: contentKeys({}),
      rootCredential: undefined,
      log: silentLog,
      listener: convertListener(),
      signal: new AbortController().signal,
    });
    expect(report).toMatchObject({ doneCount: 2, failures: [] });
  });

  it('are not rescued if too few shards remain to verify them', async () => {
    for (const drive of drives.slice(2)) rmSync(drive, { recursive: true });
    const results = await saveAll(drives.slice(0, 2), join(root, 'doubtful'));
    expect(results.map(({ outcome }) => outcome)).toEqual(['lost', 'lost']);
  });
});
