/**
 * Handles the changes of identities and buckets that release 0.6 queued for each peer. They cannot just be dropped
 * after an upgrade, because one may be a revocation.
 */
import { pathOf } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { isLoginRecord } from '../identities/shared.js';
import type { Entry } from '../outbox.js';
import { OWN_PREFIX, type Site, type SiteState } from '../state.js';
import { unshared } from '../../../engine/cluster/index.js';

/** False for an entry that only an old release would deliver. */
export const isDeliverable = ({ kind, name, detail }: Entry): boolean =>
  kind === 'site' ||
  kind === 'temporary' ||
  (kind === 'bucket' && detail !== undefined) ||
  (kind === 'attachedToOutsider' && isLoginRecord(pathOf.attachedToOutsider(name)));

async function* unsentChanges({ outbox }: SiteContext, peers: readonly Site[]): AsyncGenerator<[Site, Entry], void> {
  for (const site of peers)
    for await (const { path } of outbox.list(site)) {
      const entry = await outbox.read(path);
      if (entry !== undefined && !isDeliverable(entry)) yield [site, entry];
    }
}

export async function hasUnsentChanges(context: SiteContext, state: SiteState): Promise<boolean> {
  const changes = unsentChanges(context, state.peers);
  return (await changes.next().finally(() => changes.return())).done !== true;
}

/**
 * Deletes the queued entries, and the lists of what each peer has received. Call it once the sites have been compared.
 */
export async function forgetUnsentChanges(context: SiteContext, state: SiteState): Promise<void> {
  const { outbox, documents } = context;
  for await (const [site, entry] of unsentChanges(context, state.peers)) await outbox.settle(site, entry);
  for await (const { path } of documents.list(`${OWN_PREFIX}known/`))
    await documents.remove(path, unshared('no release with a primary reads or writes it'));
}
