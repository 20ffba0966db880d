/** A fake server whose state is built from an IAM export, and helpers that create entries for the export files. */
import { Readable } from 'node:stream';
import { S3Error } from '../../../src/shared/client/index.js';
import type { IdentityCalls } from '../../../src/shared/client/identities/calls.js';
import { PeerSites } from '../../../src/shared/client/identities/peer-sites.js';
import { applyPlan, HOLD_POLICY, makePlan, type Plan, type Target } from '../../../src/shared/provision/index.js';
import { fileOf, policyOf, statement } from './file-of.js';

/** The files of an IAM export, each with its entries by name. */
export type Export = Readonly<Record<string, Readonly<Record<string, object>>>>;

export const [READ, WRITE] = [statement('Allow', 's3:GetObject'), statement('Allow', 's3:PutObject')];
export const [NO_READ, NO_WRITE] = [statement('Deny', 's3:GetObject'), statement('Deny', 's3:PutObject')];
export const MANAGE = statement('Allow', 'admin:*');
export const DN = 'uid=eve,dc=example';
const inDays = (days: number): string => new Date(Date.now() + days * 86_400_000).toISOString().replace(/\.\d+/, '');
export const [TOMORROW, NEXT_WEEK] = [inDays(1), inDays(7)];

const BASE: Export = {
  policies: { read: policyOf(READ), write: policyOf(WRITE), deny: policyOf(NO_READ) },
  users: { ann: { secretKey: 'ann-secret', status: 'enabled' } },
  user_mappings: { ann: { policy: 'read' } },
};
export const ownKey = (more: object = {}): Export => ({
  svcaccts: { KEY: { parent: 'ann', secretKey: 'key-secret', status: 'on', ...more } },
});
export const team = (policy: string, more: object = {}): Export => ({
  groups: { team: { status: 'enabled', members: ['ann'], ...more } },
  group_mappings: { team: { policy } },
});
export const DISABLED = { users: { ann: { secretKey: 'ann-secret', status: 'disabled' } } };
export const HELD = {
  policies: { [HOLD_POLICY]: policyOf(NO_READ) },
  user_mappings: { ann: { policy: `read,${HOLD_POLICY}` } },
};

export const ann = (more: object): object => ({ users: [{ accessKey: 'ann', ...more }] });
export const bob = (more: object = {}): object => ({ users: [{ accessKey: 'bob', secretKey: 'bob-secret', ...more }] });
export const key = (more: object): object => ({ accessKeys: [{ accessKey: 'KEY', user: 'ann', ...more }] });
export const newKey = (more: object = {}): object => key({ secretKey: 'key-secret', ...more });
export const group = (more: object): object => ({ groups: [{ name: 'team', ...more }] });
export const named = (name: string, ...all: object[]): object => ({ policies: [{ name, policy: policyOf(...all) }] });

/** The argument of a request in short form: a policy as its statements, and a random secret key as `RANDOM`. */
export function shown(value: unknown): string {
  if (typeof value === 'string')
    return value.startsWith('{') ? shown(JSON.parse(value)) : value.replace(/^[0-9a-f]{40}$/, 'RANDOM');
  if (value instanceof Date) return value.toISOString().replace('.000', '');
  if (Array.isArray(value)) return `[${value.map(shown).join()}]`;
  if (typeof value !== 'object' || value === null) return String(value);
  if ('Statement' in value) return shown(value.Statement);
  if ('Effect' in value && 'Action' in value) return `${shown(value.Effect)} ${String(value.Action)}`;
  const fields = Object.entries(value).filter(([, field]) => field !== undefined && field !== '');
  return `{${fields.map(([name, field]) => `${name}=${shown(field)}`).join(' ')}}`;
}

interface Options {
  readonly prunes?: boolean;
  readonly credentials?: { readonly accessKey: string; readonly sessionToken?: string };
  /** Makes the server act as MinIO. It returns these responses, and refuses the info requests that have none here. */
  readonly minio?: { readonly info?: object; readonly account?: object; readonly isSite?: boolean };
  /** Replaces the response to a request. */
  readonly responses?: Readonly<Record<string, () => Promise<unknown>>>;
}

/** A server that has `BASE` and these entries. It records requests, and changes nothing. */
export function serverWith(more: Export, { credentials = { accessKey: 'root' }, minio, responses = {} }: Options = {}) {
  const requests: string[] = [];
  const recorded =
    (name: string) =>
    (...args: unknown[]): Promise<unknown> => {
      requests.push([name, ...args.map(shown)].join(' '));
      return responses[name]?.() ?? Promise.resolve();
    };
  const calls = (kind: string): object => new Proxy({}, { get: (_, method) => recorded(`${kind}.${String(method)}`) });
  const identify = (): Promise<string> => Promise.resolve(minio ? 'minio' : 'mts');
  const siteCalls = { s3: { identify }, json: responses['sites.status'] ?? (() => Promise.resolve({})) };
  const iam = {
    ...Object.fromEntries(['policies', 'groups', 'accessKeys'].map((kind) => [kind, calls(kind)])),
    sites: Object.assign(new PeerSites(siteCalls as unknown as IdentityCalls), {
      reach: responses['sites.reach'] ?? (() => Promise.resolve({ peers: ['two'] })),
    }),
    users: new Proxy(calls('users') as Record<string | symbol, unknown>, {
      get: (users, method) =>
        method === 'retiredSecrets' ? () => Promise.resolve({ accounts: [], unknown: [] }) : users[method],
    }),
    importEntry: recorded('import'),
    exportedEntries: () => Promise.resolve((file: string) => Object.entries({ ...BASE[file], ...more[file] })),
  };
  const reply = (value?: object): Promise<object> =>
    value ? Promise.resolve(value) : Promise.reject(new S3Error(403, { Code: 'AccessDenied' } as S3Error['fields']));
  const admin = {
    info: () => reply(minio?.info),
    ownAccount: () => reply(minio?.account && { Policy: minio.account }),
    ownPermissions: () => reply(),
    usesLdap: () => reply(),
  };
  const s3 = {
    credentials,
    alias: { url: 'http://server' },
    listBuckets: () => Promise.resolve([]),
    identify,
    request: () =>
      Promise.resolve({ body: Readable.from([Buffer.from(JSON.stringify({ enabled: minio?.isSite === true }))]) }),
  };
  return { target: { iam, admin, s3 } as unknown as Target, requests };
}

export const planOf = async (server: Export, file: object, options: Options = {}): Promise<Plan> =>
  makePlan(serverWith(server, options).target, await fileOf(file), options);

export async function requestsOf(server: Export, content: object, options: Options = {}): Promise<string[]> {
  const [{ target, requests }, file] = [serverWith(server, options), await fileOf(content)];
  await applyPlan(target, file, await makePlan(target, file, options), () => undefined).catch((error: Error) => {
    if (!error.message.includes('still differs')) throw error;
  });
  return requests;
}
