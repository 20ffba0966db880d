import {
  CreateBucketCommand,
  DeleteBucketOwnershipControlsCommand,
  DeletePublicAccessBlockCommand,
  GetBucketAclCommand,
  GetBucketOwnershipControlsCommand,
  GetPublicAccessBlockCommand,
  PutBucketAclCommand,
  PutBucketOwnershipControlsCommand,
  PutBucketPolicyCommand,
  PutObjectCommand,
  PutPublicAccessBlockCommand,
  type Grantee,
  type ObjectCannedACL,
  type ObjectOwnership,
  type PublicAccessBlockConfiguration,
  type S3Client,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openApi, type ApiFixture } from '../../../support/servers/api-fixture.js';
import { request } from '../../../support/clients/requester.js';

let api: ApiFixture;
let s3: S3Client;
beforeAll(async () => {
  api = await openApi({ realTime: true });
  s3 = api.client();
});
afterAll(() => api.close());

const policyFor = (bucket: string, principal: string): string =>
  JSON.stringify({
    Version: '2012-10-17',
    Statement: [
      { Effect: 'Allow', Principal: { AWS: principal }, Action: 's3:GetObject', Resource: `arn:aws:s3:::${bucket}/*` },
    ],
  });
const block = (Bucket: string, PublicAccessBlockConfiguration: PublicAccessBlockConfiguration): Promise<unknown> =>
  s3.send(new PutPublicAccessBlockCommand({ Bucket, PublicAccessBlockConfiguration }));
const putPolicy = (Bucket: string, principal = '*'): Promise<unknown> =>
  s3.send(new PutBucketPolicyCommand({ Bucket, Policy: policyFor(Bucket, principal) }));
const status = async (path: string): Promise<number> => (await fetch(`http://127.0.0.1:${api.port}/${path}`)).status;

it('a bucket with RestrictPublicBuckets denies anonymous access until its public access block is deleted', async () => {
  const Bucket = 'restricted';
  await s3.send(new CreateBucketCommand({ Bucket }));
  await s3.send(new PutObjectCommand({ Bucket, Key: 'k', Body: 'hello' }));
  await putPolicy(Bucket);
  expect(await status('restricted/k')).toBe(200);
  await block(Bucket, { RestrictPublicBuckets: true });
  expect(await status('restricted/k')).toBe(403);
  const { PublicAccessBlockConfiguration } = await s3.send(new GetPublicAccessBlockCommand({ Bucket }));
  expect(PublicAccessBlockConfiguration).toEqual({
    BlockPublicAcls: false,
    IgnorePublicAcls: false,
    BlockPublicPolicy: false,
    RestrictPublicBuckets: true,
  });
  await s3.send(new DeletePublicAccessBlockCommand({ Bucket }));
  expect(await status('restricted/k')).toBe(200);
  await expect(s3.send(new GetPublicAccessBlockCommand({ Bucket }))).rejects.toThrow(/was not found/);
});

it('a bucket that blocks public policies accepts only non-public ones', async () => {
  const Bucket = 'no-public-policy';
  await s3.send(new CreateBucketCommand({ Bucket }));
  await block(Bucket, { BlockPublicPolicy: true });
  await expect(putPolicy(Bucket)).rejects.toMatchObject({ name: 'AccessDenied' });
  await putPolicy(Bucket, 'arn:aws:iam::123456789012:root');
});

it('a bucket that blocks public ACLs refuses requests that include one', async () => {
  const Bucket = 'no-public-acl';
  await s3.send(new CreateBucketCommand({ Bucket }));
  await block(Bucket, { BlockPublicAcls: true });
  const put = (ACL: 'private' | 'public-read'): Promise<unknown> =>
    s3.send(new PutObjectCommand({ Bucket, Key: 'k', Body: 'hello', ACL }));
  await expect(put('public-read')).rejects.toMatchObject({ name: 'AccessDenied' });
  await put('private');
  const acl = new PutBucketAclCommand({ Bucket, ACL: 'public-read' });
  await expect(s3.send(acl)).rejects.toMatchObject({ name: 'AccessDenied' });
});

it('a bucket reports its object ownership, and with BucketOwnerEnforced accepts the ACL bucket-owner-full-control but refuses the ACL private', async () => {
  const Bucket = 'owned';
  const ownership = async (): Promise<ObjectOwnership | undefined> =>
    (await s3.send(new GetBucketOwnershipControlsCommand({ Bucket }))).OwnershipControls?.Rules?.[0]?.ObjectOwnership;
  await s3.send(new CreateBucketCommand({ Bucket, ObjectOwnership: 'BucketOwnerPreferred' }));
  expect(await ownership()).toBe('BucketOwnerPreferred');
  const enforced = { Rules: [{ ObjectOwnership: 'BucketOwnerEnforced' as const }] };
  await s3.send(new PutBucketOwnershipControlsCommand({ Bucket, OwnershipControls: enforced }));
  expect(await ownership()).toBe('BucketOwnerEnforced');
  const put = (ACL: ObjectCannedACL): Promise<unknown> =>
    s3.send(new PutObjectCommand({ Bucket, Key: 'k', Body: 'hello', ACL }));
  await put('bucket-owner-full-control');
  const refused = { name: 'AccessControlListNotSupported' };
  await expect(put('private')).rejects.toMatchObject(refused);
  await expect(s3.send(new PutBucketAclCommand({ Bucket, ACL: 'private' }))).rejects.toMatchObject(refused);
  await s3.send(new DeleteBucketOwnershipControlsCommand({ Bucket }));
  await expect(ownership()).rejects.toMatchObject({ name: 'OwnershipControlsNotFoundError' });
});

it('the owner’s ACL can be set as it was read; one with other grantees is refused with the reason', async () => {
  const Bucket = 'listed';
  await s3.send(new CreateBucketCommand({ Bucket }));
  const { Owner, Grants = [] } = await s3.send(new GetBucketAclCommand({ Bucket }));
  const grant = (...more: Grantee[]): Promise<unknown> => {
    const others = more.map((Grantee) => ({ Grantee, Permission: 'READ' as const }));
    return s3.send(new PutBucketAclCommand({ Bucket, AccessControlPolicy: { Owner, Grants: [...Grants, ...others] } }));
  };
  await grant();
  await expect(grant({ Type: 'CanonicalUser', ID: 'nobody' })).rejects.toMatchObject({ name: 'InvalidArgument' });
  await expect(grant({ Type: 'AmazonCustomerByEmail', EmailAddress: 'a@b.c' })).rejects.toMatchObject({
    name: 'UnresolvableGrantByEmailAddress',
  });
  const everybody = { Type: 'Group' as const, URI: 'http://acs.amazonaws.com/groups/global/AllUsers' };
  await expect(grant(everybody)).rejects.toMatchObject({ name: 'NotImplemented' });
  const unknown = new PutBucketAclCommand({ Bucket, ACL: 'public-ready' as 'public-read' });
  await expect(s3.send(unknown)).rejects.toMatchObject({ name: 'InvalidArgument' });
});

it.each([
  [
    'publicAccessBlock',
    '<PublicAccessBlockConfiguration><BlockPublicAcls>yes</BlockPublicAcls></PublicAccessBlockConfiguration>',
  ],
  ['ownershipControls', '<OwnershipControls><Rule><ObjectOwnership>Mine</ObjectOwnership></Rule></OwnershipControls>'],
  ['ownershipControls', '<OwnershipControls></OwnershipControls>'],
])('a %s document with a missing or invalid value is refused with MalformedXML', async (name, body) => {
  await s3.send(new CreateBucketCommand({ Bucket: 'malformed' })).catch(() => undefined);
  const answer = await request(api.port, { method: 'PUT', target: `/malformed?${name}`, body, timeMs: Date.now() });
  expect([answer.status, answer.body.toString()]).toEqual([400, expect.stringContaining('MalformedXML')]);
});
