/** The largest requests that AWS allows, as docs/reference/requests.md lists them beside the limits. */
import { expect, it } from 'vitest';

import { AccessServer, policyOf, ROOT, type Keys } from '../../support/servers/access-fixture.js';
import { md5, request, type RawResponse } from '../../support/clients/requester.js';

const many = (length: number, make: (index: number) => string): string[] => Array.from({ length }, (_, at) => make(at));
const indented = (name: string, children: readonly string[]): string =>
  `<${name}>\r\n${children.join('\r\n').replace(/^/gm, '    ')}\r\n</${name}>`;

async function start(): Promise<
  [AccessServer, (method: string, target: string, body?: string, keys?: Keys) => Promise<RawResponse>]
> {
  const server = await AccessServer.start();
  await server.status(ROOT, 'PUT', '/data');
  const send = (method: string, target: string, body = '', keys: Keys = ROOT): Promise<RawResponse> =>
    request(server.port, { method, target, body, headers: { 'content-md5': md5(body) }, ...keys, timeMs: Date.now() });
  return [server, send];
}

it(
  "the server's XML size limits admit the largest valid requests, such as 10,000 parts or 100 grants, even if they are indented",
  { tags: ['long'] },
  async () => {
    const [, send] = await start();
    const [, uploadId] = /<UploadId>(.*)<\/UploadId>/.exec((await send('POST', '/data/table?uploads')).body) ?? [];
    const parts = many(10_000, (index) =>
      indented('Part', [
        `<ETag>&quot;${'0'.repeat(32)}&quot;</ETag>`,
        `<ChecksumSHA256>${'A'.repeat(43)}=</ChecksumSHA256>`,
        `<PartNumber>${index + 1}</PartNumber>`,
      ]),
    );
    // The parts were never uploaded, so InvalidPart shows that the XML itself was accepted.
    expect(
      (await send('POST', `/data/table?uploadId=${uploadId}`, indented('CompleteMultipartUpload', parts))).code,
    ).toBe('InvalidPart');

    const longKey = (index: number): string => `${many(4, () => '&quot;'.repeat(254)).join('/')}/${index}`;
    const objects = many(1000, (index) => indented('Object', [`<Key>${longKey(index)}</Key>`]));
    const deletion = await send('POST', '/data?delete', indented('Delete', ['<Quiet>true</Quiet>', ...objects]));
    expect([deletion.status, deletion.code]).toEqual([200, undefined]);

    const rules = many(1000, (index) =>
      indented('Rule', [
        `<ID>${String(index).padStart(255, 'r')}</ID>`,
        indented('Filter', [`<Prefix>${'folder/'.repeat(145)}${index}</Prefix>`]),
        '<Status>Enabled</Status>',
        indented('Expiration', ['<Days>30</Days>']),
      ]),
    );
    expect((await send('PUT', '/data?lifecycle', indented('LifecycleConfiguration', rules))).status).toBe(200);
    expect((await send('GET', '/data?lifecycle')).body.split('<Rule>')).toHaveLength(1001);

    const grant = indented('Grant', [
      '<Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser"><ID>other</ID></Grantee>',
      '<Permission>READ</Permission>',
    ]);
    const acl = indented('AccessControlPolicy', [
      indented(
        'AccessControlList',
        many(100, () => grant),
      ),
    ]);
    expect((await send('PUT', '/data?acl', acl)).body).not.toMatch(/limit|longer than/);
  },
);

it(
  'DeleteObjects deletes 1,000 keys under a bucket policy near the size limit and a user policy for 600 prefixes',
  { tags: ['soak', 'long'] },
  async () => {
    const [server, send] = await start();
    const folder = (index: number): string => `warehouse/customer-exports/region-europe/tenant-${1000 + index}`;
    const statement = (Effect: string, count: number, offset: number): object => ({
      Effect,
      Action: 's3:DeleteObject',
      Resource: many(count, (index) => `arn:aws:s3:::data/${folder(offset + index)}/*`),
    });
    const ada = await server.addUser('ada', statement('Allow', 600, 0));
    const ofBucket = (count: number): object => policyOf({ ...statement('Deny', count, 600), Principal: '*' });
    expect(JSON.stringify(ofBucket(270)).length).toBeGreaterThan(20_000);
    expect((await send('PUT', '/data?policy', JSON.stringify(ofBucket(280)))).body).toContain('limit of 20480 bytes');
    expect((await send('PUT', '/data?policy', JSON.stringify(ofBucket(270), undefined, 4))).status).toBe(204);
    const objects = many(1000, (index) => `<Object><Key>${folder(599)}/part-${index}</Key></Object>`);
    const { body } = await send('POST', '/data?delete', indented('Delete', objects), ada);
    expect(body.split('<Deleted>')).toHaveLength(1001);
  },
);

it('a request whose policy evaluation is too costly fails with PolicyEvaluationLimitExceeded, and the message states the limit', async () => {
  const [server, send] = await start();
  const Resource = many(40, (index) => `arn:aws:s3:::data/*${'a'.repeat(120)}${index}*`);
  const ada = await server.addUser('ada', { Effect: 'Allow', Action: 's3:DeleteObject', Resource });
  const objects = many(
    20,
    (index) => `<Object><Key>${many(4, () => 'a'.repeat(250)).join('/')}${index}</Key></Object>`,
  );
  const { body } = await send('POST', '/data?delete', indented('Delete', objects), ada);
  expect(body).toMatch(/<Code>PolicyEvaluationLimitExceeded<\/Code><Message>[^<]*limit of 3000000/);
});
