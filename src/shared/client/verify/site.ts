/**
 * Compares an old deployment (`old`) with its successor (`next`), to decide whether the old one can be switched off. It
 * writes nothing unless the `repair` option is set.
 */
import { errorMessage, shell, UsageError } from '../../base/index.js';
import { readZip } from '../../encoding/index.js';
import { Admin } from '../admin/admin.js';
import type { ServerInfo } from '../admin/types.js';
import { isUnknownAdminCall } from '../errors.js';
import { ReplicationAdmin } from '../replication/index.js';
import type { S3 } from '../s3.js';
import { TierCalls } from '../tiers/index.js';
import { NO_REMEDY, unreadable } from './causes.js';
import { compareBuckets } from './compare.js';
import { s3Repairs } from './repair.js';
import { s3Side } from './s3-side.js';
import { identitiesOf, rootKeyRemedy, type Identity } from './site-identities.js';
import { BUCKET_SETTINGS, type BucketSetting } from './site-settings.js';
import type { SiteDifference, SiteLine, VerifyOptions } from './types.js';

type Options = Omit<VerifyOptions, 'prefix'>;
type Subject = Pick<SiteDifference, 'kind' | 'name' | 'bucket'>;
type Lines = AsyncGenerator<SiteLine, void>;

const ENTRIES_SHOWN_MAX = 5;

/** The last line has the result. Throws UsageError. */
export async function* compareSites(old: S3, next: S3, options: Options): Lines {
  const result = { buckets: 0, versions: 0, losses: 0 };
  let sealed = 0;
  for await (const found of new SiteComparison(old, next, options).lines()) {
    const line = 'kind' in found ? { ...explanation(found, old.alias.name, next.alias.name), ...found } : found;
    if ('isLoss' in line && line.isLoss) result.losses++;
    if ('totals' in line) {
      result.buckets++;
      result.versions += line.totals.versions;
      sealed += line.totals.sealed;
    }
    yield line;
  }
  const notCompared = [
    'the server configuration, environment variables and KMS keys (see `mts doctor --migration`)',
    "the root user's credentials, and temporary credentials",
    'incomplete multipart uploads and running batch jobs',
    ...(options.withBytes ? [] : ['the content of objects, beyond size and ETag (use --bytes)']),
    ...(sealed === 0 ? [] : [`the content and metadata of SSE-C objects (${sealed})`]),
  ];
  yield { result: { ...result, notCompared } };
}

/** The default reason and remedy, for a difference that has none of its own. */
function explanation(line: SiteDifference, old: string, next: string): { reason: string; remedy: string } {
  const { difference, name, bucket, isLoss, isNotReplicated } = line;
  if (difference === 'unreadable') return unreadable('');
  if (!isLoss) return { reason: 'the sites do not replicate with each other', remedy: NO_REMEDY };
  if (isNotReplicated === true) {
    const copy = `run "mts ilm rule export ${old}/${bucket} | mts ilm rule import ${next}/${bucket}"`;
    const remedy =
      bucket !== undefined && name.startsWith('lifecycle') ? copy : `create it on ${next}, or remove it from ${old}`;
    return { reason: 'site replication does not copy it', remedy };
  }
  const fix =
    difference === 'extra'
      ? `remove it from ${next} or create it on ${old}`
      : `save it again on the site where it is correct`;
  const reason =
    difference === 'extra' ? 'its creation or its removal has not been replicated' : 'a change has not been replicated';
  return { reason, remedy: `see "mts admin replicate status"; if it stays, ${fix}` };
}

class SiteComparison {
  /**
   * True unless the sites are known not to replicate with each other. If they do replicate, an item that only the new
   * site has may have been deleted on the old site, and the new site missed that deletion.
   */
  #isJoined = true;
  /**
   * True once the sites are known to replicate with each other. Only then may a repair overwrite a null version on the
   * new site.
   */
  #isKnownJoined = false;
  /** The sites replicate with each other, but not their lifecycle expiration rules. */
  #isExpiryLocal = false;

  constructor(
    private readonly old: S3,
    private readonly next: S3,
    private readonly options: Options,
  ) {}

  async *lines(): Lines {
    yield* this.#guarded({ kind: 'servers', name: '' }, this.#servers());
    yield* this.#guarded({ kind: 'identities', name: '' }, this.#identities(identitiesOf));
    yield* this.#guarded({ kind: 'tiers', name: '' }, this.#identities(tiersOf));
    yield* this.#guarded({ kind: 'buckets', name: '' }, this.#buckets());
  }

  /** Reports a failure to read as a difference, because what cannot be read may be lost. */
  async *#guarded(subject: Subject, lines: Lines): Lines {
    try {
      yield* lines;
    } catch (error) {
      if (this.options.signal.aborted || error instanceof SameDeployment) throw error;
      yield { ...subject, difference: 'unreadable', reason: errorMessage(error), isLoss: true };
    }
  }

  /** Calls `read` for the old and the new site. An error is prefixed with the alias of the site that failed. */
  async #both<T>(read: (s3: S3) => Promise<T>): Promise<[T, T]> {
    const named = (s3: S3): Promise<T> =>
      read(s3).catch((cause: unknown) => {
        throw new Error(`${s3.alias.name}: ${errorMessage(cause)}`, { cause });
      });
    return Promise.all([named(this.old), named(this.next)]);
  }

  async *#servers(): Lines {
    const [here, there] = await this.#both((s3) => new Admin(s3).info(this.options.signal));
    // A server that runs with --isolated on a copy of the drives has the deployment ID and the peer sites of its
    // original, but is another deployment and does not replicate.
    const isCopy = here.mts?.isolated !== there.mts?.isolated;
    if (!isCopy && here.deploymentID !== undefined && here.deploymentID === there.deploymentID)
      throw new SameDeployment(
        `${this.old.alias.name} and ${this.next.alias.name} have the same deployment ID.`,
        'Name two different deployments, at addresses that no load balancer shares between them.',
      );
    if (isDegraded(here)) {
      const reason = 'nodes or drives are offline, so listings may omit objects';
      yield { kind: 'server', name: this.old.alias.name, difference: 'unreadable', reason, isLoss: true };
    }
    const { sites = [] } = await new ReplicationAdmin(this.next).sites();
    this.#isJoined = !isCopy && sites?.some(({ deploymentID }) => deploymentID === here.deploymentID) === true;
    this.#isKnownJoined = this.#isJoined;
    this.#isExpiryLocal = this.#isJoined && sites?.some((site) => site['replicate-ilm-expiry']) !== true;
  }

  async *#identities(read: (s3: S3) => Promise<Identity[]>): Lines {
    const idOf = ({ kind, name }: Identity): string => `${kind}\n${name}`;
    const [here, there] = await this.#both(read);
    const copies = new Map(there.map((copy) => [idOf(copy), copy]));
    for (const identity of here) {
      const { kind, name, isLocal = false } = identity;
      const copy = copies.get(idOf(identity));
      copies.delete(idOf(identity));
      const fields = Object.keys(identity.fields).filter((field) => identity.fields[field] !== copy?.fields[field]);
      const subject = { kind, name, isLoss: true, ...(isLocal && { isNotReplicated: true }) };
      if (copy !== undefined && fields.length === 0) continue;
      const difference =
        copy === undefined ? ({ difference: 'missing' } as const) : ({ difference: 'different', fields } as const);
      const remedy =
        isLocal && kind === 'access key'
          ? rootKeyRemedy(identity, this.old.alias.name, this.next.alias.name, copy !== undefined)
          : this.#isKnownJoined &&
            shell`run "mts admin replicate status ${this.next.alias.name}" to see why it is not copied`;
      yield { ...subject, ...difference, ...(remedy && { remedy }) };
    }
    for (const { kind, name, isLocal } of copies.values())
      if (isLocal !== true) yield { kind, name, difference: 'extra', isLoss: this.#isJoined };
  }

  async *#buckets(): Lines {
    const [here, there] = await this.#both(async (s3) =>
      (await s3.listBuckets(this.options.signal)).map(({ name }) => name),
    );
    yield* this.#guarded({ kind: 'buckets', name: '' }, this.#deniedBuckets(here));
    for (const bucket of here)
      if (there.includes(bucket)) {
        for (const setting of BUCKET_SETTINGS)
          yield* this.#guarded({ kind: 'setting', name: setting.name, bucket }, this.#setting(bucket, setting));
        yield* this.#guarded({ kind: 'objects', name: '', bucket }, this.#versions(bucket));
      } else yield { kind: 'bucket', name: bucket, difference: 'missing', isLoss: true };
    for (const name of there)
      if (!here.includes(name)) yield { kind: 'bucket', name, difference: 'extra', isLoss: this.#isJoined };
  }

  /**
   * Reports the buckets that ListBuckets omits because the credentials lack permission for them. The admin API's export
   * of bucket metadata still names them.
   */
  async *#deniedBuckets(listed: readonly string[]): Lines {
    const files = await readZip(await new Admin(this.old).exportBuckets(''));
    const reason = `the credentials of ${this.old.alias.name} may not list it`;
    for (const name of new Set(files.map((file) => file.name.replace(/\/.*/s, ''))))
      if (!listed.includes(name)) yield { kind: 'bucket', name, difference: 'unreadable', reason, isLoss: true };
  }

  async *#setting(bucket: string, { name, isLocal = false, isExact = false, read }: BucketSetting): Lines {
    const [here, there] = await this.#both((s3) => read({ s3, bucket, signal: this.options.signal }));
    const subject = { kind: 'setting', name, bucket };
    const [missing, extra] = [without(here, there), without(there, here)];
    if (missing !== undefined)
      yield {
        ...subject,
        difference: 'missing',
        reason: missing,
        isLoss: true,
        ...((isLocal || (this.#isExpiryLocal && name === 'lifecycle expiration')) && { isNotReplicated: true }),
      };
    if (extra !== undefined && !isLocal)
      yield { ...subject, difference: 'extra', reason: extra, isLoss: isExact || this.#isJoined };
  }

  async *#versions(bucket: string): Lines {
    const options = { ...this.options, prefix: '' };
    const sides = { source: s3Side(this.old, bucket, options), target: s3Side(this.next, bucket, options) };
    const isJoined = this.#isKnownJoined;
    const planRepair = s3Repairs({
      from: { s3: this.old, bucket },
      to: { s3: this.next, bucket },
      isJoined,
      signal: options.signal,
    });
    const rules = { isMirrored: () => this.#isJoined, matchesMarkersByPosition: true, isJoined, planRepair };
    for await (const line of compareBuckets({ ...sides, ...options, ...rules })) {
      if (!('totals' in line)) {
        yield { ...line, bucket };
        continue;
      }
      const { unsearched: reason } = line.totals;
      if (reason !== undefined)
        yield { kind: 'unlisted keys', name: '', bucket, difference: 'unreadable', reason, isLoss: true };
      yield { ...line, bucket };
    }
  }
}

class SameDeployment extends UsageError {}

/** Names the entries that `others` lacks; undefined if there are none. */
function without(entries: readonly string[], others: readonly string[]): string | undefined {
  const known = new Set(others);
  const rest = entries.filter((entry) => !known.has(entry));
  const more = rest.length > ENTRIES_SHOWN_MAX ? [`${rest.length - ENTRIES_SHOWN_MAX} more`] : [];
  return rest.length === 0 ? undefined : [...rest.slice(0, ENTRIES_SHOWN_MAX), ...more].join('; ');
}

function isDegraded({ backend, servers = [] }: ServerInfo): boolean {
  return (backend?.offlineDisks ?? 0) > 0 || servers.some(({ state }) => state === 'offline');
}

/**
 * Lists the remote tiers by name only. Their settings differ on purpose, because each site needs its own remote bucket
 * or prefix.
 */
async function tiersOf(s3: S3): Promise<Identity[]> {
  const tiers = await new TierCalls(s3).list().catch((error: unknown) => {
    // A release that lacks the call has no tiers.
    if (isUnknownAdminCall(error)) return [];
    throw error;
  });
  return tiers.map(({ Name: name }) => ({ kind: 'tier', name, isLocal: true, fields: {} }));
}
