// @module-tag exhaustive
/**
 * Ordinary jobs under real-world policies: what succeeds on MinIO succeeds after a migration, or the migration report
 * names the policy. MTS_TEST_POLICIES names a JSON file with more policies by name, for the bucket `files`.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { S3, loadIdentities } from '../../src/shared/client/index.js';
import type { FeatureUse } from '../../src/cli/doctor/index.js';
import { mtsOn } from '../support/clients/run-doctor.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { TYPICAL_POLICIES } from '../support/models/policy/typical.js';
import { md5, rawRequest, request, type RawResponse } from '../support/clients/requester.js';
import { keysOf, policyOf, type Keys } from '../support/servers/access-fixture.js';
import { MINIO } from './servers.js';

const ROOT = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
const SSE = 'x-amz-server-side-encryption';
const denyUploads = (Condition: object): object =>
  policyOf({ Effect: 'Deny', Principal: '*', Action: 's3:PutObject', Resource: 'arn:aws:s3:::files/*', Condition });
const more = process.env['MTS_TEST_POLICIES'];
const POLICIES: Readonly<Record<string, object>> = {
  ...Object.fromEntries(Object.entries(TYPICAL_POLICIES).map(([name, statements]) => [name, policyOf(...statements)])),
  'required encryption': denyUploads({ Null: { [`s3:${SSE}`]: 'true' } }),
  ...(more && (JSON.parse(readFileSync(more, 'utf8')) as object)),
};
const VARIANTS = { plain: {}, encrypted: { [SSE]: 'AES256' }, tagged: { 'x-amz-tagging': 'folder=shared' } };

/** The user and the bucket have the same name. A bucket policy is tried anonymously and by a user with `readwrite`. */
interface Case {
  readonly title: string;
  readonly name: string;
  readonly text: string;
  readonly isOfBucket: boolean;
}

type Send = (method: string, target: string, headers?: object, body?: string) => Promise<RawResponse>;

const sender =
  ({ port }: ServerProcess, keys?: Keys): Send =>
  (method, target, more = {}, body = '') => {
    const headers = { ...more, 'content-md5': md5(body), 'content-length': String(body.length) };
    return keys
      ? request(port, { method, target, headers, body, ...keys, timeMs: Date.now() })
      : rawRequest(port, { method, target, headers: { ...headers, host: '127.0.0.1' }, body });
  };

const isDone = ({ status, code }: RawResponse): boolean => status < 300 && code === undefined;

async function multipart(send: Send, path: string, headers: object): Promise<boolean> {
  const [, id] = /<UploadId>(.*)<\/UploadId>/.exec((await send('POST', `${path}?uploads`, headers)).body) ?? [];
  const part = id && (await send('PUT', `${path}?partNumber=1&uploadId=${id}`, {}, 'content'));
  if (!part || !isDone(part)) return false;
  const list = `<Part><PartNumber>1</PartNumber><ETag>${part.headers['etag']}</ETag></Part>`;
  return isDone(
    await send('POST', `${path}?uploadId=${id}`, {}, `<CompleteMultipartUpload>${list}</CompleteMultipartUpload>`),
  );
}

/** The jobs that succeed at the top of the bucket and in the folders that the policy names. */
async function successes(server: ServerProcess, { name, text, isOfBucket }: Case): Promise<string[]> {
  const named = [...text.replaceAll('${aws:username}', name).matchAll(/:::[^/"]*\/([\w/-]+\/)/g)].map(
    (match) => match[1] ?? '',
  );
  const done: string[] = [];
  for (const prefix of new Set(['', ...named.slice(0, 2)]))
    for (const keys of [keysOf(name), ...(isOfBucket ? [undefined] : [])]) {
      const [send, source] = [sender(server, keys), `/${name}/${prefix}source.txt`];
      expect(isDone(await sender(server, ROOT)('PUT', source, VARIANTS.tagged, 'content'))).toBe(true);
      const jobs: Record<string, boolean> = {
        listing: isDone(await send('GET', `/${name}?delimiter=%2F&list-type=2&prefix=${encodeURIComponent(prefix)}`)),
        download: isDone(await send('GET', source)),
      };
      for (const [variant, headers] of Object.entries(VARIANTS)) {
        jobs[`${variant} multipart upload`] = await multipart(send, `/${name}/${prefix}large.txt`, headers);
        jobs[`${variant} copy`] = isDone(
          await send('PUT', `/${name}/${prefix}copy.txt`, { ...headers, 'x-amz-copy-source': source }),
        );
      }
      const objects = ['source', 'large', 'copy'].map((key) => `<Object><Key>${prefix}${key}.txt</Key></Object>`);
      jobs['bulk delete'] = isDone(await send('POST', `/${name}?delete`, {}, `<Delete>${objects.join('')}</Delete>`));
      done.push(
        ...Object.keys(jobs).flatMap((job) => (jobs[job] ? `${keys ? '' : 'anonymous '}${job} in /${prefix}` : [])),
      );
    }
  return done;
}

/** The policies that MinIO accepts. */
async function store(minio: ServerProcess): Promise<Case[]> {
  const s3 = new S3({ name: 'srv', url: minio.url, ...ROOT, api: 's3v4', path: 'on', source: '' });
  const { users } = new (await loadIdentities()).Identities(s3);
  const send = sender(minio, ROOT);
  const cases: Case[] = [];
  for (const [title, document] of Object.entries(POLICIES)) {
    const name = `case-${100 + cases.length}`;
    const text = JSON.stringify(document).replace(/(?<=:::|user\/)(?:files|ada)\b/g, name);
    const isOfBucket = text.includes('"Principal"');
    await send('PUT', `/${name}`);
    const target = isOfBucket ? `/${name}?policy` : `/minio/admin/v3/add-canned-policy?name=${name}`;
    if (!isDone(await send('PUT', target, {}, text))) continue;
    await users.add(name, keysOf(name).secretKey);
    const attachment = `isGroup=false&policyName=${isOfBucket ? 'readwrite' : name}&userOrGroup=${name}`;
    expect(isDone(await send('PUT', `/minio/admin/v3/set-user-or-group-policy?${attachment}`))).toBe(true);
    cases.push({ title, name, text, isOfBucket });
  }
  s3.transport.close();
  return cases;
}

it(
  'every job that a policy allowed on MinIO succeeds on mts, or the migration report names that policy',
  { timeout: 1_800_000 },
  async () => {
    using folder = temporaryFolder('policies');
    const drives = [join(folder.toString(), 'drive')];
    const environment = { MINIO_CI_CD: '1', MINIO_KMS_SECRET_KEY: `key:${Buffer.alloc(32, 1).toString('base64')}` };
    const before = new Map<Case, string[]>();
    let features: readonly FeatureUse[];
    {
      await using minio = await ServerProcess.start(drives, environment, { program: MINIO });
      for (const one of await store(minio)) before.set(one, await successes(minio, one));
      features = (await mtsOn(minio, ['doctor', '--migration', '--json', 'srv'])).objects[0]?.[
        'features'
      ] as FeatureUse[];
    }
    await using mts = await ServerProcess.start(drives, environment);
    const named = new Set(features.flatMap(({ support, usedBy }) => (support === 'supported' ? [] : usedBy)));
    const losses: { readonly title: string; readonly lost: string[]; readonly isNamed: boolean }[] = [];
    for (const [one, jobs] of before) {
      const after = await successes(mts, one);
      const lost = jobs.filter((job) => !after.includes(job));
      if (lost.length > 0) losses.push({ title: one.title, lost, isNamed: named.has(one.name) });
    }
    const jobs = [...before.values()].flat().length;
    if (more)
      process.stdout.write(
        `${JSON.stringify({ policies: before.size, jobs, named: named.size, losses }, undefined, 1)}\n`,
      );
    expect(losses.filter(({ isNamed }) => !isNamed)).toEqual([]);
    expect(losses.find(({ title }) => title === 'required encryption')?.lost).toEqual(
      ['plain', 'tagged'].flatMap((variant) => [`${variant} multipart upload in /`, `${variant} copy in /`]),
    );
    expect(jobs).toBeGreaterThan(50);
  },
);
