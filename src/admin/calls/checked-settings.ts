/** Validation that needs a connection or the drive count: whether a provider works, whether a parity fits the sets. */
import { errorMessage, UsageError } from '../../base/index.js';
import { storageClasses } from '../../cluster/index.js';
import { nameOf, Settings, type Place, type StoredSettings } from '../../config/index.js';
import { tryTarget } from '../../events/index.js';
import { externalAuthorizer, openSources, sourceSettings } from '../../iam/index.js';
import type { AdminContext } from '../context.js';
import { AdminError } from '../errors.js';

/** Throws XMinioConfigError if the server could not apply the settings in one of `places`. */
export async function checkSettings(
  context: AdminContext,
  stored: StoredSettings,
  places: readonly Place[],
): Promise<void> {
  const settings = new Settings(context.environment, stored);
  try {
    for (const place of places) {
      if (place.subsystem.name === externalAuthorizer(settings))
        throw new UsageError(
          `${place.subsystem.name} is not supported: mts cannot delegate authorization to another server`,
          'leave its url empty and use policies instead',
        );
      if (place.subsystem.name === 'storage_class') checkClasses(context, settings);
      if (/^identity_(openid|ldap|tls)$/.test(place.subsystem.name)) await checkSource(context, settings, place);
      if (place.subsystem.name.startsWith('notify_')) await checkTarget(context, settings, place);
    }
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new AdminError('XMinioConfigError', [error.message, error.hint].filter(Boolean).join('; '));
  }
}

function checkClasses({ deployment }: AdminContext, settings: Settings): void {
  storageClasses({
    setSizes: deployment.pools.map(({ sets }) => sets[0]?.size ?? 1),
    standard: settings.chosen('storage_class.standard'),
    reduced: settings.chosen('storage_class.rrs'),
  });
}

async function checkSource(context: AdminContext, settings: Settings, place: Place): Promise<void> {
  const faults: string[] = [];
  const { providers, ldap } = openSources(sourceSettings(settings), {
    region: context.region,
    authorities: context.authorities,
    clock: context.clock,
    log: { info: () => {}, warn: () => {}, error: (message) => faults.push(message) },
  });
  const fault = faults.find((message) => message.startsWith(`${nameOf(place)} `));
  if (fault !== undefined) throw new UsageError(fault);
  if (place.subsystem.name === 'identity_ldap') await ldap?.check();
  if (place.subsystem.name === 'identity_openid') await providers.get(place.target)?.check();
}

/** Tests the connection now, because missing events would go unnoticed later. */
async function checkTarget({ authorities }: AdminContext, settings: Settings, place: Place): Promise<void> {
  try {
    await tryTarget(settings, place.subsystem.name, place.target, authorities);
  } catch (error) {
    throw new UsageError(`${nameOf(place)} failed its connection test: ${errorMessage(error)}`, 'nothing was changed');
  }
}
