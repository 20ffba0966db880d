/** A real server with a user, a group, an access key and tagged objects, and what the oracle expects of it. */
import { AssumeRoleCommand, STSClient } from '@aws-sdk/client-sts';
import { expect } from 'vitest';

import type { ReferenceStatement } from '../policy/aws-reference.js';
import { allows, sessionAllows, type Need } from '../policy/oracle.js';
import { md5, rawRequest, request, type RawResponse } from '../../clients/requester.js';
import { sftpOptions } from '../../servers/sftp-fixture.js';
import { AccessServer, keysOf, policyOf, ROOT, type Keys } from '../../servers/access-fixture.js';
import { formOf } from '../../clients/table-requests.js';
import { ACCESS_KEY, EVERYTHING, PRINCIPALS, TEMPORARY, USER, type Policies } from './policies.js';
import { BUCKETS, RETENTION, type Call, type StoredObject } from './routes.js';

const TAGS = { 'ada/open': 'open', 'ada/secret': 'secret', 'adam/open': 'open', top: 'secret' };
export const OPEN: Policies = { user: [EVERYTHING], group: [], session: [EVERYTHING], bucket: [] };

type Credentials = Keys & { readonly token?: Readonly<Record<string, string>> };

/** A requester is an access key, or empty for an anonymous one. */
export class World {
  readonly objects: StoredObject[] = [];
  #policies = OPEN;
  #temporary: Credentials | undefined;

  private constructor(readonly server: AccessServer) {}

  static async open(): Promise<World> {
    const server = await AccessServer.start(
      { MINIO_KMS_SECRET_KEY: `key:${Buffer.alloc(32, 1).toString('base64')}`, MTS_WEBSITE_ADDRESS: '127.0.0.1:0' },
      sftpOptions(),
    );
    const world = new World(server);
    await server.addUser(USER, EVERYTHING);
    await world.#admin('PUT', 'update-group-members', { group: 'staff', members: [USER] });
    await world.#admin('PUT', 'add-canned-policy?name=staff', policyOf(NOTHING));
    await world.#admin('POST', 'idp/builtin/policy/attach', { policies: ['staff'], group: 'staff' });
    await world.#admin('PUT', 'add-service-account', {
      ...keysOf(ACCESS_KEY),
      targetUser: USER,
      policy: policyOf(EVERYTHING),
    });
    for (const bucket of BUCKETS) {
      await world.#asRoot('PUT', `/${bucket}`, { 'x-amz-bucket-object-lock-enabled': 'true' });
      for (const [key, tag] of Object.entries(TAGS)) world.objects.push(await world.#put({ bucket, key, tag }));
    }
    return world;
  }

  async store(changes: Partial<Policies>): Promise<void> {
    const [user, group, session] = (['user', 'group', 'session'] as const).map((layer) =>
      changes[layer] === this.#policies[layer] ? undefined : changes[layer],
    );
    // A request may have deleted the bucket policy, so it is stored even if it is the same.
    const bucket = changes.bucket?.length || this.#policies.bucket.length ? changes.bucket : undefined;
    this.#policies = { ...this.#policies, ...changes };
    if (user) await this.#admin('PUT', `add-canned-policy?name=${USER}`, policyOf(...user));
    if (group) await this.#admin('PUT', 'add-canned-policy?name=staff', policyOf(NOTHING, ...group));
    if (session) this.#temporary = undefined;
    if (session)
      await this.#admin('POST', `update-service-account?accessKey=${ACCESS_KEY}`, { newPolicy: policyOf(...session) });
    if (bucket?.length === 0) await this.#asRoot('DELETE', '/docs?policy');
    else if (bucket) await this.#asRoot('PUT', '/docs?policy', {}, JSON.stringify(policyOf(...bucket)));
  }

  expects(requester: string, { needs, isAny }: Call): boolean {
    const { user, group, session, bucket } = this.#policies;
    const isMet = (asked: Need): boolean => {
      const identity = requester === '' ? {} : { 'aws:username': [USER] };
      const need = { ...asked, context: { ...asked.context, ...identity, 'aws:SourceIp': ['127.0.0.1'] } };
      const ofBucket = bucket.filter(
        ({ Principal }) => need.bucket === 'docs' && PRINCIPALS[Principal?.AWS[0] ?? '']?.includes(requester),
      );
      if (requester === '') return !isAny && allows(ofBucket, need);
      const denials = ofBucket.filter(({ Effect }) => Effect === 'Deny');
      return allows([...user, ...group], need, denials) && (requester === USER || sessionAllows(session, need));
    };
    return isAny ? needs.some(isMet) : needs.every(isMet);
  }

  /** What `mts admin policy simulate` says about the request. The server reads the tags of objects itself. */
  async simulates(requester: string, needs: readonly Need[]): Promise<boolean> {
    const { accessKey } = await this.#credentialsOf(requester);
    const subject = requester === '' ? { anonymous: true } : { [requester === USER ? 'user' : 'accessKey']: accessKey };
    for (const { action, awsActions, bucket, key, aclKey, context } of needs) {
      const { 's3:versionid': [versionId] = [], 's3:ExistingObjectTag/class': _, ...conditions } = context;
      const name = action === 's3:HeadBucket' ? action : awsActions[0];
      const described = { action: name, bucket, key: aclKey ?? key, versionId, conditions };
      const text = await this.#admin('POST', 'mts/simulate-policy', { ...subject, request: described });
      if (!(JSON.parse(text) as { allowed: boolean }).allowed) return false;
    }
    return true;
  }

  /** Whether the server authorized the request. The object and the bucket policy are restored afterwards. */
  async sends(requester: string, call: Call, object: StoredObject): Promise<boolean> {
    if (call.send !== undefined) {
      const isAllowed = await call.send(this.server, requester, object);
      if (isAllowed) this.objects[this.objects.indexOf(object)] = await this.#put(object);
      return isAllowed;
    }
    const { bucket, key } = object;
    const { method, body = '', upload, isRetained } = call;
    if (isRetained) await this.#asRoot('PUT', `/${bucket}/${key}?retention`, {}, RETENTION);
    const created = upload && (await this.#asRoot('POST', `/${bucket}/${key}?uploads`, upload));
    const target = call.target.replace('UPLOAD', /<UploadId>(.*)<\/UploadId>/.exec(created?.body ?? '')?.[1] ?? '');
    const { token, ...keys } = await this.#credentialsOf(requester);
    const headers = { ...token, ...call.headers, ...(body.length > 0 && { 'content-md5': md5(body) }) };
    const { port } = this.server;
    const response = await (call.form
      ? rawRequest(port, formOf(bucket, keys, { ...token, ...call.form }))
      : requester === ''
        ? rawRequest(port, {
            method,
            target,
            body,
            headers: { ...headers, host: 'x', 'content-length': `${body.length}` },
          })
        : request(port, { method, target, headers, body, ...keys, timeMs: Date.now() }));
    expect(response.status, `${method} ${target}: ${response.body}`).not.toBe(500);
    const isWritten = response.status < 300 && method !== 'GET' && method !== 'HEAD';
    if (isWritten && target.endsWith('?policy')) await this.store({ bucket: this.#policies.bucket });
    const isOfObject = call.needs.some((need) => need.key === key) && upload === undefined;
    if (isRetained || (isWritten && isOfObject)) this.objects[this.objects.indexOf(object)] = await this.#put(object);
    return response.code !== 'AccessDenied' && response.body.includes(call.reveals ?? '');
  }

  async #credentialsOf(requester: string): Promise<Credentials> {
    return requester === TEMPORARY ? (this.#temporary ??= await this.#assumeRole()) : keysOf(requester);
  }

  async #assumeRole(): Promise<Credentials> {
    const credentials = { accessKeyId: USER, secretAccessKey: keysOf(USER).secretKey };
    const sts = new STSClient({ endpoint: this.server.url, region: 'us-east-1', credentials });
    const Policy = JSON.stringify(policyOf(...this.#policies.session));
    const { Credentials: issued } = await sts
      .send(new AssumeRoleCommand({ RoleArn: 'arn:aws:iam::111122223333:role/any', RoleSessionName: 'model', Policy }))
      .finally(() => sts.destroy());
    return {
      accessKey: issued!.AccessKeyId!,
      secretKey: issued!.SecretAccessKey!,
      token: { 'x-amz-security-token': issued!.SessionToken! },
    };
  }

  async #put({ bucket, key, tag }: Omit<StoredObject, 'versionId'>): Promise<StoredObject> {
    const { headers } = await this.#asRoot('PUT', `/${bucket}/${key}`, { 'x-amz-tagging': `class=${tag}` });
    return { bucket, key, tag, versionId: headers['x-amz-version-id'] ?? '' };
  }

  async #asRoot(method: string, target: string, headers = {}, body = ''): Promise<RawResponse> {
    const response = await request(this.server.port, { method, target, headers, body, ...ROOT, timeMs: Date.now() });
    expect(response.status, `${method} ${target}: ${response.body}`).toBeLessThan(300);
    return response;
  }

  async #admin(method: string, path: string, body: object): Promise<string> {
    const response = await this.server.admin(method, path, body);
    const text = await response.text();
    expect(response.ok, `${path} ${JSON.stringify(body)}: ${text}`).toBe(true);
    return text;
  }
}

/** A statement that grants nothing the tests request. It stands in for an empty policy, which is invalid. */
export const NOTHING: ReferenceStatement = {
  Effect: 'Allow',
  Action: ['s3:GetObject'],
  Resource: ['arn:aws:s3:::unused/*'],
};
