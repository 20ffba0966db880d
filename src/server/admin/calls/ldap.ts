/** Policies and access keys of LDAP users and groups, identified by DN or login name. */
import { StorageError } from '../../../shared/base/index.js';
import { normalName, readableName } from '../../../shared/policy/index.js';
import { holdersOf, type LdapSource } from '../../iam/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { AdminError, invalidArgument } from '../errors.js';
import { sealedJson } from '../sealed.js';
import { keysOf, listKeysOf, issueAccessKey, temporaryOf, wireKeys } from './access-keys.js';
import { ldapName } from './ldap-names.js';
import { associate, ATTACH, DETACH, entitiesResponse, ofGroup } from './policies.js';

function ldapOf({ authority }: AdminContext): LdapSource {
  const { ldap } = authority.sources();
  if (ldap === undefined) throw new AdminError('XMinioLDAPNotEnabled');
  return ldap;
}

export const attachToExternalUser = (context: AdminContext, request: AdminRequest): Promise<AdminResponse> => {
  const ldap = ldapOf(context);
  return associate(context, request, ATTACH, async (named) => {
    if ('user' in named) return { externalUser: (await ldap.userNamed(named.user)) ?? nobody('user', named.user) };
    return { externalGroup: (await ldap.groupNamed(named.group)) ?? nobody('group', named.group) };
  });
};

/** A user who was removed from the directory can still be identified by DN. */
export const detachFromExternalUser = (context: AdminContext, request: AdminRequest): Promise<AdminResponse> => {
  const ldap = ldapOf(context);
  return associate(context, request, DETACH, async (named) => {
    if ('group' in named) {
      const group = (await ldapName(context, 'group', named.group)) ?? normalName(named.group);
      return { externalGroup: group ?? nobody('group', named.group) };
    }
    const left = ldap.isUser(named.user) ? normalName(named.user) : undefined;
    return { externalUser: (await ldapName(context, 'user', named.user)) ?? left ?? nobody('user', named.user) };
  });
};

function nobody(kind: 'user' | 'group', name: string): never {
  throw new StorageError(
    `${kind}-not-found`,
    `The specified ${kind} does not exist in the LDAP directory: ${JSON.stringify(name)}`,
  );
}

export const externalEntities = async (context: AdminContext, request: AdminRequest): Promise<AdminResponse> => {
  const ldap = ldapOf(context);
  const directory = await context.changes.directory();
  return entitiesResponse(context, request, {
    ofUser: async (name) => {
      const known = await ldap.find(name);
      const user = known?.user ?? (await ldapName(context, 'user', name)) ?? name;
      const policies = directory.externalAttachments.get(user)?.policies ?? [];
      const memberOfMappings = (known?.groups ?? []).flatMap((group) => ofGroup(directory, group, readableName));
      if (policies.length + memberOfMappings.length === 0) return [];
      return [{ user: readableName(user), policies, ...(memberOfMappings.length > 0 && { memberOfMappings }) }];
    },
    ofGroup: async (name) => ofGroup(directory, (await ldapName(context, 'group', name)) ?? name, readableName),
    holdersOf: (policy) => {
      const { users, groups } = holdersOf({ directory }, policy);
      return {
        users: users.filter((name) => ldap.isUser(name)).map(readableName),
        groups: groups.filter((name) => ldap.isGroup(name)).map(readableName),
      };
    },
  });
};

export const createExternalUserKey = (context: AdminContext, request: AdminRequest): Promise<AdminResponse> => {
  const ldap = ldapOf(context);
  return issueAccessKey(context, request, (name) => ldap.find(name));
};

export const listExternalUserKeys = async (context: AdminContext, request: AdminRequest): Promise<AdminResponse> => {
  const ldap = ldapOf(context);
  const { externalAttachments, accessKeys, temporary } = await context.changes.directory();
  const parents = [...accessKeys.values(), ...temporary.values()].map(({ parent }) => parent);
  return listKeysOf(context, request, {
    parameter: 'userDNs',
    all: [...new Set([...externalAttachments.keys(), ...parents])].filter((name) => ldap.isUser(name)),
    find: (name) => ldapName(context, 'user', name),
    shown: readableName,
  });
};

/** The access keys of one user: by default the requester. */
export async function listKeysOfExternalUser(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  ldapOf(context);
  const { query, who } = request;
  const named = query.get('userDN') || who.user;
  const listType = query.get('listType') || 'all';
  request.demandForKeysOf(normalName(named) ?? named, 'ListServiceAccounts');
  if (!['all', 'sts-only', 'svcacc-only'].includes(listType))
    throw invalidArgument('The list type must be all, sts-only or svcacc-only.');
  const user = (await ldapName(context, 'user', named)) ?? nobody('user', named);
  const directory = await context.changes.latestDependents();
  return sealedJson(request, {
    serviceAccounts: wireKeys(listType === 'sts-only' ? [] : keysOf(directory, user)),
    stsKeys: wireKeys(listType === 'svcacc-only' ? [] : temporaryOf(directory, user)),
  });
}
