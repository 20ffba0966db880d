/** The configured sources of external identities. A misconfigured source rejects logins, and the reason is logged. */
import { UsageError, type Clock, type Log } from '../../../shared/base/index.js';
import type { Claims } from '../accounts/session-token.js';
import { CertificateSource } from './certificate.js';
import { LdapSource } from './ldap.js';
import { OpenIdSource } from './openid.js';
import { isOn, type Values } from './source.js';

export interface SourceSettings {
  /**
   * The `identity_openid` settings of each OpenID provider, by configuration name; `_` is the unnamed configuration.
   */
  readonly openId: ReadonlyMap<string, Values>;
  /** `identity_ldap`. */
  readonly ldap: Values;
  /** `identity_tls`. */
  readonly certificates: Values;
}

interface SourceTools {
  /** Part of role ARNs. */
  readonly region: string;
  /** Additional CA certificates, PEM. */
  readonly authorities: readonly string[];
  readonly clock: Clock;
  readonly log: Log;
}

export interface Sources {
  /** The OpenID providers, by configuration name. */
  readonly providers: ReadonlyMap<string, OpenIdSource>;
  readonly ldap: LdapSource | undefined;
  readonly certificates: CertificateSource | undefined;
  /** The provider of a role, or else the provider without a role, whose tokens name their policies. */
  readonly providerOf: (roleArn: string) => OpenIdSource | undefined;
  /**
   * False for an LDAP user who can no longer be checked against the directory: the LDAP settings are invalid, or the
   * configured base DNs exclude the user. Such a user's credentials must be refused, because they would otherwise keep
   * working after the user's directory entry is deleted.
   */
  readonly covers: (user: string, claims: Claims) => boolean;
}

export function openSources(settings: SourceSettings, { log, ...tools }: SourceTools): Sources {
  const open = <T>(name: string, make: () => T | undefined): T | undefined => {
    try {
      return make();
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      log.error(`${name} is misconfigured, so its users cannot authenticate: ${error.message}`);
      return undefined;
    }
  };
  const providers = new Map<string, OpenIdSource>();
  const byRole = new Map<string, OpenIdSource>();
  for (const [name, values] of settings.openId)
    open(name === '_' ? 'identity_openid' : `identity_openid:${name}`, () => {
      if (!isWanted(values, 'config_url', 'client_id', 'client_secret')) return;
      const source = new OpenIdSource(values, tools);
      const other = byRole.get(source.roleArn);
      if (other?.clientId === source.clientId) throw new UsageError('another provider has the same client_id');
      if (other !== undefined) throw new UsageError('only one provider may omit role_policy');
      providers.set(name, source);
      byRole.set(source.roleArn, source);
    });
  let isLdapOff = false;
  const ldap = open('identity_ldap', () => {
    isLdapOff = !isWanted(settings.ldap, 'server_addr');
    return isLdapOff ? undefined : new LdapSource(settings.ldap, tools.authorities, tools.clock);
  });
  // The claims for which `covers` has returned true. They are cached because parsing a DN for every request is slow. A
  // session always has the same claims object.
  const covered = new WeakSet<Claims>();
  const certificates = open('identity_tls', () =>
    isOn(settings.certificates, 'enable')
      ? new CertificateSource(isOn(settings.certificates, 'skip_verify'), tools.clock)
      : undefined,
  );
  return {
    providers,
    ldap,
    certificates,
    // Some clients must specify a role, and send an arbitrary one. An unknown role selects the provider without a role.
    providerOf: (roleArn) => byRole.get(roleArn) ?? byRole.get(''),
    covers: (user, claims) => {
      if (isLdapOff || !('ldapUser' in claims) || covered.has(claims)) return true;
      if (ldap?.isUser(user) !== true) return false;
      covered.add(claims);
      return true;
    },
  };
}

/** Configurations that predate `enable` turn a source on by naming its server. */
function isWanted(values: Values, ...names: readonly string[]): boolean {
  return values('enable') === '' ? names.some((name) => values(name) !== '') : isOn(values, 'enable');
}
