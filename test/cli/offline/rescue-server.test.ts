// @module-tag long
/** `rescue cp` copies objects from offline drives to a running server. */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { S3 } from '../../../src/shared/client/index.js';
import { Session, TransferTotals, type RemoteLocation } from '../../../src/cli/operations/index.js';
import { startServer } from '../../../src/server/main/index.js';
import { bucketsOf, copyBucket, openRescue, serverSink } from '../../../src/cli/offline/rescue/index.js';
import { unpackFixture, type Fixture } from '../../support/fixtures/fixture.js';
import { contentKeys } from '../../support/fixtures/content-keys.js';
import { scrambleDrives } from '../../support/drives/rescue-harness.js';
import { encryptingServer, keyHeadersFor, sseOf } from '../../support/servers/encrypting-server.js';

let root: string;
let server: Awaited<ReturnType<typeof startServer>>;
let s3: S3;
beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'mts-test-rescue-server-'));
  server = await startServer();
  s3 = new Session({ configDir: root }).s3Of({
    name: 'new',
    url: server.url,
    accessKey: server.accessKey,
    secretKey: server.secretKey,
    api: 's3v4',
    path: 'on',
    source: '',
  });
});
afterAll(async () => {
  await server.close();
  rmSync(root, { recursive: true });
});

async function copyTo(
  { manifest }: Fixture,
  drives: readonly string[],
  location: Pick<RemoteLocation, 'bucket' | 'key'> & { readonly s3?: S3 },
): Promise<string[]> {
  const rescue = await openRescue(drives);
  const { MINIO_KMS_SECRET_KEY: kms } = manifest.env;
  const keysFor = contentKeys({
    kms,
    customer: manifest.customerKey === undefined ? [] : [`/=${manifest.customerKey}`],
  });
  const sink = serverSink({ kind: 'remote', text: 'new', alias: 'new', s3, ...location });
  const outcomes: string[] = [];
  try {
    for (const bucket of await bucketsOf(rescue))
      for await (const { outcome, why } of copyBucket(rescue, bucket, {
        prefix: '',
        allVersions: false,
        isPartial: false,
        sink,
        progress: new TransferTotals(),
        keysFor,
      }))
        outcomes.push(`${outcome}${why}`);
  } finally {
    await rescue.close();
  }
  return outcomes;
}

it.each(['2018-xl4', '2025-content'])(
  'rescue cp copies objects to a server with their content, ETags, metadata and encryption from half of the drives, which are renamed: %s',
  async (name) => {
    const fixture = unpackFixture(name, root);
    const target = { s3: await encryptingServer(fixture, join(root, `to-${name}`)), bucket: '', key: '' };
    const outcomes = await copyTo(fixture, scrambleDrives(fixture.drives, 5).slice(0, 2), target);
    expect(new Set(outcomes)).toEqual(new Set(['copied']));
    for (const [bucket, { objects }] of Object.entries(fixture.manifest.buckets)) {
      for (const [key, versions] of Object.entries(objects)) {
        const { sha256, etag, contentType, metadata = {}, sse } = versions.at(-1)!;
        const got = await target.s3.get(bucket, key, { headers: keyHeadersFor(fixture, sse) });
        const hash = createHash('sha256');
        for await (const chunk of got.body) hash.update(chunk as Buffer);
        expect([hash.digest('hex'), sseOf(got)], key).toEqual([sha256, sse]);
        if (sse === undefined) expect(got.etag, key).toBe(etag);
        if (contentType !== undefined) expect(got.contentType, key).toBe(contentType);
        for (const [header, value] of Object.entries(metadata)) expect(got.headers[`x-amz-meta-${header}`]).toBe(value);
      }
    }
  },
);

it('rescue cp to a server copies the objects of a bucket to a prefix in a bucket with another name', async () => {
  const fixture = unpackFixture('2020-sets', root);
  const outcomes = await copyTo(fixture, fixture.drives, { bucket: 'saved', key: 'from/2020' });
  expect(new Set(outcomes)).toEqual(new Set(['copied']));
  const keys = Object.values(fixture.manifest.buckets).flatMap(({ objects }) =>
    Object.keys(objects).map((key) => `from/2020/${key}`),
  );
  expect((await s3.listVersions('saved', {})).entries.map(({ key }) => key).sort()).toEqual([...new Set(keys)].sort());
});

describe('rescue cp --versions to a server', () => {
  const historyOf = async (bucket: string): Promise<unknown[]> =>
    (await s3.listVersions(bucket, {})).entries.map(({ isDeleteMarker, sizeBytes }) => isDeleteMarker || sizeBytes);
  const rescueTo = async (bucket: string): Promise<string[]> => {
    const rescue = await openRescue([join(root, 'versioned')]);
    const location = { kind: 'remote', text: 'new', alias: 'new', s3, bucket, key: '' } as const;
    const sink = serverSink(location, { keepsVersions: true });
    const options = {
      prefix: '',
      allVersions: true,
      isPartial: false,
      sink,
      progress: new TransferTotals(),
      keysFor: contentKeys({}),
    };
    const outcomes: string[] = [];
    try {
      for await (const { outcome, why } of copyBucket(rescue, 'notes', options)) outcomes.push(`${outcome}${why}`);
    } finally {
      await rescue.close();
    }
    return outcomes;
  };

  beforeAll(async () => {
    const old = await startServer({ drives: [join(root, 'versioned')] });
    const from = new Session({ configDir: root }).s3Of({ ...old, name: 'old', api: 's3v4', path: 'on', source: '' });
    await from.createBucket('notes');
    await from.setVersioning('notes', 'Enabled');
    for (const text of ['1', '22']) await from.put('notes', 'key', Buffer.from(text));
    await from.delete('notes', 'key');
    await old.close();
  });

  it('keeps every version in a bucket that it creates', async () => {
    expect(await rescueTo('created')).toEqual(['copied', 'copied', 'marker']);
    expect(await historyOf('created')).toEqual([true, 2, 1]);
  });

  it('neither overwrites nor deletes objects in an existing bucket without versioning', async () => {
    await s3.createBucket('existing');
    await s3.put('existing', 'key', Buffer.from('4444'));
    const refusal = expect.stringMatching(/^failed.*mts version enable new\/existing/) as string;
    expect(await rescueTo('existing')).toEqual([refusal, refusal, refusal]);
    expect(await historyOf('existing')).toEqual([4]);
  });
});
