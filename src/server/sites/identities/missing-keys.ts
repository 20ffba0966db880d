/**
 * Copies the access keys that several MinIO sites have and this site lacks. MinIO shows no time for a key, so a site that
 * has missed a revocation looks like any other. A key is therefore copied only if the sites that are online agree on
 * it. Waiting for the others would leave mts unable to pass on the key's revocations.
 */
import { errorMessage } from '../../../shared/base/index.js';
import { canonicalPolicy } from '../../../shared/policy/index.js';
import { SITE_ACCESS_KEY } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { identityItemSchema, readMessage } from '../messages.js';
import { timeMs, type SiteState } from '../state.js';
import { noteAgreement } from './agreements.js';
import { MinioExport, policyOf, seconds, type PeerAccount } from './minio-export.js';
import { repeatsRemoval, timeOfCopy } from './minio-repairs.js';
import { changeIn, isOrphan } from './changes.js';
import { applyIdentity } from './receive.js';
import { offlineMinios } from './unconfirmed.js';

const ownerAndSecret = (key: PeerAccount | undefined): string => JSON.stringify([key?.parent, key?.secretKey]);

const restrictions = (key: PeerAccount = {}): string =>
  JSON.stringify([key.status === 'off', canonicalPolicy(policyOf(key)), seconds(timeMs(key.expiration ?? undefined))]);

/** Returns the keys that differ between the sites. */
export async function copyMissingKeys(context: SiteContext, state: SiteState, first: MinioExport): Promise<string[]> {
  const { changes, log, signal } = context;
  const warn = (error: unknown, accessKey?: string): undefined => {
    if (signal.aborted) throw error;
    log.warn('copying access keys from the MinIO sites failed; retrying', { accessKey, reason: errorMessage(error) });
  };
  const directory = await changes.directory();
  const missing = [...first.accessKey].flatMap(([name, { parent = '', claims }]) => {
    const isShared = name !== SITE_ACCESS_KEY && parent !== changes.root && !isOrphan(directory, parent, claims ?? {});
    return isShared && directory.account(name) === undefined ? [name] : [];
  });
  const exports = missing.length === 0 ? undefined : await onlineExports(context, state, first).catch(warn);
  if (exports === undefined) return [];
  const differing: string[] = [];
  for (const name of missing) {
    signal.throwIfAborted();
    const outcome = await copyKey(context, state, name, exports).catch((error: unknown) => warn(error, name));
    if (outcome === 'differs') differing.push(name);
  }
  return differing;
}

async function onlineExports(
  { clients }: SiteContext,
  { peers }: SiteState,
  first: MinioExport,
): Promise<MinioExport[]> {
  const others = await clients.others(clients.possibleMinios(peers), first.peer.site);
  return [first, ...(await Promise.all(others.filter(({ isMts }) => !isMts).map((peer) => MinioExport.read(peer))))];
}

async function copyKey(
  context: SiteContext,
  state: SiteState,
  name: string,
  exports: readonly MinioExport[],
): Promise<'differs' | undefined> {
  const { changes, outbox, known, clock } = context;
  const subject = { kind: 'accessKey', name } as const;
  const copies = (): (PeerAccount | undefined)[] => exports.map(({ accessKey }) => accessKey.get(name));
  const atMs = await timeOfCopy(context, state, subject);
  if (await repeatsRemoval(context, state, subject, copies()[0]?.secretKey ?? '')) return undefined;
  // Until a site has the removal of a user, its keys may be those of the former user of that name.
  for (const { peer } of exports)
    if ((await outbox.pending(peer.site, { kind: 'user', name: copies()[0]?.parent ?? '' }))?.removedMs)
      return undefined;
  if (new Set(copies().map(ownerAndSecret)).size > 1) return 'differs';
  for (const one of exports) await one.complete(name);
  if (new Set(copies().map(restrictions)).size > 1) return 'differs';
  const [key = {}] = copies();
  if (seconds(timeMs(key.expiration ?? undefined)) <= clock.now() / 1000) return undefined;
  const crSvcAccCreate = { ...key, accessKey: name, sessionPolicy: policyOf(key) };
  const item = JSON.stringify({ type: 'service-account', serviceAccountChange: { crSvcAccCreate } });
  await applyIdentity(context, state, await changeIn(context, readMessage(identityItemSchema, item)), atMs);
  const account = (await changes.directory()).account(name);
  if (account === undefined || timeMs(account.updatedAt) !== atMs) return undefined;
  const online = exports.map(({ peer }) => peer);
  for (const site of offlineMinios(context, state, online)) known.noteUnconfirmed(site, subject);
  for (const peer of online) {
    known.note(peer.site, subject, true);
    for (const aspect of ['secret', 'limits'] as const) await noteAgreement(context, peer.site, account, aspect);
  }
  return undefined;
}
