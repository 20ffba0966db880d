/**
 * Every change of a user or access key carries its status. A site that replaces a secret key without knowing that this
 * one has disabled the account would therefore enable it again.
 */
import { accountOf, pathOf, type Document, type Draft, type IdentityKind } from '../../iam/index.js';
import { FORWARDED, type Outbox } from '../outbox.js';
import type { Site } from '../state.js';
import { documentTimeMs } from './precedence.js';

interface Arrival {
  readonly outbox: Outbox;
  readonly peers: readonly Site[];
  readonly source: Site;
  readonly subject: { readonly kind: IdentityKind; readonly name: string };
}

/** Writes an account from an mts peer. If the peer missed its disabling, all sites get it with that status instead. */
export async function writeKeepingDisabled(draft: Draft, arrival: Arrival, document: Document): Promise<void> {
  const { outbox, peers, subject } = arrival;
  const path = pathOf[subject.kind](subject.name);
  if (!(await missesDisabling(arrival, await draft.read(path), document))) return draft.write(path, document);
  const atMs = documentTimeMs(document) + 1;
  const credentials = { ...(document['credentials'] as Document), status: 'off' };
  await outbox.locked(subject, async (lock) => {
    await outbox.add(peers, { ...subject, atMs }, lock);
    await draft.write(path, { ...document, credentials, updatedAt: new Date(atMs).toISOString() });
  });
}

/** The outbox entry of a disabled account stays until the peer has shown that status. */
async function missesDisabling(
  { outbox, peers, source, subject }: Arrival,
  before: Document | undefined,
  document: Document,
): Promise<boolean> {
  const [own, sent] = [before && accountOf(before, subject.name), accountOf(document, subject.name)];
  if (own?.isEnabled !== false || sent?.isEnabled !== true) return false;
  // The sender may only pass on a new secret key. A third site that is offline must not block a plain enabling.
  const authors = own.secretKey === sent.secretKey ? [source] : peers;
  const entries = await Promise.all(authors.map((peer) => outbox.pending(peer, subject)));
  return entries.some((entry) => entry !== undefined && entry.detail !== FORWARDED);
}
