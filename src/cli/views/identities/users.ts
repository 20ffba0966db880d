/** How users and groups are shown. */
import type { GroupInfo, SshKey, UserInfo } from '../../../shared/client/index.js';

/** Sorts the entries of a response that is keyed by name. */
export const byName = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => (a < b ? -1 : 1);

/** `enabled    alice                 readwrite` */
export const userLine = (accessKey: string, { status, policyName = '' }: UserInfo): string =>
  `${status.padEnd(9)}  ${accessKey.padEnd(20)}  ${policyName}`.trimEnd();

/** @param groups the policies of each group */
export function userObject(accessKey: string, info: UserInfo, groups: ReadonlyMap<string, readonly string[]>): object {
  const { status, policyName = '', memberOf = [] } = info;
  const authentication = authenticationOf(info);
  return {
    status: 'success',
    accessKey,
    ...(policyName !== '' && { policyName }),
    userStatus: status,
    ...(memberOf.length > 0 && { memberOf: memberOf.map((name) => membership(name, groups.get(name) ?? [])) }),
    ...(authentication !== undefined && { authentication }),
  };
}

const membership = (name: string, policies: readonly string[]): object => ({
  name,
  ...(policies.length > 0 && { policies }),
});

export function userBlock(accessKey: string, info: UserInfo, sshKeys: readonly SshKey[]): string {
  const { status, policyName = '', memberOf = [] } = info;
  const authentication = authenticationOf(info);
  return [
    `AccessKey: ${accessKey}`,
    `Status: ${status}`,
    `PolicyName: ${policyName}`,
    `MemberOf: [${memberOf.join(' ')}]`,
    ...(authentication === undefined ? [] : [`Authentication: ${authentication}`]),
    ...sshKeys.map(({ fingerprint, type, comment }) => `SSHKey: ${fingerprint} ${type} ${comment}`.trim()),
  ].join('\n');
}

/** `builtin (alice)`, `ldap/server (uid=alice,...)` */
function authenticationOf({ userAuthInfo }: UserInfo): string | undefined {
  if (userAuthInfo === undefined) return undefined;
  const { type, authServer = '', authServerUserID = '' } = userAuthInfo;
  return `${type}${type === 'builtin' ? '' : `/${authServer}`} (${authServerUserID})`;
}

export function groupObject({ name, status, policy, members }: GroupInfo): object {
  return {
    status: 'success',
    groupName: name,
    ...(members !== null && members.length > 0 && { members }),
    groupStatus: status,
    ...(policy !== '' && { groupPolicy: policy }),
  };
}

export const groupBlock = ({ name, status, policy, members }: GroupInfo): string =>
  [`Group: ${name}`, `Status: ${status}`, `Policy: ${policy}`, `Members: ${(members ?? []).join(',')}`].join('\n');
