/**
 * Lists the access keys and temporary credentials of OpenID users. The session token of each holds the claims from the
 * provider, which identify the provider and the user.
 */
import { MAIN_TARGET } from '../../../shared/config/index.js';
import { tokenClaims, type Account, type Claims, type OpenIdSource } from '../../iam/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { sealedJson } from '../sealed.js';
import { keyListOptions, wireKeys } from './access-keys.js';
import { noSuchProvider } from './identity-providers.js';

export async function listProvidersKeys(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { providers } = context.authority.sources();
  const { named, isAll, isOwn, hasKeys, hasTemporary } = keyListOptions(request, 'users');
  const { query, who } = request;
  const asked = query.get('allConfigs') === 'true' ? [...providers.keys()] : [query.get('configName') || MAIN_TARGET];
  const { accessKeys, temporary } = await context.changes.latestDependents();
  const answer = asked.sort().map((configName) => {
    const provider = providers.get(configName);
    // The default provider counts as existing even if it is not configured.
    if (provider === undefined && configName === MAIN_TARGET) return { configName, users: [] };
    if (provider === undefined) throw noSuchProvider(configName);
    const isMeant = (user: string, id: string): boolean =>
      isAll || (isOwn ? user === who.user : named.includes(user) || named.includes(id));
    const keys = hasKeys ? ofProvider(accessKeys, provider) : [];
    const stsKeys = hasTemporary ? ofProvider(temporary, provider) : [];
    const users = new Map([...keys, ...stsKeys].map(({ account, claims }) => [account.parent, claims]));
    const ofUser = (list: readonly ProviderAccount[], user: string): Account[] =>
      list.flatMap(({ account }) => (account.parent === user ? [account] : []));
    return {
      configName,
      users: [...users]
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .flatMap(([user, claims]) => {
          const ID = textIn(claims, provider.idClaim);
          if (!isMeant(user, ID)) return [];
          return [
            {
              minioAccessKey: user,
              ID,
              readableName: textIn(claims, provider.nameClaim),
              serviceAccounts: wireKeys(ofUser(keys, user)),
              stsKeys: wireKeys(ofUser(stsKeys, user)),
            },
          ];
        }),
    };
  });
  return sealedJson(request, answer);
}

interface ProviderAccount {
  readonly account: Account;
  readonly claims: Claims;
}

function ofProvider(accounts: ReadonlyMap<string, Account>, provider: OpenIdSource): readonly ProviderAccount[] {
  return [...accounts.values()].flatMap((account) => {
    const claims = tokenClaims(account.sessionToken);
    const isFrom = textIn(claims, 'roleArn') === provider.roleArn && 'iss' in claims && 'sub' in claims;
    return isFrom ? [{ account, claims }] : [];
  });
}

const textIn = (claims: Claims, name: string): string => (typeof claims[name] === 'string' ? claims[name] : '');
