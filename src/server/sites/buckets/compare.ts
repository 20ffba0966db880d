/** A setting of a bucket here against the same on a peer. */
import { bucketSiteState, type BucketSettings } from '../../../shared/bucket/index.js';
import type { BucketInfo } from '../messages.js';
import { afterCreation } from '../peer-clock.js';
import type { Peer } from '../peer.js';
import { timeMs } from '../state.js';
import { remoteIdentity } from './identity.js';
import { prevails, type DatedSetting } from './precedence.js';
import { canonicalSetting, decodeMember, sharedDocument, type Setting } from './settings.js';

export const remoteDocument = ({ listed }: Setting, { members }: BucketInfo): Uint8Array | undefined =>
  decodeMember(listed, members[listed]);

/**
 * By this site's clock. The difference of the clocks is known only to a second, and the doubt favors this site's change.
 * @param isDelivered the peer has had that change, so the doubt favors the peer's
 */
export function remoteTimeMs({ clock }: Peer, { time }: Setting, remote: BucketInfo, isDelivered = false): number {
  const shownMs = timeMs(String(remote.members[time]));
  return afterCreation(clock[isDelivered ? 'latest' : 'earliest'](shownMs), shownMs, remoteIdentity(remote).originMs);
}

export function ownSetting(setting: Setting, bucket: string, settings: BucketSettings): DatedSetting {
  const atMs = settings.updatedMs.get(setting.document) ?? 0;
  return {
    bytes: sharedDocument(setting, settings),
    atMs: atMs > bucketSiteState(bucket, settings).originMs ? atMs : 0,
  };
}

export const differs = (setting: Setting, settings: BucketSettings, remote: BucketInfo): boolean =>
  canonicalSetting(setting, sharedDocument(setting, settings)) !==
  canonicalSetting(setting, remoteDocument(setting, remote));

export interface ComparedBucket {
  readonly peer: Peer;
  readonly name: string;
  readonly settings: BucketSettings;
  readonly remote: BucketInfo;
}

/** `newer` if this site's setting prevails. */
export function compareSetting(
  setting: Setting,
  { peer, name, settings, remote }: ComparedBucket,
  isDelivered = false,
): 'same' | 'newer' | 'older' {
  if (!differs(setting, settings, remote)) return 'same';
  const { originMs } = remoteIdentity(remote);
  const [shownMs, peerMs] = [
    timeMs(String(remote.members[setting.time])),
    remoteTimeMs(peer, setting, remote, isDelivered),
  ];
  const [bytes, own] = [remoteDocument(setting, remote), ownSetting(setting, name, settings)];
  // A deletion is dated by its site's own clock. If the new bucket has a value, the comparison below is exact.
  const latestMs = Math.max(shownMs, own.atMs > 0 ? peerMs : peer.clock.toOwn(peerMs));
  // It was made for the previous bucket with this name.
  if (bytes !== undefined && shownMs > 0 && latestMs <= bucketSiteState(name, settings).replacedMs) return 'newer';
  // The creation time can be of either clock.
  const isDefault = shownMs === originMs || Math.max(shownMs, peerMs) <= originMs;
  return prevails(setting, own, { bytes, atMs: isDefault ? 0 : peerMs }) ? 'newer' : 'older';
}
