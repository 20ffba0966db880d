/** Identity providers and external authorization. */
import { idle, setting, subsystem } from './setting.js';

export const IDENTITY_OPENID = subsystem('identity_openid', 'OpenID Connect authentication', { hasTargets: true }, [
  setting('enable', 'on|off', '', 'set to `off` to disable this provider'),
  setting('display_name', 'string', '', 'provider name on the web console’s login page'),
  setting('config_url', 'url', '', 'URL of the provider’s discovery document', { isRequired: true }),
  setting('client_id', 'string', '', 'client ID; tokens must have it as their audience', { isRequired: true }),
  setting('client_secret', 'string', '', 'client secret; also verifies tokens that are signed with it', {
    isSecret: true,
  }),
  setting('claim_name', 'string', 'policy', 'claim that lists the user’s policies, unless `role_policy` is set'),
  setting('claim_userinfo', 'on|off', '', 'fetch additional claims from the UserInfo endpoint'),
  setting('role_policy', 'string', '', 'policies for all users who assume this provider’s role'),
  setting('claim_prefix', 'string', '', 'prefix for `claim_name`', { isFormer: true }),
  setting('redirect_uri', 'string', '', 'redirect URI for web console logins', { isFormer: true }),
  setting('redirect_uri_dynamic', 'on|off', 'off', 'derive the redirect URI from the request’s host'),
  setting(
    'scopes',
    'csv',
    '',
    'scopes requested for web console logins; if empty, all that the provider offers except `offline_access`',
  ),
  idle('vendor', 'string', '', 'set to `keycloak` to check for disabled users'),
  idle('keycloak_realm', 'string', '', 'Keycloak realm'),
  idle('keycloak_admin_url', 'string', '', 'URL of the Keycloak admin API'),
  setting('user_readable_claim', 'string', '', 'claim with the user’s display name'),
  setting('user_id_claim', 'string', '', 'claim with the user ID'),
]);

export const IDENTITY_LDAP = subsystem('identity_ldap', 'LDAP authentication', {}, [
  setting('enable', 'on|off', '', 'set to `off` to disable LDAP authentication'),
  setting('server_addr', 'address', '', 'LDAP server address, `HOST:PORT`', { isRequired: true }),
  setting(
    'srv_record_name',
    'string',
    '',
    'discover servers through DNS SRV records: `on`, `ldap` or `ldaps`; a certificate must name the record’s host or the configured domain',
  ),
  setting('user_dn_search_base_dn', 'string', '', 'base DNs for user searches, separated by semicolons'),
  setting('user_dn_search_filter', 'string', '', 'user search filter, such as `(uid=%s)`; `%s` is the login name'),
  setting('user_dn_attributes', 'string', '', 'user attributes to include in session tokens'),
  setting('group_search_filter', 'string', '', 'group search filter; `%s` is the login name and `%d` the user’s DN'),
  setting('group_search_base_dn', 'string', '', 'base DNs for group searches'),
  setting('tls_skip_verify', 'on|off', 'off', 'skip verification of the server’s TLS certificate'),
  setting('server_insecure', 'on|off', 'off', 'connect without TLS, which sends passwords unencrypted'),
  setting('server_starttls', 'on|off', 'off', 'use StartTLS'),
  setting('lookup_bind_dn', 'string', '', 'DN of the account that searches the directory'),
  setting('lookup_bind_password', 'string', '', 'password of the lookup account', { isSecret: true }),
]);

/** Enabled only through the environment, with MINIO_IDENTITY_TLS_ENABLE. */
export const IDENTITY_TLS = subsystem('identity_tls', 'client certificate authentication', {}, [
  setting('skip_verify', 'on|off', 'off', 'accept any client certificate; for testing only'),
]);

export const IDENTITY_PLUGIN = subsystem(
  'identity_plugin',
  'authentication through an identity plugin',
  { missing: 'identity plugins are not supported, so their users cannot authenticate' },
  [
    idle('url', 'url', '', 'endpoint URL', { isRequired: true }),
    idle('auth_token', 'string', '', 'token for the Authorization header', { isSecret: true }),
    idle('role_policy', 'string', '', 'policies for the plugin’s users', { isRequired: true }),
    idle('role_id', 'string', '', 'ID in the role ARN'),
  ],
);

const NO_EXTERNAL_AUTHORIZATION = 'external authorization (policy plugin or OPA) is not supported';

export const POLICY_PLUGIN = subsystem(
  'policy_plugin',
  'authorization through a policy plugin',
  { missing: NO_EXTERNAL_AUTHORIZATION },
  [
    idle('url', 'url', '', 'endpoint URL', { isRequired: true }),
    idle('auth_token', 'string', '', 'token for the Authorization header', { isSecret: true }),
    idle('enable_http2', 'on|off', 'off', 'use HTTP/2'),
  ],
);

export const POLICY_OPA = subsystem(
  'policy_opa',
  'authorization through Open Policy Agent (MinIO until 2022)',
  { isFormer: true, missing: NO_EXTERNAL_AUTHORIZATION },
  [
    idle('url', 'url', '', 'endpoint URL', { isRequired: true }),
    idle('auth_token', 'string', '', 'token for the Authorization header', { isSecret: true }),
  ],
);
