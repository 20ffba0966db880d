/** `mc idp openid` and `mc idp ldap`: identity providers. Changes take effect after a restart, as mc says. */
import { UsageError } from '../../../shared/base/index.js';
import {
  COMMENT,
  MAIN_TARGET,
  parseConfigTarget,
  resetLines,
  setLines,
  Settings,
  type ConfigTarget,
  type SettingName,
} from '../../../shared/config/index.js';
import type { AdminCall, AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { AdminError } from '../errors.js';
import { readSealedText, sealedJson } from '../sealed.js';
import { checkSettings } from './checked-settings.js';

const SUBSYSTEMS = { openid: 'identity_openid', ldap: 'identity_ldap' } as const;
type ProviderType = keyof typeof SUBSYSTEMS;

interface ProviderQuery {
  readonly type: ProviderType;
  /** Empty for all providers of the type. */
  readonly name: string;
  readonly configTarget: ConfigTarget;
}

/** Parses the end of the request path, such as `openid/STAFF`, into the provider's type and name. */
function askedBy({ rest }: AdminRequest): ProviderQuery {
  const [type = '', name = ''] = rest.split('/');
  if (type !== 'openid' && type !== 'ldap')
    throw new AdminError('XMinioAdminConfigInvalidIDPType', 'The identity provider type must be openid or ldap.');
  if (type === 'ldap' && name !== '' && name !== MAIN_TARGET)
    throw new AdminError(
      'XMinioAdminConfigLDAPNonDefaultConfigName',
      'Only one LDAP configuration, named "_", is supported.',
    );
  return { type, name, configTarget: parseConfigTarget(`${SUBSYSTEMS[type]}:${name}`) };
}

/** Lists the providers of a type, or returns the settings of one. */
export async function showProviders(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { type, name, configTarget } = askedBy(request);
  const settings = new Settings(context.environment, await context.settings.read());
  const { providers, ldap } = context.authority.sources();
  const roleOf = (target: string): Readonly<Record<string, string>> => {
    const roleARN = providers.get(target)?.roleArn ?? '';
    return roleARN === '' ? {} : { roleARN };
  };
  const isServed = (target: string): boolean => (type === 'ldap' ? ldap !== undefined : providers.has(target));
  const targets = settings.targets(SUBSYSTEMS[type]);
  if (name === '') {
    const list = targets.map((target) => ({
      type,
      name: target,
      enabled: isServed(target),
      ...(type === 'openid' && roleOf(target)),
    }));
    return sealedJson(request, list);
  }
  if (!targets.includes(name)) throw noSuchProvider(name);
  const roles = Object.entries(type === 'openid' ? roleOf(name) : {});
  const info = [
    ...configuredValues(settings, configTarget).map(({ key, value, isEnv }) => ({ key, value, isCfg: true, isEnv })),
    ...roles.map(([key, value]) => ({ key, value, isCfg: false, isEnv: false })),
  ];
  return sealedJson(request, { type, name, info: info.sort((a, b) => (a.key < b.key ? -1 : 1)) });
}

/** The configured values, except secrets and defaults. */
function configuredValues(
  settings: Settings,
  { subsystem, target }: ConfigTarget,
): { readonly key: string; readonly value: string; readonly isEnv: boolean }[] {
  return [...subsystem.settings, COMMENT].flatMap((setting) => {
    const value = settings.rawValue(`${subsystem.name}.${setting.key}` as SettingName, target);
    if (value === '' || value === setting.default || setting.isSecret === true) return [];
    return [{ key: setting.key, value, isEnv: settings.variable(subsystem, setting, target) !== undefined }];
  });
}

export const addProvider: AdminCall = (context, request) => put(context, request, true);
export const editProvider: AdminCall = (context, request) => put(context, request, false);

async function put(context: AdminContext, request: AdminRequest, isNew: boolean): Promise<AdminResponse> {
  const { type, configTarget } = askedBy(request);
  const { target } = configTarget;
  const text = (await readSealedText(request)).replace(/\s*\n\s*/g, ' ');
  const line = `${SUBSYSTEMS[type]}:${target} ${text}`;
  await context.settings.change(async (stored) => {
    const isThere = configuredValues(new Settings(context.environment, stored), configTarget).length > 0;
    if (isThere && isNew)
      throw new AdminError(
        'XMinioAdminConfigIDPCfgNameAlreadyExists',
        `The identity provider ${target} already exists; update it instead.`,
      );
    if (!isThere && !isNew)
      throw new AdminError(
        'XMinioAdminConfigIDPCfgNameDoesNotExist',
        `The identity provider ${target} does not exist; add it first.`,
      );
    try {
      const changed = setLines(stored, line);
      await checkSettings(context, changed.stored, changed.targets);
      return changed.stored;
    } catch (error) {
      throw error instanceof UsageError ? new AdminError('XMinioConfigError', error.message) : error;
    }
  }, line);
  return { empty: 200 };
}

export async function removeProvider(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { type, name, configTarget } = askedBy(request);
  await context.settings.change((stored) => {
    const settings = new Settings(context.environment, stored);
    if (!settings.targets(SUBSYSTEMS[type]).includes(name)) throw noSuchProvider(name);
    if (configuredValues(settings, configTarget).some(({ isEnv }) => isEnv))
      throw new AdminError(
        'XMinioAdminConfigEnvOverridden',
        'This identity provider is configured by environment variables; remove it there.',
      );
    return resetLines(stored, `${SUBSYSTEMS[type]}:${name}`).stored;
  });
  return { empty: 200 };
}

export const noSuchProvider = (name: string): AdminError =>
  new AdminError('XMinioAdminNoSuchConfigTarget', `The identity provider ${JSON.stringify(name)} does not exist.`);
