/**
 * Makes a change of an identity or a bucket on the site that owns it, and reports a failure as a client should see it.
 *
 * The owner is the primary; the other sites, its followers, copy it. The leader is the primary too, unless that runs
 * MinIO: then the leader is the mts site that owns the extras, which are the data that MinIO cannot store.
 */
import {
  errorMessage,
  isRejectionStatus,
  isStorageError,
  StorageError,
  type StorageErrorCode,
} from '../../../shared/base/index.js';
import { isS3Error } from '../../../shared/client/index.js';
import { changeOnMinio } from '../buckets/minio-calls.js';
import { decodeSettings, encodeSettings, isInScope } from '../buckets/settings.js';
import type { SiteContext } from '../context.js';
import { digestOf } from '../identities/accept.js';
import { disableOnMinio, editOnMinio, type IdentityEdit } from '../identities/minio-calls.js';
import { contentOf, subjectAt, type Scope } from '../identities/shared.js';
import { pathOf } from '../../iam/index.js';
import { changeReplySchema, readMessage, type BucketChange, type Change } from '../messages.js';
import type { Peer } from '../peer.js';
import type { Site } from '../state.js';
import { noPrimary, offlineProblem } from './refusal.js';
import { reaching } from './standing.js';
import { requireRoles, type View } from './standings.js';

/** A forced deletion of a bucket takes as long as the primary needs for its versions. */
const DELETION_TIMEOUT_MS = 6 * 3_600_000;

const S3_CODES: Readonly<Record<string, StorageErrorCode>> = {
  BucketAlreadyOwnedByYou: 'bucket-exists',
  BucketAlreadyExists: 'bucket-exists',
  BucketNotEmpty: 'bucket-not-empty',
  NoSuchBucket: 'bucket-not-found',
  InvalidBucketName: 'bucket-name-invalid',
};
/** Errors which mean that the primary accepts no request from this site, whatever the change. */
const OUTAGE_CODES = ['RequestTimeTooSkewed', 'InvalidAccessKeyId', 'SignatureDoesNotMatch'];

/** The data that the primary owns: all of it, unless it runs MinIO, which cannot store SSH keys, for example. */
export const scopeOf = ({ product }: Peer): Scope => (product === 'minio' ? 'shared' : 'all');

/** The connection of a follower to its primary, for one or more changes. */
export class Forwarder {
  /** After one outage, the remaining entries of an import fail at once. */
  #outage: StorageError | undefined;

  constructor(
    private readonly context: SiteContext,
    readonly view: View,
    readonly primary: Peer,
  ) {}

  /**
   * True if this site owns the data that a MinIO primary cannot store. The caller then records that part of a change
   * here.
   */
  get ownsExtras(): boolean {
    return this.view.standing.term.leader === this.context.deploymentId || this.view.standing.term.number === 0;
  }

  async identity(edit: IdentityEdit): Promise<void> {
    const { context, primary } = this;
    const { kind, name, before, after } = edit;
    const change = (scope: Scope): Change => ({
      type: 'identity',
      path: pathOf[kind](name),
      before: digestOf(edit, before, scope),
      after,
    });
    if (primary.product === 'mts') return this.#toLeader(change('all'));
    const changesKeys = after !== undefined && contentOf(kind, before, 'extras') !== contentOf(kind, after, 'extras');
    if (changesKeys && primary.product === 'old')
      throw new StorageError(
        'primary-refused',
        `Change SSH keys on the primary site ${primary.site.name}, or upgrade it`,
      );
    if (!changesKeys || contentOf(kind, before, 'shared') !== contentOf(kind, after, 'shared'))
      await this.#toMinio(() => editOnMinio(context, primary, edit));
    if (changesKeys && !this.ownsExtras) await this.#toLeader(change('extras'));
  }

  async disable(path: string): Promise<void> {
    const subject = subjectAt(path);
    if (this.primary.product === 'mts') return this.#toLeader({ type: 'disable', path });
    if (subject !== undefined) await this.#toMinio(() => disableOnMinio(this.primary, subject));
  }

  async bucket(change: BucketChange): Promise<void> {
    const { primary } = this;
    if (primary.product === 'mts') return this.#toLeader(change);
    if (change.type === 'delete-bucket' || primary.product === 'old')
      return this.#toMinio(() => changeOnMinio(primary, change));
    const part = (scope: Scope): Record<string, string> =>
      encodeSettings(decodeSettings(change.settings).filter(([setting]) => isInScope(setting, scope)));
    await this.#toMinio(() => changeOnMinio(primary, { ...change, settings: part('shared') }));
    if (Object.keys(part('extras')).length > 0 && !this.ownsExtras)
      await this.#toLeader({ type: 'bucket-settings', bucket: change.bucket, settings: part('extras') });
  }

  #toMinio(work: () => Promise<void>): Promise<void> {
    return this.#on(this.primary.site, () => this.context.clients.callingMinio(work));
  }

  async #toLeader(change: Change): Promise<void> {
    const { clients, standings } = this.context;
    const { leader } = requireRoles(this.view);
    const position = (await standings.read()).runs.at(-1);
    const body = Buffer.from(JSON.stringify({ term: this.view.standing.term.id, position, change }));
    const options = { body, attempts: 1, ...(change.type === 'delete-bucket' && { timeoutMs: DELETION_TIMEOUT_MS }) };
    const { runs, refusal } = await this.#on(leader, async () => {
      const client = await clients.of(leader);
      return readMessage(changeReplySchema, await client.call('PUT', 'site-replication/peer/change', options));
    });
    if (refusal !== undefined)
      throw new StorageError(refusal.code, refusal.message, { bucket: 'bucket' in change ? change.bucket : undefined });
    // Record how far the primary's history now reaches. If the primary is lost now, the record shows that this site has
    // a change that the other sites may lack.
    await standings.updateInTerm(this.view.standing, (now) => reaching(now, runs));
  }

  async #on<T>(site: Site, work: () => Promise<T>): Promise<T> {
    if (this.#outage !== undefined) throw this.#outage;
    try {
      return await work();
    } catch (error) {
      if (isStorageError(error)) throw error;
      if (isS3Error(error) && isRejectionStatus(error.status, error.code) && !OUTAGE_CODES.includes(error.code))
        throw new StorageError(
          S3_CODES[error.code] ?? 'primary-refused',
          `The primary site ${site.name} refused the change: ${error.message}`,
        );
      const { state, standing } = this.view;
      throw (this.#outage = noPrimary(offlineProblem(state, standing, site, errorMessage(error))));
    }
  }
}
