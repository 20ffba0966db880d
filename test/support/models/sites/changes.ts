/** The changes of identities and bucket settings that a history draws from, each with its effect if it is acknowledged. */
import { sealPayload } from '../../../../src/shared/encoding/index.js';
import { publicPolicy } from './documents.js';
import { NONE, type State } from './expected.js';
import type { SiteProcess } from './site-process.js';

/** Each user can have one access key. */
export const KEYS = { ann: 'job1', bob: 'job2' } as const;
export type User = keyof typeof KEYS;
export const USERS = Object.keys(KEYS) as User[];
export const GROUP = 'crew';

/** Only the second one is ever deleted. */
export const BUCKETS = ['docs', 'share'] as const;

export interface Change {
  readonly effect: State;
  readonly send: (site: SiteProcess) => Promise<unknown>;
  /** The user or access key that it disables. */
  readonly disables?: string;
}

export interface Choice {
  readonly user: User;
  readonly bucket: string;
  /** A word that no other change uses, such as `mark101`. */
  readonly mark: string;
}

const noneOf = (name: string, ...properties: readonly string[]): State =>
  Object.fromEntries(properties.map((property) => [`${property} of ${name}`, NONE]));

const withoutKey = (user: User): State => noneOf(KEYS[user], 'secret', 'status', 'limit');

const policyWith = (mark: string): object => ({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: ['s3:*'], Resource: ['arn:aws:s3:::*', `arn:aws:s3:::${mark}`] }],
});

const admin = (site: SiteProcess, path: string, query: Record<string, string>, body?: object): Promise<string> =>
  site.admin('PUT', path, query, body && Buffer.from(JSON.stringify(body)));

/** Like every change, it is sent once: a retry could be refused because the first attempt has succeeded. */
async function sealed(site: SiteProcess, path: string, query: Record<string, string>, body: object): Promise<string> {
  const payload = await sealPayload(site.address.secretKey, Buffer.from(JSON.stringify(body)), { kind: 'pbkdf2-aes' });
  return site.admin(path.startsWith('update') ? 'POST' : 'PUT', path, query, payload);
}

const userStatus =
  (status: 'enabled' | 'disabled') =>
  ({ user }: Choice): Change => ({
    effect: { [`status of ${user}`]: status },
    send: (site) => admin(site, 'set-user-status', { accessKey: user, status }),
    ...(status === 'disabled' && { disables: user }),
  });

/** The mark in the policy of a user's access key. */
const limitOf = (user: User): string => `mark${USERS.indexOf(user)}`;

const keyStatus =
  (status: 'enabled' | 'disabled') =>
  ({ user }: Choice): Change => ({
    effect: { [`status of ${KEYS[user]}`]: status },
    send: (site) => {
      const change = { newStatus: status === 'enabled' ? 'on' : 'off' };
      // MinIO removes a key's policy in an update that does not repeat it.
      const limit = site.isMts ? {} : { newPolicy: policyWith(limitOf(user)) };
      return sealed(site, 'update-service-account', { accessKey: KEYS[user] }, { ...change, ...limit });
    },
    ...(status === 'disabled' && { disables: KEYS[user] }),
  });

const membership =
  (isRemove: boolean) =>
  ({ user }: Choice): Change => ({
    effect: { [`group of ${user}`]: isRemove ? NONE : GROUP },
    send: (site) => admin(site, 'update-group-members', {}, { group: GROUP, members: [user], isRemove }),
  });

const attachment =
  (policy: string) =>
  ({ user }: Choice): Change => ({
    effect: { [`policies of ${user}`]: policy || NONE },
    send: (site) =>
      admin(site, 'set-user-or-group-policy', { userOrGroup: user, policyName: policy, isGroup: 'false' }),
  });

const setting =
  (name: string, documentOf?: (choice: Choice) => string) =>
  (choice: Choice): Change => ({
    effect: { [`${name} of ${choice.bucket}`]: documentOf === undefined ? NONE : choice.mark },
    send: (site) =>
      documentOf === undefined
        ? site.call({ method: 'DELETE', bucket: choice.bucket, query: { [name]: '' } })
        : site.putDocument(choice.bucket, '', { [name]: '' }, documentOf(choice)),
  });

export const CHANGES = {
  putUser: ({ user, mark }) => ({
    effect: { [`secret of ${user}`]: `secret-${mark}`, [`status of ${user}`]: 'enabled' },
    send: (site) => sealed(site, 'add-user', { accessKey: user }, { secretKey: `secret-${mark}`, status: 'enabled' }),
  }),
  removeUser: ({ user }) => ({
    effect: { ...noneOf(user, 'secret', 'status', 'group', 'policies'), ...withoutKey(user) },
    send: (site) => site.admin('DELETE', 'remove-user', { accessKey: user }),
  }),
  disableUser: userStatus('disabled'),
  enableUser: userStatus('enabled'),
  attach: attachment('readwrite'),
  detach: attachment(''),
  joinGroup: membership(false),
  leaveGroup: membership(true),
  addKey: ({ user, mark }) => {
    const key = { accessKey: KEYS[user], secretKey: `secret-${mark}` };
    return {
      effect: {
        [`secret of ${key.accessKey}`]: key.secretKey,
        [`status of ${key.accessKey}`]: 'enabled',
        [`limit of ${key.accessKey}`]: limitOf(user),
      },
      send: (site) =>
        sealed(site, 'add-service-account', {}, { ...key, targetUser: user, policy: policyWith(limitOf(user)) }),
    };
  },
  removeKey: ({ user }) => ({
    effect: withoutKey(user),
    send: (site) => site.admin('DELETE', 'delete-service-account', { accessKey: KEYS[user] }),
  }),
  disableKey: keyStatus('disabled'),
  enableKey: keyStatus('enabled'),
  putPolicy: ({ mark }) => ({
    effect: { 'document of rules': mark },
    send: (site) => admin(site, 'add-canned-policy', { name: 'rules' }, policyWith(mark)),
  }),
  removePolicy: () => ({
    effect: { 'document of rules': NONE },
    send: (site) => site.admin('DELETE', 'remove-canned-policy', { name: 'rules' }),
  }),
  putBucketPolicy: setting('policy', ({ bucket, mark }) => publicPolicy(bucket, mark)),
  removeBucketPolicy: setting('policy'),
  putTags: setting(
    'tagging',
    ({ mark }) => `<Tagging><TagSet><Tag><Key>state</Key><Value>${mark}</Value></Tag></TagSet></Tagging>`,
  ),
  removeTags: setting('tagging'),
  putCors: setting(
    'cors',
    ({ mark }) =>
      `<CORSConfiguration><CORSRule><AllowedOrigin>https://${mark}.example</AllowedOrigin>` +
      '<AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>',
  ),
  createBucket: ({ bucket }) => ({
    effect: { [`existence of ${bucket}`]: 'exists' },
    send: (site) => site.call({ method: 'PUT', bucket }),
  }),
} as const satisfies Record<string, (choice: Choice) => Change>;

export const bucketDeletion = (bucket: string, force: boolean): Change => ({
  effect: noneOf(bucket, 'existence', 'policy', 'tagging', 'cors'),
  send: (site) => site.call({ method: 'DELETE', bucket, headers: force ? { 'x-minio-force-delete': 'true' } : {} }),
});

/** The names under which a list of differences can show a subject. A removed user stands for their access key too. */
export function namesOf(subject: string): string[] {
  const name = subject.split(' ').at(-1)!;
  return [name, ...USERS.filter((user) => KEYS[user] === name), ...(subject.startsWith('group ') ? [GROUP] : [])];
}
