import { describe, expect, it } from 'vitest';

import { Identities } from '../../../src/shared/client/identities/index.js';
import { putBucketDocument, type S3 } from '../../../src/shared/client/index.js';
import { withStorablePolicies } from '../../../src/shared/client/policy-writes.js';
import { readZip, sealPayload, unsealPayload, writeZip } from '../../../src/shared/encoding/index.js';
import { answer, withServer, type Reply } from '../../support/doubles/fake-server.js';

const MINIO = { server: 'MinIO' };
const READS = { Effect: 'Allow', Action: ['s3:GetObject'], Resource: ['arn:aws:s3:::logs/*'] };
const policyOf = (...Statement: readonly object[]): object => ({ Version: '2012-10-17', Statement });
const OLD = policyOf({ ...READS, Action: ['s3:GetObjectTagging'] });
const SENT = policyOf(READS, { ...READS, Effect: 'Deny', Resource: ['arn:aws:s3:::logs/private/*'] });

const iamOf = (s3: S3): Identities => new Identities(s3, 'pbkdf2-aes');
const [KEY, TEXT] = [{ accessKey: 'KEY', secretKey: 'key-secret' }, JSON.stringify(SENT)];
const WRITERS = {
  bucket: (s3: S3) => putBucketDocument(s3, 'logs', 'policy', TEXT),
  named: (s3: S3) => iamOf(s3).policies.create('logs', TEXT),
  'edited key': (s3: S3) => iamOf(s3).accessKeys.edit('KEY', { newPolicy: SENT }),
  'new key': (s3: S3) => iamOf(s3).accessKeys.create({ ...KEY, policy: SENT }),
};

/** Sends `SENT` to a MinIO that stores `kept` instead. Returns the error, and the policy that is in effect in the end. */
async function write(writer: keyof typeof WRITERS, before: object | undefined, kept: object, mayRead = true) {
  let [stored, writes, error] = [before, 0, ''];
  const respond = async ({ method, url, body }: Parameters<Reply>[0]): Promise<[number, string | Buffer]> => {
    if (url.includes('location')) return [200, '<LocationConstraint/>'];
    if (url.includes('identify')) return [426, '{"Code": "XMinioAdminVersionMismatch"}'];
    const isOfKey = url.includes('service-account');
    if (method === 'GET' && !mayRead) return [403, '{"Code": "AccessDenied"}'];
    if (method === 'GET' && isOfKey) {
      const info = JSON.stringify({ impliedPolicy: stored === undefined, policy: JSON.stringify(stored) });
      return [200, await sealPayload('sk', Buffer.from(info), { kind: 'pbkdf2-aes' })];
    }
    if (method === 'GET') return stored ? [200, JSON.stringify(stored)] : [404, '{"Code": "XMinioAdminNoSuchPolicy"}'];
    if (method === 'DELETE') stored = undefined;
    else if (writes++ === 0) stored = kept;
    else if (!isOfKey) stored = JSON.parse(body.toString()) as object;
    else stored = (JSON.parse((await unsealPayload('sk', body)).toString()) as { newPolicy: object }).newPolicy;
    return [200, ''];
  };
  const reply: Reply = (asked, response) =>
    void respond(asked).then(([status, body]) => response.writeHead(status, MINIO).end(body));
  await withServer([reply], async (s3) => {
    await WRITERS[writer](s3).catch((cause: Error) => (error = cause.message));
  });
  return { stored, error };
}

describe('a policy that MinIO stores differently', () => {
  const [WIDER, NARROWER] = [policyOf(READS), policyOf()];

  it.each([
    ['bucket', OLD],
    ['bucket', undefined],
    ['named', OLD],
    ['named', undefined],
    ['edited key', OLD],
    ['new key', undefined],
  ] as const)('is undone if the stored form grants more than was sent: %s policy (case %#)', async (writer, before) => {
    expect(await write(writer, before, WIDER)).toEqual({
      stored: before,
      error: expect.stringContaining('undone') as string,
    });
  });

  it('is undone if it has lost a Deny, even without any Allow', async () => {
    expect(await write('named', OLD, NARROWER)).toMatchObject({ stored: OLD });
  });

  it('is kept if only the order of its statements differs', async () => {
    const reordered = policyOf(...(SENT as { Statement: object[] }).Statement.toReversed());
    expect(await write('named', OLD, reordered)).toEqual({ stored: reordered, error: '' });
  });

  it('is stored without a check if the caller may not read the policy back', async () => {
    expect(await write('named', OLD, SENT, false)).toEqual({ stored: SENT, error: '' });
  });
});

describe('an archive that is imported into MinIO', () => {
  const from = (address: string): object =>
    policyOf({ ...READS, Condition: { IpAddress: { 'aws:SourceIp': [address] } } });
  const filesOf = (policy: object): object => ({
    'iam-assets/policies.json': { logs: policy, removed: {} },
    'iam-assets/svcaccts.json': { KEY: { sessionPolicy: policy }, OTHER: { sessionPolicy: null } },
    'logs/policy.json': policy,
  });
  const archiveOf = (policy: object): Buffer =>
    writeZip(
      Object.entries(filesOf(policy)).map(([name, file]) => ({ name, bytes: Buffer.from(JSON.stringify(file)) })),
    );

  it('has its policies rewritten to a form that MinIO stores, such as an IPv6 address with /128', () =>
    withServer([answer(200, '{}', MINIO)], async (s3) => {
      const entries = await readZip(await withStorablePolicies(s3, archiveOf(from('2001:db8::7'))));
      const files = entries.map(({ name, bytes }) => [name, JSON.parse(Buffer.from(bytes).toString())] as const);
      expect(Object.fromEntries(files)).toEqual(filesOf(from('2001:db8::7/128')));
    }));

  it.each([
    [{ NotAction: ['s3:PutObject'] }, 'NotAction: is not safe to store on MinIO'],
    [{ NotPrincipal: { AWS: ['ann'] } }, 'NotPrincipal: MinIO would ignore this field'],
    [{ Principal: { AWS: ['ann'] } }, 'Principal: MinIO would ignore this field'],
    [{ Condition: { DateEquals: { 'aws:CurrentTime': '2030-01-01T00:00:00.5Z' } } }, 'whole seconds'],
    [{ Condition: { 'ForAllValues:NumericLessThan': { 's3:max-keys': '5' } } }, 'remove ForAllValues'],
    [{ Action: ['admin:ForceUnlock'] }, 'RELEASE.2023-08-23 does not support the action admin:ForceUnlock'],
    [{ Action: ['s3:*Cors'] }, 'it needs RELEASE.2024-08-17 or later'],
  ])('is refused if MinIO would ignore or not support part of a statement: %j', (fields, message) =>
    withServer([answer(200, '{"servers": [{"version": "2023-08-23T10:07:06Z"}]}', MINIO)], async (s3) => {
      await expect(withStorablePolicies(s3, archiveOf(policyOf({ ...READS, ...fields })))).rejects.toThrow(message);
    }),
  );
});
