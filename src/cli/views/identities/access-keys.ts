/** Access key output for `admin user svcacct` and `accesskey`, which word the same information differently. */
import { UsageError } from '../../../shared/base/index.js';
import type {
  AccessKeyDetails,
  Credentials,
  KeysOfUser,
  ListedAccessKey,
  NewAccessKey,
  OpenIdKeys,
} from '../../../shared/client/index.js';
import { formatFromNow } from '../output/short-time.js';

/** True if a key never expires. Servers express that by omitting the time, or as 1970-01-01 or Go's zero time. */
const isNever = (expiration: string | undefined): boolean => expiration === undefined || Date.parse(expiration) <= 0;

const whenOr = (never: string, expiration: string | undefined): string =>
  expiration === undefined || isNever(expiration) ? never : expiration.replace('T', ' ').replace(/Z$/, ' +0000 UTC');

const fromNowOr = (never: string, expiration: string | undefined, nowMs: number): string =>
  expiration === undefined || isNever(expiration) ? never : formatFromNow(new Date(expiration), nowMs);

export const newServiceAccountBlock = ({ accessKey, secretKey, expiration }: Credentials): string =>
  [`Access Key: ${accessKey}`, `Secret Key: ${secretKey}`, `Expiration: ${whenOr('no-expiry', expiration)}`].join('\n');

export const newServiceAccountObject = ({ accessKey, secretKey, expiration }: Credentials): object => ({
  status: 'success',
  accessKey,
  secretKey,
  accountStatus: 'enabled',
  expiration,
});

export function serviceAccountTable(accounts: readonly ListedAccessKey[]): string {
  if (accounts.length === 0) return 'No service accounts found';
  const row = (key: string, expiry: string): string => `${key.padEnd(20)} | ${expiry}`;
  return [
    row('   Access Key', 'Expiry'),
    ...accounts.map(({ accessKey, expiration }) => row(accessKey, whenOr('no-expiry', expiration))),
  ].join('\n');
}

export const serviceAccountBlock = (accessKey: string, info: AccessKeyDetails, nowMs: number): string =>
  [
    `AccessKey: ${accessKey}`,
    `ParentUser: ${info.parentUser}`,
    `Status: ${info.accountStatus}`,
    `Name: ${info.name ?? ''}`,
    `Description: ${info.description ?? ''}`,
    `Policy: ${info.impliedPolicy ? 'implied' : 'embedded'}`,
    `Expiration: ${fromNowOr('no-expiry', info.expiration, nowMs)}`,
  ].join('\n');

export const listedServiceAccount = ({ accessKey, expiration }: ListedAccessKey): object => ({
  status: 'success',
  accessKey,
  ...(!isNever(expiration) && { expiration }),
});

/** The key's inline policy, for display or a file. Throws a UsageError if there is none. */
export function policyText(accessKey: string, { policy }: AccessKeyDetails): string {
  if (policy === '')
    throw new UsageError(
      `\`${accessKey}\` has no inline policy.`,
      'The access key inherits the permissions of its parent user.',
    );
  return JSON.stringify(JSON.parse(policy), undefined, ' ');
}

export function serviceAccountObject(accessKey: string, info: AccessKeyDetails): object {
  const { parentUser, accountStatus, impliedPolicy, policy, name, description, expiration } = info;
  return {
    status: 'success',
    accessKey,
    parentUser,
    ...(impliedPolicy && { impliedPolicy }),
    ...(policy !== '' && { policy: JSON.parse(policy) as unknown }),
    name,
    description,
    accountStatus,
    ...(!isNever(expiration) && { expiration }),
  };
}

export function accessKeyObject(accessKey: string, info: AccessKeyDetails): object {
  const { parentUser, accountStatus } = info;
  return {
    status: 'success',
    accessKey,
    parentUser,
    accountStatus,
    ...serviceAccountObject(accessKey, info),
    provider: info.userProvider,
    providerInfo: providerInfo(info),
  };
}

export const newAccessKeyObject = (
  { accessKey, secretKey, expiration }: Credentials,
  { name, description }: NewAccessKey,
): object => ({ status: 'success', accessKey, secretKey, name, description, expiration });

export const newAccessKeyBlock = (
  { accessKey, secretKey, expiration }: Credentials,
  { name = '', description = '' }: NewAccessKey,
): string =>
  [
    `Access Key: ${accessKey}`,
    `Secret Key: ${secretKey}`,
    `Expiration: ${whenOr('NONE', expiration)}`,
    `Name: ${name}`,
    `Description: ${description}`,
  ].join('\n');

/** The identity provider's details about the key's user. */
const providerInfo = ({ userProvider, ldapSpecificInfo, openIDSpecificInfo }: AccessKeyDetails): object | undefined =>
  ({ builtin: undefined, ldap: ldapSpecificInfo, openid: openIDSpecificInfo })[userProvider ?? 'builtin'];

function providerLines({ userProvider, ldapSpecificInfo = {}, openIDSpecificInfo = {} }: AccessKeyDetails): string[] {
  if (userProvider === 'ldap') return ['Provider Specific Info:', `Username: ${ldapSpecificInfo.username ?? ''}`];
  if (userProvider !== 'openid') return [];
  const { configName = '', userID = '', userIDClaim = '', displayName = '', displayNameClaim } = openIDSpecificInfo;
  return [
    'Provider Specific Info:',
    `  Config: ${configName === '_' ? '_ (default)' : configName}`,
    ...(displayNameClaim === undefined ? [] : [`  Display Name (${displayNameClaim}): ${displayName}`]),
    `  User ID (${userIDClaim}): ${userID}`,
  ];
}

export function accessKeyBlock(accessKey: string, info: AccessKeyDetails, nowMs: number): string {
  return [
    `Access Key: ${accessKey}`,
    `Parent User: ${info.parentUser}`,
    `Status: ${info.accountStatus === 'off' ? 'disabled' : 'enabled'}`,
    `Policy: ${info.impliedPolicy ? 'implied' : 'embedded'}`,
    `Name: ${info.name ?? ''}`,
    `Description: ${info.description ?? ''}`,
    `Expiration: ${fromNowOr('NONE', info.expiration, nowMs)}`,
    `STS: ${info.userType === 'STS'}`,
    `Provider: ${info.userProvider ?? ''}`,
    ...providerLines(info),
  ].join('\n');
}

export const keysOfUserObject = (user: string, { stsKeys, serviceAccounts }: KeysOfUser): object => ({
  status: 'success',
  user,
  stsKeys,
  svcaccs: serviceAccounts,
});

/** A user and their keys; `label` is the kind of name: User, or DN for LDAP. */
export const keysOfUserBlock = (label: string, name: string, keys: KeysOfUser, nowMs: number): string =>
  [`${label}: ${name}`, ...keyLines(keys, nowMs).map((line) => `  ${line}`)].join('\n');

export const openIdKeysBlock = ({ configName, users }: OpenIdKeys, nowMs: number): string =>
  [
    `Config Name: ${configName}`,
    ...users.flatMap((user) => [
      `  User ID: ${user.minioAccessKey}`,
      `  ID: ${user.ID}`,
      ...(user.readableName === '' ? [] : [`  Readable Name: ${user.readableName}`]),
      ...keyLines(user, nowMs).map((line) => `    ${line}`),
    ]),
  ].join('\n');

function keyLines({ stsKeys, serviceAccounts }: KeysOfUser, nowMs: number): string[] {
  const line = ({ accessKey, expiration }: ListedAccessKey, isTemporary: boolean): string =>
    `  ${accessKey}, expires: ${fromNowOr('never', expiration, nowMs)}, sts: ${isTemporary}`;
  const lines = [
    ...(stsKeys ?? []).map((key) => line(key, true)).sort(),
    ...(serviceAccounts ?? []).map((key) => line(key, false)).sort(),
  ];
  return lines.length === 0 ? [] : ['Access Keys:', ...lines];
}

export const revokedObject = (user: string | undefined, type: string | undefined): object => ({
  status: 'success',
  user: user ?? '',
  tokenRevokeType: type,
});

export const revokedText = (user: string | undefined, type: string | undefined): string =>
  `Successfully revoked all STS accounts${type === undefined ? '' : ` of type ${type}`} for ${user === undefined ? 'authenticated user' : `user ${user}`}`;
