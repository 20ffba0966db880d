/** Access keys (service accounts) and temporary credentials. Users may list and delete their own. */
import { StorageError } from '../../../shared/base/index.js';
import {
  accessKeyNotFound,
  accessKeyOf,
  addAccessKey,
  policyOfUser,
  removeAccessKey,
  revokeTemporary,
  sessionPolicyOf,
  tokenClaims,
  updateAccessKey,
  type AccessKeyInfo,
  type Account,
  type Directory,
  type NewAccessKey,
} from '../../iam/index.js';
import type { RequestDetails } from '../../s3/index.js';
import { defineSchema } from '../../../shared/encoding/index.js';
import type { AdminCall, AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { AdminError, invalidArgument } from '../errors.js';
import {
  isEnabledBy,
  readSealed,
  sealedJson,
  textIn,
  validMembers,
  requiredParameter,
  type Members,
} from '../sealed.js';
import { wireTime } from '../drive-json.js';
import { grantorOf } from './grantor.js';
import { ldapName, sessionOwners } from './ldap-names.js';

/** Means "never expires" in fields where clients expect a time. */
const NEVER = '1970-01-01T00:00:00Z';

/**
 * Unknown fields are refused: with a misspelt `policy` or `expiration`, a key would get its user's full permissions, or
 * never expire.
 */
const bodySchema = (names: readonly string[]): ReturnType<typeof defineSchema<Members>> =>
  defineSchema((v) =>
    v.fields(Object.fromEntries(names.map((name) => [name, v.optional(v.unknown())])), { ignoreCase: true }),
  );
const NEW_KEY = bodySchema([
  'policy',
  'targetUser',
  'accessKey',
  'secretKey',
  'name',
  'description',
  'comment',
  'expiration',
  'status',
]);
const KEY_CHANGE = bodySchema(['newPolicy', 'newSecretKey', 'newStatus', 'newName', 'newDescription', 'newExpiration']);

export const createAccessKey: AdminCall = (context, request) =>
  issueAccessKey(context, request, async (name) => {
    const isThere = name === context.changes.root || (await context.changes.directory()).users.has(name);
    return isThere ? { user: name, groups: [], claims: {} } : undefined;
  });

/** @param find looks up a user other than the requester; returns undefined if there is none */
export async function issueAccessKey(
  { changes, clock, authority }: AdminContext,
  request: AdminRequest,
  find: (name: string) => Promise<Pick<NewAccessKey, 'user' | 'groups' | 'claims'> | undefined>,
): Promise<AdminResponse> {
  const options = validMembers(NEW_KEY, await readSealed(request));
  const { who } = request;
  const target = textIn(options, 'targetUser') ?? who.accessKey;
  const isOwn = target === who.accessKey || target === who.user;
  const { expires, ...attributes } = factsIn(options, {
    policy: 'policy',
    secretKey: 'secretKey',
    name: 'name',
    description: 'description',
    expires: 'expiration',
  });
  request.demand(['CreateServiceAccount'], { unlessDenied: isOwn, details: lastingSeconds(expires?.ms, clock.now()) });
  const { exp: _, accessKey: __, sessionPolicy: ___, ...claims } = who.claims;
  const owner = isOwn ? { user: who.user, groups: who.groups, claims } : await find(target);
  if (owner === undefined)
    throw new StorageError('user-not-found', `The specified user does not exist: ${JSON.stringify(target)}`);
  const key: NewAccessKey = {
    ...attributes,
    ...(expires?.ms !== undefined && { expires }),
    description: attributes.description ?? textIn(options, 'comment'),
    accessKey: textIn(options, 'accessKey'),
    isEnabled: isEnabledBy(textIn(options, 'status') ?? 'on'),
    ...owner,
  };
  const made = await changes.make((draft) => {
    grantorOf(authority, request, draft).checkNewKey(key);
    return addAccessKey(draft, key);
  });
  const { accessKey, secretKey } = made;
  request.note({ accessKey, user: owner.user });
  return sealedJson(request, { credentials: { accessKey, secretKey, expiration: expirationOf(made) ?? NEVER } });
}

export async function editAccessKey(
  { changes, clock, authority }: AdminContext,
  request: AdminRequest,
): Promise<AdminResponse> {
  const accessKey = requiredParameter(request, 'accessKey');
  const options = validMembers(KEY_CHANGE, await readSealed(request));
  const attributes = factsIn(options, {
    policy: 'newPolicy',
    secretKey: 'newSecretKey',
    name: 'newName',
    description: 'newDescription',
    expires: 'newExpiration',
  });
  const status = textIn(options, 'newStatus');
  request.note({ status });
  request.demand(['UpdateServiceAccount'], { details: lastingSeconds(attributes.expires?.ms, clock.now()) });
  const change = { ...attributes, ...(status !== undefined && { isEnabled: isEnabledBy(status) }) };
  await changes.make((draft) => {
    grantorOf(authority, request, draft).checkKeyChange(accessKey, change);
    return updateAccessKey(draft, accessKey, change);
  });
  return { empty: 204 };
}

export async function deleteAccessKey({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const accessKey = requiredParameter(request, 'accessKey');
  const authorize = (directory: Directory): void => {
    const { parent } = accessKeyOf({ directory }, accessKey);
    request.note({ user: parent });
    if (parent === request.who.user) request.demandForKeysOf(parent, 'RemoveServiceAccount');
    // The response must not reveal that another user's access key exists.
    else if (!isGranted(request, 'RemoveServiceAccount')) throw accessKeyNotFound(accessKey);
  };
  // Authorize twice: first before `changes.make` takes the cluster-wide IAM lock, and again under that lock, against
  // the IAM state that is being changed.
  authorize(await changes.directory());
  await changes.make((draft) => {
    authorize(draft.directory);
    return removeAccessKey(draft, accessKey);
  });
  return { empty: 204 };
}

export async function serviceAccountInfo({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const directory = await changes.directory();
  const account = accessKeyOf({ directory }, requiredParameter(request, 'accessKey'));
  demandToSee(request, account);
  return sealedJson(request, infoOf(directory, account));
}

export async function temporaryInfo({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const directory = await changes.directory();
  const accessKey = requiredParameter(request, 'accessKey');
  const account = directory.temporary.get(accessKey);
  if (account === undefined) throw new AdminError('XMinioAdminNoSuchAccessKey');
  return sealedJson(request, infoOf(directory, account));
}

/** Describes an access key or temporary credentials. */
export async function accessKeyInfo({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const directory = await changes.directory();
  const accessKey = request.query.get('accessKey') || request.who.accessKey;
  const account = directory.accessKeys.get(accessKey) ?? directory.temporary.get(accessKey);
  demandToSee(request, account);
  if (account === undefined) throw new AdminError('XMinioAdminNoSuchAccessKey');
  const claims = tokenClaims(account.sessionToken);
  const provider = 'ldapUser' in claims ? 'ldap' : 'iss' in claims ? 'openid' : 'builtin';
  const text = (name: string): string => (typeof claims[name] === 'string' ? claims[name] : '');
  return sealedJson(request, {
    AccessKey: accessKey,
    ...infoOf(directory, account),
    userType: directory.accessKeys.has(accessKey) && account.expiresMs === undefined ? 'Service Account' : 'STS',
    userProvider: provider,
    ldapSpecificInfo: provider === 'ldap' ? { username: account.ldapNames?.[0] ?? text('ldapUsername') } : {},
    openIDSpecificInfo: provider === 'openid' ? { userID: text('sub'), displayName: text('name') } : {},
  });
}

export async function listServiceAccounts(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const asked = request.query.get('user') ?? '';
  const isOwn = asked === '' || asked === request.who.accessKey || asked === request.who.user;
  request.demandForKeysOf(isOwn ? request.who.user : asked, 'ListServiceAccounts');
  const directory = await context.changes.directory();
  const named = isOwn ? request.who.user : asked;
  const isKnown =
    named === context.changes.root || directory.users.has(named) || directory.derivedFrom(named).length > 0;
  const user = isKnown ? named : ((await ldapName(context, 'user', named)) ?? named);
  const accounts = keysOf(directory, user).map((account) => ({
    parentUser: account.parent,
    accountStatus: account.isEnabled ? 'on' : 'off',
    impliedPolicy: sessionPolicyOf(account.sessionToken) === undefined,
    accessKey: account.accessKey,
    ...namesOf(account),
    expiration: expirationOf(account) ?? NEVER,
  }));
  return sealedJson(request, { accounts: accounts.length === 0 ? null : accounts });
}

export const listAccessKeys = async (context: AdminContext, request: AdminRequest): Promise<AdminResponse> => {
  const { changes } = context;
  const { users } = await changes.directory();
  return listKeysOf(context, request, {
    parameter: 'users',
    all: [...users.keys(), changes.root],
    find: (name) => Promise.resolve(name === changes.root || users.has(name) ? name : undefined),
  });
};

interface KeyHolders {
  /** The repeatable query parameter that selects users. */
  readonly parameter: string;
  readonly all: readonly string[];
  readonly find: (name: string) => Promise<string | undefined>;
  /** Formats a name for clients. */
  readonly shown?: (name: string) => string;
}

export async function listKeysOf(
  { changes }: AdminContext,
  request: AdminRequest,
  { parameter, all, find, shown = (name) => name }: KeyHolders,
): Promise<AdminResponse> {
  const { who } = request;
  const { named, isAll, isOwn, hasKeys, hasTemporary } = keyListOptions(request, parameter);
  const directory = await changes.latestDependents();
  const found = isAll ? all : isOwn ? [who.user] : await Promise.all(named.map(find));
  const lists = found.flatMap((user) => {
    if (user === undefined) return [];
    const serviceAccounts = hasKeys ? keysOf(directory, user) : [];
    const stsKeys = hasTemporary ? temporaryOf(directory, user) : [];
    if (hasKeys !== hasTemporary && serviceAccounts.length + stsKeys.length === 0) return [];
    return [[shown(user), { serviceAccounts: wireKeys(serviceAccounts), stsKeys: wireKeys(stsKeys) }] as const];
  });
  return sealedJson(request, Object.fromEntries(lists));
}

interface KeyListOptions {
  readonly named: readonly string[];
  readonly isAll: boolean;
  /** True if the requester lists their own keys. */
  readonly isOwn: boolean;
  readonly hasKeys: boolean;
  readonly hasTemporary: boolean;
}

/** Parses the options of an access key listing and authorizes the request. */
export function keyListOptions(request: AdminRequest, parameter: string): KeyListOptions {
  const { query, who } = request;
  const named = query.pairs.flatMap(([name, value]) => (name === parameter ? [value] : []));
  const isAll = query.get('all') === 'true';
  const kind = query.get('listType') ?? '';
  if (isAll && named.length > 0) throw invalidArgument('Request either all users or specific users, not both.');
  if (!['all', 'users-only', 'sts-only', 'svcacc-only'].includes(kind))
    throw invalidArgument('The list type must be all, users-only, sts-only or svcacc-only.');
  const isOwn = !isAll && named.every((name) => name === who.accessKey || name === who.user);
  if (isAll) request.demand(['ListUsers']);
  request.demand(['ListServiceAccounts'], { unlessDenied: isOwn });
  const isOf = (one: string): boolean => kind === 'all' || kind === one;
  return { named, isAll, isOwn, hasKeys: isOf('svcacc-only'), hasTemporary: isOf('sts-only') };
}

/** Revokes a user's temporary credentials: all of them, or those of one token type. */
export async function revokeTokens(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { changes } = context;
  const { query, who, rest } = request;
  const isFull = query.get('fullRevoke') === 'true';
  const named = query.get('user') ?? '';
  const users = named === '' ? [who.user] : await sessionOwners(context, named, rest === 'ldap');
  // An access key inherits the claim `tokenRevokeType` from the temporary credentials that created it. Ignore that
  // claim, or the key could revoke the temporary credentials of that token type without permission.
  const isAccessKey = 'sa-policy' in who.claims;
  const own = named === '' && !isFull && !isAccessKey ? who.claims['tokenRevokeType'] : undefined;
  const kind = query.get('tokenRevokeType') || (typeof own === 'string' ? own : '');
  if (rest !== 'builtin' && rest !== 'ldap' && rest !== 'openid')
    throw invalidArgument('The provider must be builtin, ldap or openid.');
  if (isFull === (kind !== '')) throw invalidArgument('Specify either a token type or a full revocation.');
  // Temporary credentials may always revoke their user's tokens of their own token type, whatever their policy says.
  if (own === undefined || own !== kind)
    for (const user of users) request.demandForKeysOf(user, 'RemoveServiceAccount');
  await changes.latestDependents();
  const [unreadable] = changes.unreadableTemporary();
  for (const user of users) await changes.make((draft) => revokeTemporary(draft, user, kind));
  if (unreadable !== undefined)
    throw new StorageError(
      'read-quorum',
      `The revocation may be incomplete: the IAM document ${unreadable} cannot be read; check the drives and retry`,
    );
  return { empty: 204 };
}

/**
 * Throws unless the requester may view `account`. The credentials that signed the request may always view themselves.
 */
function demandToSee(request: AdminRequest, account: Account | undefined): void {
  if (account?.accessKey !== request.who.accessKey) request.demandForKeysOf(account?.parent, 'ListServiceAccounts');
}

const accountsOf = (all: ReadonlyMap<string, Account>, names: readonly string[]): Account[] =>
  names.flatMap((name) => all.get(name) ?? []).sort((a, b) => (a.accessKey < b.accessKey ? -1 : 1));
export const keysOf = (directory: Directory, user: string): Account[] =>
  accountsOf(directory.accessKeys, directory.derivedFrom(user));
export const temporaryOf = (directory: Directory, user: string): Account[] =>
  accountsOf(directory.temporary, directory.derivedFrom(user));

export const wireKeys = (accounts: readonly Account[]): object[] | null =>
  accounts.length === 0
    ? null
    : accounts.map((account) => ({
        parentUser: '',
        accountStatus: '',
        impliedPolicy: false,
        accessKey: account.accessKey,
        expiration: expirationOf(account) ?? NEVER,
      }));

const expirationOf = ({ expiresMs }: Account): string | undefined =>
  expiresMs === undefined ? undefined : wireTime(expiresMs);

const namesOf = ({ name, description }: Account): object => ({
  ...(name !== '' && { name }),
  ...(description !== '' && { description }),
});

function infoOf(directory: Directory, account: Account): object {
  const own = sessionPolicyOf(account.sessionToken);
  const expiration = expirationOf(account);
  return {
    parentUser: account.parent,
    accountStatus: account.isEnabled ? 'on' : 'off',
    impliedPolicy: own === undefined,
    policy: JSON.stringify(own ?? policyOfUser(directory, account.parent, account.groups), null, 1),
    ...namesOf(account),
    ...(expiration !== undefined && { expiration }),
  };
}

function factsIn(
  options: Members,
  names: Readonly<Record<'policy' | 'secretKey' | 'name' | 'description' | 'expires', string>>,
): AccessKeyInfo {
  const expires = textIn(options, names.expires);
  const ms = expires === undefined ? Number.NaN : Date.parse(expires);
  if (expires !== undefined && Number.isNaN(ms))
    throw new AdminError('XMinioAdminConfigBadJSON', `"${names.expires}" must be a time such as 2030-01-31T12:00:00Z.`);
  return {
    secretKey: textIn(options, names.secretKey),
    name: textIn(options, names.name),
    description: textIn(options, names.description),
    // A time at or before the Unix epoch, such as `NEVER` or Go's zero time (year 1), means that the key never expires.
    ...(expires !== undefined && { expires: { ms: ms > 0 ? ms : undefined } }),
    ...(options[names.policy] !== undefined && { policy: options[names.policy] }),
  };
}

/** The key's remaining lifetime as a value for policy conditions, with which a policy can limit that lifetime. */
const lastingSeconds = (ms: number | undefined, nowMs: number): RequestDetails =>
  ms === undefined ? {} : { durationSeconds: Math.floor((ms - nowMs) / 1000) };

function isGranted(request: AdminRequest, action: string): boolean {
  try {
    request.demand([action]);
    return true;
  } catch {
    return false;
  }
}
