/**
 * Checks of server settings that need a connection or the drive count: whether an identity provider or a notification
 * target works, and whether a storage class's parity fits the erasure sets.
 */
import { errorMessage, UsageError } from '../../../shared/base/index.js';
import { poolClasses } from '../../../engine/cluster/index.js';
import { nameOf, Settings, type ConfigTarget, type StoredSettings } from '../../../shared/config/index.js';
import { tryTarget } from '../../events/index.js';
import { externalAuthorizer, openSources, sourceSettings } from '../../iam/index.js';
import type { AdminContext } from '../context.js';
import { AdminError } from '../errors.js';

/** Throws XMinioConfigError if the server could not apply the settings in one of `targets`. */
export async function checkSettings(
  context: AdminContext,
  stored: StoredSettings,
  targets: readonly ConfigTarget[],
): Promise<void> {
  const settings = new Settings(context.environment, stored);
  try {
    for (const configTarget of targets) {
      if (configTarget.subsystem.name === externalAuthorizer(settings))
        throw new UsageError(
          `${configTarget.subsystem.name} is not supported: mts cannot delegate authorization to another server`,
          'leave its url empty and use policies instead',
        );
      if (configTarget.subsystem.name === 'storage_class') checkClasses(context, settings);
      if (/^identity_(openid|ldap|tls)$/.test(configTarget.subsystem.name))
        await checkSource(context, settings, configTarget);
      if (configTarget.subsystem.name.startsWith('notify_') && !context.isIsolated)
        await checkTarget(context, settings, configTarget);
    }
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new AdminError('XMinioConfigError', [error.message, error.hint].filter(Boolean).join('; '));
  }
}

function checkClasses({ deployment }: AdminContext, settings: Settings): void {
  const pools = deployment.pools.map(({ sets, isAdded }) => ({ setSize: sets[0]?.size ?? 1, isAdded }));
  poolClasses(pools, {
    standard: settings.chosen('storage_class.standard'),
    reduced: settings.chosen('storage_class.rrs'),
  });
}

async function checkSource(context: AdminContext, settings: Settings, configTarget: ConfigTarget): Promise<void> {
  const faults: string[] = [];
  const { providers, ldap } = openSources(sourceSettings(settings), {
    region: context.region,
    authorities: context.authorities,
    clock: context.clock,
    log: { info: () => {}, warn: () => {}, error: (message) => faults.push(message) },
  });
  const fault = faults.find((message) => message.startsWith(`${nameOf(configTarget)} `));
  if (fault !== undefined) throw new UsageError(fault);
  if (configTarget.subsystem.name === 'identity_ldap') await ldap?.check();
  if (configTarget.subsystem.name === 'identity_openid') await providers.get(configTarget.target)?.check();
}

/** Tests the connection to a notification target before it is saved, because lost events would go unnoticed later. */
async function checkTarget(
  { authorities }: AdminContext,
  settings: Settings,
  configTarget: ConfigTarget,
): Promise<void> {
  try {
    await tryTarget(settings, configTarget.subsystem.name, configTarget.target, authorities);
  } catch (error) {
    throw new UsageError(
      `${nameOf(configTarget)} failed its connection test: ${errorMessage(error)}`,
      'nothing was changed',
    );
  }
}
