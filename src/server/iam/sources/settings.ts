/** The settings of external identity providers, as `mc idp` writes them. */
import type { SettingName, Settings } from '../../../shared/config/index.js';
import type { Values } from './source.js';
import type { SourceSettings } from './sources.js';

/** Returns unvalidated values: each source reports its own configuration errors. */
export function sourceSettings(settings: Settings): SourceSettings {
  const values =
    (subsystem: 'identity_openid' | 'identity_ldap' | 'identity_tls', target?: string): Values =>
    (key) =>
      settings.rawValue(`${subsystem}.${key}` as SettingName, target);
  const certificates = values('identity_tls');
  return {
    openId: new Map(settings.targets('identity_openid').map((target) => [target, values('identity_openid', target)])),
    ldap: values('identity_ldap'),
    // `enable` is read from the environment only, because it is needed before the drives can be read.
    certificates: (key) =>
      key === 'enable' ? (settings.environment['MINIO_IDENTITY_TLS_ENABLE'] ?? '') : certificates(key),
  };
}

/** The configured subsystem that delegates authorization to another server, if any. mts supports neither of the two. */
export function externalAuthorizer(settings: Settings): string | undefined {
  return (['policy_plugin', 'policy_opa'] as const).find((name) => settings.rawValue(`${name}.url`) !== '');
}
