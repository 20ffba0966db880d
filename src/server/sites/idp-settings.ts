/** The identity provider settings that all sites must share, as MinIO reports and compares them. */
import { createHash } from 'node:crypto';
import type { SiteOptions } from './context.js';

const NO_PROVIDER = {
  ClaimName: '',
  ClaimUserinfoEnabled: false,
  RolePolicy: '',
  ClientID: '',
  HashedClientSecret: '',
};

export function idpSettings({ sources, sourceSettings, region }: SiteOptions): object {
  const { providers, ldap } = sources();
  const settings = sourceSettings();
  const ldapValue = (key: string): string => (ldap === undefined ? '' : settings.ldap(key));
  const byRole = [...providers].map(([name, { roleArn, clientId }]) => {
    const value = (key: string): string => settings.openId.get(name)?.(key) ?? '';
    const provider = {
      ClaimName: '',
      ClaimUserinfoEnabled: /^(on|true|1|enabled)$/i.test(value('claim_userinfo')),
      RolePolicy: value('role_policy'),
      ClientID: clientId,
      HashedClientSecret: createHash('sha256').update(value('client_secret')).digest('base64url'),
    };
    return [roleArn, provider] as const;
  });
  const roles = byRole.filter(([roleArn]) => roleArn !== '');
  return {
    LDAP: {
      IsLDAPEnabled: ldap !== undefined,
      LDAPUserDNSearchBase: ldapValue('user_dn_search_base_dn'),
      LDAPUserDNSearchFilter: ldapValue('user_dn_search_filter'),
      LDAPGroupSearchBase: ldapValue('group_search_base_dn'),
      LDAPGroupSearchFilter: ldapValue('group_search_filter'),
    },
    OpenID: {
      Enabled: byRole.length > 0,
      Region: byRole.length > 0 ? region() : '',
      // MinIO tells null from an empty object.
      Roles: roles.length === 0 ? null : Object.fromEntries(roles),
      ClaimProvider: byRole.find(([roleArn]) => roleArn === '')?.[1] ?? NO_PROVIDER,
    },
  };
}

/** The path of the first setting in which a peer differs. Members that only the peer reports are not compared. */
export function idpDifference(own: unknown, peer: unknown, path = ''): string | undefined {
  if (typeof own !== 'object' || own === null || typeof peer !== 'object' || peer === null)
    return own === peer ? undefined : path;
  if (path.endsWith('Roles') && Object.keys(own).length !== Object.keys(peer).length) return path;
  return Object.entries(own)
    .map(([name, value]) =>
      idpDifference(value, (peer as Record<string, unknown>)[name], path === '' ? name : `${path}.${name}`),
    )
    .find((difference) => difference !== undefined);
}
