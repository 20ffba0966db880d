/**
 * A snapshot is the identities and buckets of one site, as another one reads them.
 *
 * The leader is the mts site that numbers all changes of identities and buckets; the counter is the number of a change.
 * A change's subject is the path of an identity, or names a bucket.
 */
import { inSlices } from '../../../shared/base/index.js';
import type { Document } from '../../iam/index.js';
import { isLive } from '../buckets/identity.js';
import type { SiteContext } from '../context.js';
import { sharedAt, sharedIdentities, type IdentityListing } from '../identities/shared.js';
import { readMessage, snapshotSchema, type BucketInfo, type SiteInfo } from '../messages.js';
import { ownInfo } from '../metainfo.js';
import type { Peer } from '../peer.js';
import type { SiteState } from '../state.js';
import { bucketIn, type Run } from './standing.js';

export interface Snapshot {
  readonly identities: IdentityListing;
  /** In a snapshot of changes, the buckets that have changed, without their content. */
  readonly buckets: ReadonlyMap<string, BucketInfo | undefined>;
  /**
   * For an mts site: the ID of its term (the period of one primary), and the changes that the snapshot fully includes.
   */
  readonly term?: string;
  readonly runs?: readonly Run[];
}

const liveBuckets = ({ Buckets }: SiteInfo): Map<string, BucketInfo> =>
  new Map([...Buckets].filter(([, bucket]) => isLive(bucket)));

const identitiesAmong = (subjects?: readonly string[]) => subjects?.filter((one) => bucketIn(one) === undefined);

/** The response to `peer/snapshot`. @param since the counter up to which the reader has all changes; -1 for none */
export async function wireSnapshot(context: SiteContext, since: number): Promise<object> {
  const { standings, deploymentId } = context;
  // Take the lock to wait for a change in progress, which is counted before it is stored.
  const { term, runs, copied, recent } = await standings.update((now) => now);
  const isPartial = term.leader === deploymentId && since >= 0 && since <= copied && copied - since <= recent.length;
  const subjects = isPartial ? [...new Set(recent.slice(recent.length - (copied - since)))] : undefined;
  const { documents, unknown } = await ownIdentities(context, identitiesAmong(subjects));
  return { term: term.id, runs, subjects, identities: [...documents], unknown: [...unknown.keys()] };
}

/** Reads from the drives, because another node may have made the changes. */
async function ownIdentities({ changes }: SiteContext, paths?: readonly string[]): Promise<IdentityListing> {
  const directory = await (paths === undefined ? changes.latest() : changes.reloaded(paths));
  const unknown = new Map((await changes.unusable()).map((path) => [path, 'it cannot be read']));
  const documents = new Map<string, Document>();
  for (const path of paths ?? []) {
    const document = sharedAt(directory, changes.root, path);
    if (document !== undefined) documents.set(path, document);
  }
  if (paths === undefined)
    for await (const [path, stored] of inSlices(sharedIdentities(directory, changes.root)))
      documents.set(path, stored());
  return { documents, paths, unknown, hasOrigins: true };
}

export async function ownSnapshot(context: SiteContext, state: SiteState): Promise<Snapshot> {
  const info = await ownInfo(context, state, { buckets: 'true' });
  return { identities: await ownIdentities(context), buckets: liveBuckets(info) };
}

/** Throws unless the read is complete. @param since only the leader can leave out the changes up to this counter */
export async function peerSnapshot({ minioExport }: SiteContext, peer: Peer, since = -1): Promise<Snapshot> {
  const { client, site } = peer;
  if (peer.product !== 'mts') {
    // Without `buckets`, MinIO responds with a cached listing that lacks the changes of the last 30 seconds.
    const info = await client.info(site, { buckets: 'true', policies: 'true' });
    return { identities: await minioExport.read(peer, info.Policies), buckets: liveBuckets(info) };
  }
  const options = { query: { since: String(since) }, timeoutMs: 300_000 };
  const { term, runs, subjects, ...sent } = readMessage(
    snapshotSchema,
    await client.call('PUT', 'site-replication/peer/snapshot', options),
  );
  const identities = {
    documents: new Map(sent.identities),
    paths: identitiesAmong(subjects),
    unknown: new Map(sent.unknown.map((path) => [path, `site ${site.name} cannot read it`])),
    hasOrigins: true,
  };
  const changed = subjects?.flatMap((one) => bucketIn(one) ?? []).map((name) => [name, undefined] as const);
  const buckets = changed === undefined ? liveBuckets(await client.info(site, { buckets: 'true' })) : new Map(changed);
  return { identities, buckets, term, runs };
}
