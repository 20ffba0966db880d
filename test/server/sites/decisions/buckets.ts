/** Bucket settings, and the state of the bucket `b` on a scripted site and its peer. */
import { objectLockDocument } from '../../../../src/shared/bucket/index.js';
import type { BucketDocumentName } from '../../../../src/shared/format/index.js';
import { linkBucket } from '../../../../src/server/sites/buckets/rules.js';
import { encodeMember, SETTINGS, type Setting } from '../../../../src/server/sites/buckets/settings.js';
import type { BucketRemoval } from '../../../../src/server/sites/outbox.js';
import { timeMs, wireTime } from '../../../../src/server/sites/state.js';
import { internal } from '../../../support/doubles/scripted-drive.js';
import type { Scripted, Message } from './scripted.js';

export const xml = (path: string, inner: string): string =>
  path.split('/').reduceRight((text, name) => `<${name}>${text}</${name}>`, inner);
export const tags = (value: string): string => xml('Tagging/TagSet/Tag', xml('Key', 'k') + xml('Value', value));
export const lock = (count: number): string => objectLockDocument({ mode: 'GOVERNANCE', unit: 'Days', count });
export const versioning = (more: string, status = 'Enabled'): string =>
  xml('VersioningConfiguration', xml('Status', status) + more);
export const encryption = (name: string): string =>
  xml(
    'ServerSideEncryptionConfiguration/Rule/ApplyServerSideEncryptionByDefault',
    xml('SSEAlgorithm', name) + (name === 'aws:kms' ? xml('KMSMasterKeyID', 'key') : ''),
  );
export const rule = (id: string, actions: string, prefix = ''): string =>
  xml('Rule', xml('ID', id) + xml('Status', 'Enabled') + xml('Filter/Prefix', prefix) + actions);
export const lifecycle = (...rules: string[]): string => xml('LifecycleConfiguration', rules.join(''));
export const PUBLIC = JSON.stringify({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Principal: { AWS: ['*'] }, Action: ['s3:GetObject'], Resource: ['arn:aws:s3:::b/*'] }],
});
export const EXCLUDING = versioning(xml('ExcludedPrefixes/Prefix', 'tmp/'));
export const [EXPIRE, MARKERS] = [xml('Expiration/Days', '9'), xml('DelMarkerExpiration/Days', '3')];
export const TRANSITION = xml('Transition', xml('Days', '1') + xml('StorageClass', 'COLD'));

export type Type = Setting['type'];
/** A value and its time. */
export type Dated = readonly [string | undefined, number];

export const settingOf = (type: Type): Setting => SETTINGS.find((one) => one.type === type)!;
export const bytesOf = (text: string | undefined): Buffer | undefined =>
  text === undefined ? undefined : Buffer.from(text);
export const textOf = ({ bucket }: Scripted, name: BucketDocumentName): string | undefined =>
  bucket!.documents.has(name) ? Buffer.from(bucket!.documents.get(name)!).toString() : undefined;
export function set(site: Scripted, type: Type, [text, atMs]: Dated): Scripted {
  void site.store.updateBucket('b', new Map([[settingOf(type).document, Buffer.from(text ?? '')]]), atMs);
  site.store.updateBucket.mockClear();
  return site;
}
export const listed = (type: Type, [text, atMs]: Dated): Message => {
  const { listed: member, time } = settingOf(type);
  return { [member]: encodeMember(member, bytesOf(text)), [time]: wireTime(atMs) };
};

/** The peer has the bucket, from 100 ms, with a rule for this site. */
export function onPeer(site: Scripted, more: Message = {}): Scripted {
  const mts = site.peer.epoch && { originMs: 100, replacedMs: 0 };
  site.info = {
    Buckets: { b: { bucketTimestamp: wireTime(100), replicationConfig: btoa('site-repl-self'), mts, ...more } },
  };
  return site;
}
export const linked = async (site: Scripted): Promise<Scripted> => (
  await linkBucket(site.context, 'b', site.state.peers),
  site
);
export const operationsOf = ({ client }: Scripted): string =>
  client.bucketOperation.mock.calls
    .map(([, operation]) => operation.replace(/-(bucket|with.*|replication)/, ''))
    .join(' ');
export const settingsSent = ({ client }: Scripted): string =>
  client.put.mock.calls.map(([, { type, updatedAt }]) => `${type as string}@${timeMs(updatedAt as string)}`).join(' ');
export const removal = (atMs: number, isForced = false, by = 'p'): BucketRemoval => ({ atMs, isForced, by });
export const statusFor = (peer: string, status: string): { metaSys: Map<string, Uint8Array> } => ({
  metaSys: internal({ 'replication-status': `arn:minio:replication::${peer}:b=${status};` }),
});
