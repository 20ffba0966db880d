/**
 * The calls that other sites make. Each but `join` needs the root user or the sites' shared key, the service account
 * `site-replicator-0`.
 *
 * The primary is the site on which all changes of identities and buckets are made first. Another site's message about
 * an identity or a bucket is not applied. It is only a hint to read the primary now.
 */
import type { Held } from '../../engine/cluster/index.js';
import { SITE_ACCESS_KEY, type Requester } from '../iam/index.js';
import { S3Error } from '../s3/index.js';
import { findBucket } from './buckets/identity.js';
import { forgetIfIntact, restoreDuringJoin } from './buckets/join-record.js';
import { indexOfPending } from './buckets/pending-versions.js';
import { linkBucket, linkBuckets } from './buckets/rules.js';
import { SiteError } from './errors.js';
import { isTemporaryItem, receiveTemporary, UnknownUser } from './identities/temporary.js';
import { joinSites, notifiedRemovals, saveSites, withExpiry } from './membership.js';
import {
  bucketItemSchema,
  bucketRemovalSchema,
  changeRequestSchema,
  checkpointSchema,
  handoverSchema,
  hintSchema,
  identityItemSchema,
  joinSchema,
  missingSchema,
  readMessage,
  removeSchema,
  stateEditSchema,
  type Body,
} from './messages.js';
import type { InfoQuery } from './metainfo.js';
import { wireSnapshot } from './primary/snapshots.js';
import { sourceOf } from './primary/standing.js';
import type { SiteService } from './service.js';
import { siteSchema, timeMs, type Site, type SiteState } from './state.js';

export class PeerCalls {
  constructor(private readonly service: SiteService) {}

  /**
   * @param admit runs before this site joins, unless the requesting server has already removed the data here that could
   * harm the other sites
   */
  async join(who: Requester, body: Body, admit: (sites: readonly Site[], lock: Held) => Promise<void>): Promise<void> {
    const join = readMessage(joinSchema, body);
    await this.service.changeMembership((context) => joinSites(context, who, join, admit));
  }

  async receiveIdentity(who: Requester, body: Body): Promise<void> {
    const { context, primary } = this.service;
    const state = await this.#stateFor(who);
    const item = readMessage(identityItemSchema, body);
    const { crSvcAccCreate, crSvcAccUpdate } = item.serviceAccountChange ?? {};
    if (!isTemporaryItem(item)) {
      await this.#refuseOldNode(item.mts.from);
      return primary.receiveIdentityHint(state, (crSvcAccCreate ?? crSvcAccUpdate)?.accessKey);
    }
    try {
      await receiveTemporary(context, item).catch(async (error: unknown) => {
        if (!(error instanceof UnknownUser)) throw error;
        await primary.readAll();
        await receiveTemporary(context, item);
      });
    } catch (error) {
      // Only MinIO's message is skipped, because a refusal would end MinIO's whole periodic comparison of the sites. An
      // mts site retries.
      if (!(error instanceof SiteError) || item.mts.from !== '' || who.accessKey !== SITE_ACCESS_KEY) throw error;
      context.log.warn('temporary credentials from MinIO were skipped', { reason: error.message });
    }
  }

  async receiveSetting(who: Requester, body: Body): Promise<void> {
    const state = await this.#stateFor(who);
    const { bucket, mts } = readMessage(bucketItemSchema, body);
    await this.#refuseOldNode(mts.from);
    await this.service.primary.receiveBucketHint(state, bucket);
  }

  /**
   * Refuses a change from a node of release 0.6 if other nodes of its site already follow a primary, as during a
   * rolling upgrade. The change would not be applied here, yet after a success that node would drop it from its queue.
   * While it stays queued, the sending site stops replication and reports the change, instead of overwriting it.
   */
  async #refuseOldNode(sender: string): Promise<void> {
    const { term, peers } = await this.service.context.standings.read();
    const isPrimary = sender === (term.source || term.leader);
    if (!isPrimary && peers[sender]?.product === 'mts')
      throw new SiteError('Other nodes of the sending site already follow a primary; upgrade this node too');
  }

  async receiveHint(who: Requester, body: Body): Promise<void> {
    const state = await this.#stateFor(who);
    const hint = readMessage(hintSchema, body);
    await this.service.primary.receiveHint(hint);
    if (hint.links) await linkBuckets(this.service.context, state, false).then(() => this.service.wakeCatchUp());
  }

  async receiveChange(who: Requester, body: Body): Promise<object> {
    await this.#stateFor(who);
    const request = readMessage(changeRequestSchema, body);
    return this.service.primary.changes
      .accept(request)
      .finally(() => 'bucket' in request.change && this.service.context.changed());
  }

  async receiveHandover(who: Requester, body: Body): Promise<object> {
    await this.#stateFor(who);
    return { isDone: await this.service.primary.promotion.handOver(readMessage(handoverSchema, body)) };
  }

  /**
   * Returns this site's identities and buckets for another site to copy.
   * @param since the number of the last change that the reader has; the primary numbers all its changes
   */
  async snapshot(who: Requester, since: number): Promise<object> {
    await this.#stateFor(who);
    return wireSnapshot(this.service.context, Number.isSafeInteger(since) ? since : -1);
  }

  async receiveCheckpoint(who: Requester, body: Body): Promise<object> {
    await this.#stateFor(who);
    const checkpoint = readMessage(checkpointSchema, body);
    const held = await this.service.exchange.receive(await this.service.peer(checkpoint.from), checkpoint);
    if (checkpoint.isFirst) this.service.retrying.wake();
    if (held < checkpoint.confirmed) this.service.healing.wake();
    return { held };
  }

  async receiveMissing(who: Requester, body: Body): Promise<object> {
    await this.#stateFor(who);
    const missing = readMessage(missingSchema, body);
    return { firstPending: await indexOfPending(this.service.context, await this.service.peer(missing.from), missing) };
  }

  async receiveBucketOperation(who: Requester, query: InfoQuery): Promise<void> {
    const { context, primary } = this.service;
    const state = await this.#stateFor(who);
    const { bucket = '', operation, mts } = query;
    switch (operation) {
      case 'make-with-versioning':
        // After a failure here, the next complete read of MinIO restores the bucket.
        if (mts === undefined) await restoreDuringJoin(context, state, bucket).catch(() => undefined);
        return primary.receiveBucketHint(state, bucket, { isNew: true });
      case 'configure-replication': {
        // MinIO makes this call after it has reset the bucket's settings on all sites.
        const source = mts === undefined ? sourceOf(state, await context.standings.read()) : undefined;
        const minio = source && context.clients.last(source);
        if (minio !== undefined) await forgetIfIntact(context, minio, bucket).catch(() => undefined);
        await primary.receiveBucketHint(state, bucket);
        if ((await findBucket(context.store, bucket)) === undefined) return;
        await linkBucket(context, bucket);
        await this.service.catchUp.checkBriefly(state, bucket);
        return this.service.wakeCatchUp();
      }
      case 'delete-bucket':
      case 'force-delete-bucket':
        return primary.receiveBucketHint(state, bucket, {
          removal: mts === undefined ? undefined : readMessage(bucketRemovalSchema, mts),
        });
      // MinIO's marker of a deleted bucket has no counterpart here.
      case 'purge-deleted-bucket':
        return;
      case undefined:
      default:
        throw new SiteError(`Unknown bucket operation ${JSON.stringify(operation?.slice(0, 64) ?? '')}`);
    }
  }

  receiveEdit(who: Requester, body: Body): Promise<void> {
    return this.#changeSites(who, ({ sites }) => {
      const { deploymentID, endpoint, 'replicate-ilm-expiry': expiry } = readMessage(siteSchema, body);
      return sites.map((site) => withExpiry(site.deploymentID === deploymentID ? { ...site, endpoint } : site, expiry));
    });
  }

  receiveState(who: Requester, body: Body): Promise<void> {
    return this.#changeSites(who, ({ sites, updatedMs }) => {
      const { peers, updatedAt } = readMessage(stateEditSchema, body);
      const expiry = timeMs(updatedAt) > updatedMs ? peers.some((site) => site['replicate-ilm-expiry']) : undefined;
      return sites.map((site) => withExpiry(site, expiry));
    });
  }

  receiveRemoval(who: Requester, body: Body): Promise<void> {
    return this.#changeSites(who, (state) => {
      const removed = notifiedRemovals(this.service.context, state, readMessage(removeSchema, body));
      return state.sites.filter((site) => !removed.includes(site));
    });
  }

  #changeSites(who: Requester, change: (state: SiteState) => readonly Site[]): Promise<void> {
    return this.service.changeMembership(async (context) => {
      const state = await this.#stateFor(who);
      await saveSites(context, state, change(state), this.service.context.clock.now());
    });
  }

  /**
   * Requires the sites' shared key or the root user. No policy suffices, because peer calls create users and delete
   * buckets.
   */
  #stateFor({ accessKey, isOwner }: Requester): Promise<SiteState> {
    if (accessKey === SITE_ACCESS_KEY || isOwner) return this.service.state();
    throw new S3Error('AccessDenied', `Only ${SITE_ACCESS_KEY} and the root user may make the calls of a peer site.`);
  }
}
