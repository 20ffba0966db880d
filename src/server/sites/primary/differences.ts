/** Where the identities and buckets of sites differ, in words that show no secret key. */
import { createHmac } from 'node:crypto';
import { inSlices } from '../../../shared/base/index.js';
import type { ItemDifference } from '../../../shared/client/index.js';
import { remoteDocument } from '../buckets/documents.js';
import { canonicalSetting, settingsIn } from '../buckets/settings.js';
import type { SiteContext } from '../context.js';
import { fieldsOf, isLoginRecord, isOrphan, labelOf, sshKeysIn, subjectAt, type Scope } from '../identities/shared.js';
import { peerAmong, type Peer } from '../peer.js';
import type { Site, SiteState } from '../state.js';
import { ownSnapshot, peerSnapshot, type Snapshot } from './snapshots.js';
import { bucketSubject, sourceOf } from './standing.js';
import type { View } from './standings.js';

const MISSING = 'missing';

/** A description of each identity, bucket and bucket setting, by its label. Equal items have equal descriptions. */
async function describe(
  state: SiteState,
  { identities, buckets }: Snapshot,
  scope: Scope,
  { siteSecret, isCompared }: { readonly siteSecret: string; readonly isCompared: (subject: string) => boolean },
): Promise<Map<string, string>> {
  const { documents, unknown } = identities;
  const texts = new Map<string, string>();
  // The digest is keyed, so that a user who may compare sites cannot use it to guess secret keys.
  const digest = (secret: string): string =>
    `#${createHmac('sha256', siteSecret).update(secret).digest('hex').slice(0, 12)}`;
  for await (const [path, document] of inSlices(documents)) {
    const subject = subjectAt(path);
    if (subject === undefined || !isCompared(path) || isLoginRecord(path)) continue;
    if (isOrphan(subject, document, (one) => documents.has(one))) continue;
    const keys = sshKeysIn(document);
    if (scope !== 'shared' && keys.length > 0) texts.set(`SSH keys of ${labelOf(subject)}`, keys.join('; '));
    if (scope === 'extras') continue;
    const fields = Object.entries(fieldsOf(subject.kind, document)).filter(([, value]) => value !== '');
    const words = fields.map(([field, value]) => {
      if (field === 'secretKey') return `secret key ${digest(value)}`;
      return field === 'status' || fields.length === 1 ? value : `${field} ${value}`;
    });
    texts.set(labelOf(subject), words.join(', '));
  }
  for (const subject of scope === 'extras' ? [] : [...unknown.keys()].filter(isCompared).map(subjectAt))
    if (subject !== undefined) texts.set(labelOf(subject), 'unreadable');
  for await (const [name, bucket] of inSlices(buckets)) {
    if (!isCompared(bucketSubject(name))) continue;
    if (scope !== 'extras') texts.set(`bucket ${name}`, 'exists');
    for (const setting of settingsIn(state, scope)) {
      const text = canonicalSetting(setting, bucket && remoteDocument(setting, bucket));
      if (text !== '')
        texts.set(`${setting.resource} of bucket ${name}`, text.replace(/^<\?xml.*?\?>\s*| xmlns="[^"]*"/g, ''));
    }
  }
  return texts;
}

/**
 * @param snapshots all identities and buckets of each site, not only the changed ones
 * @param subjects the only identities and buckets to compare
 */
export async function differencesOf(
  { recorder }: SiteContext,
  state: SiteState,
  snapshots: readonly (readonly [Site, Snapshot])[],
  scope: Scope,
  subjects?: readonly string[],
): Promise<ItemDifference[]> {
  const options = {
    siteSecret: await recorder.secretKey(),
    isCompared: (subject: string) => subjects?.includes(subject) !== false,
  };
  const all: (readonly [string, Map<string, string>])[] = [];
  for (const [{ name }, snapshot] of snapshots) all.push([name, await describe(state, snapshot, scope, options)]);
  const differences: ItemDifference[] = [];
  for await (const item of inSlices(new Set(all.flatMap(([, texts]) => [...texts.keys()])))) {
    const states = all.map(([name, texts]) => [name, texts.get(item) ?? MISSING] as const);
    if (new Set(states.map(([, text]) => text)).size > 1)
      differences.push({ item, states: Object.fromEntries(states) });
  }
  return differences;
}

/**
 * Compares this site with the mts sites that respond, and with a primary that runs MinIO or an old release. A site that
 * is still joining is left out, because it adopts the others' state anyway.
 */
export async function currentDifferences(
  context: SiteContext,
  { state, standing }: View,
  online: readonly Peer[],
): Promise<ItemDifference[]> {
  const source = peerAmong(online, sourceOf(state, standing));
  const read = async (peer: Peer) => [peer.site, await peerSnapshot(context, peer)] as const;
  const peers = online.filter(({ published }) => published?.isJoining === false);
  if (peers.length + Number(!standing.isJoining) + Number(source !== undefined) < 2) return [];
  const own = standing.isJoining ? [] : [[state.self, await ownSnapshot(context, state)] as const];
  const ofMts = [...own, ...(await Promise.all(peers.map(read)))];
  const all = source === undefined ? ofMts : [await read(source), ...ofMts];
  if (source?.product !== 'minio') return differencesOf(context, state, all, 'all');
  const shared = await differencesOf(context, state, all, 'shared');
  return shared.concat(await differencesOf(context, state, ofMts, 'extras'));
}
