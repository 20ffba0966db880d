/** Opens a process's access to the remote tiers, to which lifecycle rules transition objects. */
import { RemoteTiers, type TierOptions } from '../../tiers/index.js';
import type { Closing } from '../closing.js';

export function openTiers(
  storeOf: TierOptions['storeOf'],
  { kms, authorities, isIsolated, clock, services }: Omit<TierOptions, 'storeOf'> & { readonly services: Closing },
): RemoteTiers {
  const tiers = new RemoteTiers({ storeOf, kms, authorities, isIsolated, clock });
  services.defer(() => Promise.resolve(tiers.close()));
  return tiers;
}
