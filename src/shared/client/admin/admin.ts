/**
 * The admin calls of one server. Failures are S3Errors (with MinIO's admin codes) and ConnectionErrors, as for S3.
 *
 * Only mts lists losses and has a quarantine. A loss is a version that too few drives hold for healing to repair it.
 * A quarantined version is removed from its bucket, but kept on the drives so that an administrator can restore it.
 */
import { addAbortSignal } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { groupBy, monotonicMs, type Confirmed } from '../../base/index.js';
import { signJwt } from '../../encoding/index.js';
import { isS3Error } from '../errors.js';
import type { S3 } from '../s3.js';
import { metricsPath, type MetricsEndpoint } from '../metrics-path.js';
import type { S3ClientResponse } from '../s3-request.js';
import { encodeStrict } from '../sign.js';
import { LOSS_PAGE_SIZE, type LossPage, type LostVersion } from './data-types.js';
import { rejectWebPage, responseBytes } from './response.js';
import { jsonObjects } from './json-stream.js';
import type {
  BackgroundHeal,
  BucketImport,
  BucketQuota,
  DataUsageInfo,
  HealSettings,
  HealStart,
  HealStatus,
  InspectedFile,
  DeadLetterPage,
  DeadLetterResult,
  KmsKeyStatus,
  LogLine,
  QuarantinedItem,
  ServerInfo,
  ServiceResult,
  StorageInfo,
  TraceLine,
  WireScannerMetrics,
} from './types.js';
import type { HistoryQuery, HistoryResponse } from '../../history/index.js';
import type { ReclaimResult, SpaceReport } from '../../space/index.js';

export type TraceType =
  | 's3'
  | 'internal'
  | 'storage'
  | 'os'
  | 'scanner'
  | 'decommission'
  | 'healing'
  | 'batch-replication'
  | 'batch-keyrotation'
  | 'batch-expire'
  | 'rebalance'
  | 'replication-resync'
  | 'bootstrap'
  | 'ftp'
  | 'ilm'
  | 'kms'
  | 'formatting';

export const TRACE_TYPES: readonly TraceType[] = [
  's3',
  'internal',
  'storage',
  'os',
  'scanner',
  'decommission',
  'healing',
  'batch-replication',
  'batch-keyrotation',
  'batch-expire',
  'rebalance',
  'replication-resync',
  'bootstrap',
  'ftp',
  'ilm',
  'kms',
  'formatting',
];

export interface TraceOptions {
  readonly types: readonly TraceType[];
  readonly onlyErrors?: boolean;
  /** Selects only the requests that took at least this long. */
  readonly thresholdMs?: number;
  /** Ends the stream this long after the server has accepted it. It is then an error if the server ends it earlier. */
  readonly durationMs?: number;
  readonly signal?: AbortSignal | undefined;
}

type Method = 'GET' | 'POST' | 'PUT';

interface CallOptions {
  readonly query?: Readonly<Record<string, string | undefined>>;
  /** A Buffer is sent as is, anything else as JSON. */
  readonly body?: unknown;
  readonly signal?: AbortSignal | undefined;
  readonly attempts?: number;
  /** The server may work for minutes before it responds. */
  readonly isSlow?: boolean;
}

/** Bit in the admin API's metrics `types` that selects the scanner. */
const SCANNER_METRICS = 1;
const OS_METRICS = 4;
/** Disables retries, for a poll that is repeated anyway and for a call that must not run twice. */
const ONE_ATTEMPT = 1;
/** This many IDs of quarantined versions fit into the body of one request. */
const QUARANTINE_IDS_MAX = 2000;

/** The dry run of `reclaimSpace`, which removes unused files of a minimum age from the drives. */
interface ReclaimPreview {
  readonly result: ReclaimResult;
  /**
   * The preview's minimum age plus the time since the preview. The real run uses it, so that it does not remove files
   * that were too young for the preview and have aged while the user was deciding.
   */
  readonly olderThanMs: () => number;
}

export class Admin {
  /** @param onInfo is called with each result of `info` */
  constructor(
    readonly s3: S3,
    private readonly onInfo?: (info: ServerInfo) => void,
  ) {}

  async info(signal?: AbortSignal): Promise<ServerInfo> {
    const info: ServerInfo = await this.#json('GET', 'info', { signal, query: { metrics: 'false' } });
    this.onInfo?.(info);
    return info;
  }

  storageInfo(signal?: AbortSignal): Promise<StorageInfo> {
    return this.#json('GET', 'storageinfo', { signal });
  }

  dataUsage(signal?: AbortSignal): Promise<DataUsageInfo> {
    return this.#json('GET', 'datausageinfo', { signal });
  }

  /** The buckets that the user may use. Unlike ListBuckets, this does not count as S3 traffic. */
  async bucketNames(signal?: AbortSignal): Promise<string[]> {
    const account: { readonly Buckets?: readonly { readonly name: string }[] | null } = await this.#json(
      'GET',
      'accountinfo',
      { signal },
    );
    return (account.Buckets ?? []).map(({ name }) => name);
  }

  /**
   * `Policy` combines all policies of the caller's user. It leaves out the inline policy of the caller's access key or
   * STS session. `mts.isOwner`, which only mts sends, is true for the root user's unrestricted credentials.
   */
  ownAccount(): Promise<{ readonly Policy?: object | null; readonly mts?: { readonly isOwner: boolean } }> {
    return this.#json('GET', 'accountinfo', { query: { 'mts-owner': 'true' } });
  }

  /**
   * Whether the caller may make each request. Only mts has this call.
   * @param bucketPolicy a policy that is not stored yet; `denied` then says which requests it would deny the caller
   */
  ownPermissions(
    requests: readonly { readonly action: string; readonly bucket?: string }[],
    bucketPolicy?: object,
  ): Promise<{ readonly allowed: readonly boolean[]; readonly denied?: readonly boolean[] }> {
    const questions = requests.map(({ action, bucket }) => ({ request: { action, bucket } }));
    return this.#json('POST', 'mts/permissions', { body: { questions, bucketPolicy } });
  }

  /** Detects LDAP by listing the LDAP users of a policy, a call that MinIO refuses unless LDAP is enabled. */
  usesLdap(): Promise<boolean> {
    return this.#call('GET', 'idp/ldap/policy-entities', { query: { policy: 'consoleAdmin' } }).then(
      ({ body }) => buffer(body).then(() => true),
      (error: unknown) => {
        if (isS3Error(error, 'XMinioIAMActionNotAllowed')) return false;
        throw error;
      },
    );
  }

  backgroundHeal(signal?: AbortSignal): Promise<BackgroundHeal> {
    return this.#json('POST', 'background-heal/status', { signal });
  }

  /** @param path `bucket/prefix`, empty for everything */
  startHeal(
    path: string,
    settings: HealSettings,
    options: { readonly force: boolean; readonly signal?: AbortSignal },
  ): Promise<HealStart> {
    const body = { recreate: false, updateParity: false, nolock: false, ...settings };
    return this.#json('POST', healPath(path), {
      body,
      signal: options.signal,
      query: options.force ? { forceStart: 'true' } : {},
    });
  }

  pollHeal(path: string, clientToken: string, signal?: AbortSignal): Promise<HealStatus> {
    return this.#json('POST', healPath(path), { signal, query: { clientToken } });
  }

  /** Throws if the server knows no heal of this path. */
  async stopHeal(path: string): Promise<void> {
    // MinIO refuses the request without a JSON body.
    const stopped: HealStart = await this.#json('POST', healPath(path), { body: {}, query: { forceStop: 'true' } });
    if (stopped.clientToken === 'unknown')
      throw new Error('This node runs no heal of that path. MinIO stops a heal only on the node that started it');
  }

  service(action: 'restart' | 'stop' | 'freeze' | 'unfreeze', isDryRun: boolean): Promise<ServiceResult> {
    return this.#json('POST', 'service', { query: { action, 'dry-run': String(isDryRun), type: '2' } });
  }

  /** Only mts has this call. Fails with XMinioAdminNodeNotStoppable unless the cluster can serve without the node. */
  async restartNode(node: string, signal?: AbortSignal): Promise<void> {
    await this.#json('POST', 'mts/restart-node', { query: { node }, signal, attempts: ONE_ATTEMPT });
  }

  /** Yields trace events until the signal aborts or the server ends the stream. */
  async *trace({
    types,
    onlyErrors = false,
    thresholdMs = 0,
    durationMs,
    signal,
  }: TraceOptions): AsyncGenerator<TraceLine, void> {
    const flags = Object.fromEntries(TRACE_TYPES.map((type) => [type, String(types.includes(type))]));
    yield* this.#stream(
      'trace',
      { ...flags, err: String(onlyErrors), threshold: `${Math.round(thresholdMs * 1e6)}ns` },
      signal,
      durationMs,
    ) as AsyncGenerator<TraceLine, void>;
  }

  /** The last `limit` lines of the server's log, then new ones. */
  async *logs({
    node,
    limit,
    kind,
    durationMs,
    signal,
  }: {
    readonly node?: string | undefined;
    readonly limit: number;
    readonly kind: string;
    /** See `TraceOptions.durationMs`. */
    readonly durationMs?: number;
    readonly signal?: AbortSignal;
  }): AsyncGenerator<LogLine, void> {
    yield* this.#stream(
      'log',
      { node: node ?? '', limit: String(limit), logType: kind },
      signal,
      durationMs,
    ) as AsyncGenerator<LogLine, void>;
  }

  /** The scanner status of a MinIO server, or undefined if it reports none. mts includes it in `info`. */
  async scanner(signal?: AbortSignal): Promise<WireScannerMetrics | undefined> {
    const once = { types: String(SCANNER_METRICS), n: '1', interval: '1s' };
    for await (const answer of this.#stream('metrics', once, signal) as AsyncGenerator<
      { readonly aggregated?: { readonly scanner?: WireScannerMetrics } },
      void
    >)
      return answer.aggregated?.scanner;
    return undefined;
  }

  /** The time on each node of a MinIO cluster, in milliseconds. mts reports clock offsets with its info instead. */
  async nodeTimes(signal?: AbortSignal): Promise<Map<string, number>> {
    const query = { types: String(OS_METRICS), n: '1', interval: '1s', 'by-host': 'true' };
    for await (const metrics of this.#stream('metrics', query, signal)) {
      const { by_host: hosts = {} } = metrics as { by_host?: Record<string, { os?: { collected: string } }> };
      return new Map(Object.entries(hosts).flatMap(([host, { os }]) => (os ? [[host, Date.parse(os.collected)]] : [])));
    }
    return new Map();
  }

  /** The command lines of a MinIO cluster's processes. Throws if it reports none. */
  async commandLines(signal?: AbortSignal): Promise<string[]> {
    for await (const health of this.#stream('healthinfo', { sysprocess: 'true', deadline: '10s' }, signal)) {
      const processes = (health as { sys?: { procinfo?: { cmd_line?: string }[] } }).sys?.procinfo ?? [];
      // Use the first report that has processes, although it covers only the node that was asked.
      if (processes.length > 0) return processes.map((one) => one.cmd_line ?? '');
    }
    throw new Error('the server does not report its command line');
  }

  /** Metrics in Prometheus' text format. */
  async metrics(endpoint: MetricsEndpoint, signal?: AbortSignal): Promise<string> {
    await this.s3.refreshCredentials();
    return this.#text(
      await this.#send(
        'GET',
        metricsPath(endpoint),
        { signal, attempts: ONE_ATTEMPT },
        { authorization: `Bearer ${this.metricsToken()}` },
      ),
    );
  }

  /** The bearer token for scrapers. It lasts a hundred years, as in mc, or until the secret key changes. */
  metricsToken(nowMs = Date.now()): string {
    const { accessKey, secretKey } = this.s3.credentials;
    const exp = Math.floor(nowMs / 1000) + 100 * 365 * 24 * 3600;
    return signJwt({ exp, sub: accessKey, iss: 'prometheus' }, secretKey);
  }

  /** Returns each drive's copy of a file, for example of the file `format.json` in the volume `.minio.sys`. */
  async inspect(volume: string, file: string, signal?: AbortSignal): Promise<readonly InspectedFile[]> {
    const answer = await this.#call('GET', 'inspect-data', { query: { volume, file }, signal });
    const { readInspectResponse } = await import('./inspect.js');
    return readInspectResponse(await buffer(answer.body));
  }

  quota(bucket: string): Promise<BucketQuota> {
    return this.#json('GET', 'get-bucket-quota', { query: { bucket } });
  }

  /** 0 if the bucket has no quota. */
  async quotaBytes(bucket: string): Promise<number> {
    const { quota, size } = await this.quota(bucket).catch((error: unknown) => {
      if (isS3Error(error, 'XMinioAdminNoSuchQuotaConfiguration')) return { quota: 0, size: 0 };
      throw error;
    });
    return size || quota || 0;
  }

  /** 0 removes the quota. */
  async setQuota(bucket: string, sizeBytes: number): Promise<void> {
    const body = { quota: sizeBytes, size: 0, rate: 0, requests: 0, ...(sizeBytes > 0 && { quotatype: 'hard' }) };
    await this.#text(await this.#call('PUT', 'set-bucket-quota', { query: { bucket }, body }));
  }

  /** Exports the metadata of a bucket, or of all buckets if `bucket` is empty, as a zip archive. */
  async exportBuckets(bucket: string): Promise<Buffer> {
    const archive = await responseBytes(await this.#call('GET', 'export-bucket-metadata', { query: { bucket } }));
    if (this.s3.product === 'mts') return archive;
    return (await import('./bucket-archive.js')).withPolicies(this.s3, archive);
  }

  /**
   * Imports the metadata of a bucket, or of all buckets if `bucket` is empty. Throws before sending an invalid archive.
   */
  async importBuckets(archive: Buffer, bucket: string): Promise<Readonly<Record<string, BucketImport>>> {
    const { requireKnownRules, settingsOfBucket } = await import('./bucket-archive.js');
    const { withStorablePolicies } = await import('../policy-writes.js');
    const body = await withStorablePolicies(this.s3, await settingsOfBucket(archive, bucket));
    await requireKnownRules(this.s3, body);
    const answer = await this.#text(await this.#call('PUT', 'import-bucket-metadata', { query: { bucket }, body }));
    return (JSON.parse(answer) as { readonly buckets?: Readonly<Record<string, BucketImport>> }).buckets ?? {};
  }

  async kmsKeys(): Promise<readonly string[]> {
    const keys = await this.#kms('GET', 'list', { pattern: '*' });
    return ((JSON.parse(keys) as readonly { readonly name: string }[] | null) ?? []).map(({ name }) => name);
  }

  async createKmsKey(keyName: string): Promise<void> {
    await this.#kms('POST', 'create', { 'key-id': keyName });
  }

  /** @param keyName undefined for the server's default key */
  async kmsKeyStatus(keyName: string | undefined): Promise<KmsKeyStatus> {
    return JSON.parse(await this.#kms('GET', 'status', { 'key-id': keyName ?? '' })) as KmsKeyStatus;
  }

  listLosses(after: string, kind: 'lost' | 'deleted' = 'lost'): Promise<LossPage> {
    return this.#json('GET', 'mts/losses', {
      query: { after, ...(kind === 'deleted' && { kind }) },
      isSlow: after !== '',
    });
  }

  /**
   * Acknowledges lost versions, which removes them from the server's list of losses. The request names each version,
   * so a loss that was found after the user confirmed stays listed. Returns how many of the versions were on the list.
   */
  async acknowledgeLosses(lost: Confirmed<readonly LostVersion[]>): Promise<number> {
    let count = 0;
    // The server heals a key after its last versions, so they must be sent one after the other.
    const nameOf = (version: LostVersion | undefined): string => `${version?.bucket}/${version?.key}`;
    const sorted = [...groupBy(lost, nameOf).values()].flat();
    for (let start = 0; start < sorted.length; start += LOSS_PAGE_SIZE) {
      const page = sorted.slice(start, start + LOSS_PAGE_SIZE);
      const continues = nameOf(page.at(-1)) === nameOf(sorted[start + LOSS_PAGE_SIZE]);
      const query = { ids: page.map(({ id }) => id).join(), continues: String(continues) };
      count += (await this.#json<{ acknowledged: number }>('POST', 'mts/losses/acknowledge', { query, isSlow: true }))
        .acknowledged;
    }
    return count;
  }

  /** Only mts has this call. */
  space(signal?: AbortSignal): Promise<SpaceReport> {
    return this.#json('GET', 'mts/space', { signal });
  }

  /**
   * Queries the server's history of events. MinIO and mts 0.6 lack this call: `isUnknownAdminCall` is true for their
   * error.
   */
  history({ sinceMs, untilMs, kinds, ...subjects }: HistoryQuery, signal?: AbortSignal): Promise<HistoryResponse> {
    const query = { ...subjects, since: sinceMs?.toFixed(0), until: untilMs?.toFixed(0), kinds: kinds?.join(',') };
    return this.#json('GET', 'mts/history', { query, signal });
  }

  async previewReclaim(olderThanMs: number, signal: AbortSignal): Promise<ReclaimPreview> {
    const beganMs = monotonicMs();
    const result = await this.#reclaim('reclaim', { 'dry-run': true, orphans: true }, olderThanMs, signal);
    return { result, olderThanMs: () => olderThanMs + monotonicMs() - beganMs };
  }

  /** Frees the space of unused files on the drives, but only of those that the preview has found. */
  reclaimSpace({ result, olderThanMs }: Confirmed<ReclaimPreview>, signal: AbortSignal): Promise<ReclaimResult> {
    const flags = { 'dry-run': false, orphans: result.orphans.count > 0 };
    return this.#reclaim('reclaim-shown', flags, olderThanMs(), signal, result.shown);
  }

  /** The server keeps the connection alive while it works, and stops working if the client closes the connection. */
  async #reclaim(
    call: string,
    flags: Readonly<Record<'dry-run' | 'orphans', boolean>>,
    olderThanMs: number,
    signal: AbortSignal,
    body = '',
  ): Promise<ReclaimResult> {
    const query = {
      'dry-run': String(flags['dry-run']),
      orphans: String(flags.orphans),
      olderThanMs: olderThanMs.toFixed(0),
    };
    const request = { plainPath: `/minio/admin/v3/mts/space/${call}`, query, body: Buffer.from(body), signal };
    const response = await this.s3.stream({ method: 'POST', ...request, attempts: ONE_ATTEMPT });
    for await (const result of jsonObjects(rejectWebPage(response, this.s3.alias.url).body))
      return result as ReclaimResult;
    throw new Error('the server closed the connection before it had finished; run the command again');
  }

  /** Only mts has a quarantine. */
  async listQuarantine(olderThanMs = 0): Promise<QuarantinedItem[]> {
    const response = await this.#call('GET', 'mts/quarantine', {});
    const items = JSON.parse(await this.#text(response)) as QuarantinedItem[];
    // Ages are measured by the server's clock, which also dated the entries.
    const nowMs = Date.parse(response.headers.date ?? '');
    return items.filter(({ quarantined }) => olderThanMs === 0 || nowMs - Date.parse(quarantined) >= olderThanMs);
  }

  restoreQuarantined(id: string): Promise<{ readonly id: string }> {
    return this.#json('POST', 'mts/quarantine/restore', { query: { id } });
  }

  /** Permanently deletes these entries and no others. Returns how many were deleted. */
  async deleteQuarantined(items: Confirmed<readonly QuarantinedItem[]>): Promise<number> {
    let count = 0;
    for (let start = 0; start < items.length; start += QUARANTINE_IDS_MAX) {
      const body = { ids: items.slice(start, start + QUARANTINE_IDS_MAX).map(({ id }) => id) };
      count += (await this.#json<{ removed: number }>('POST', 'mts/quarantine/delete', { body })).removed;
    }
    return count;
  }

  /** @param target an ARN or `NAME:TYPE`; empty for all targets */
  listDeadLetters(target: string, after: string): Promise<DeadLetterPage> {
    return this.#json('GET', 'mts/dead-letters', { query: { target, after } });
  }

  changeDeadLetters(
    action: 'replay' | 'remove',
    target: string,
    ids: readonly string[] | 'all',
  ): Promise<DeadLetterResult> {
    const selection = ids === 'all' ? { all: 'true' } : { ids: ids.join(',') };
    return this.#json('POST', `mts/dead-letters/${action}`, { query: { target, ...selection }, attempts: 1 });
  }

  async #json<T>(method: 'GET' | 'POST', path: string, options: CallOptions = {}): Promise<T> {
    return JSON.parse(await this.#text(await this.#call(method, path, options))) as T;
  }

  async *#stream(
    path: string,
    query: Readonly<Record<string, string>>,
    signal: AbortSignal | undefined,
    durationMs?: number,
  ): AsyncGenerator<unknown, void> {
    const response = await this.s3.stream({ method: 'GET', plainPath: `/minio/admin/v3/${path}`, query, signal });
    const { body } = rejectWebPage(response, this.s3.alias.url);
    const end = durationMs === undefined ? undefined : AbortSignal.timeout(durationMs);
    try {
      yield* jsonObjects(end === undefined ? body : addAbortSignal(end, body));
      if (end !== undefined) throw new Error(`the server closed the ${path} stream`);
    } catch (error) {
      if (end?.aborted !== true) throw error;
    } finally {
      body.destroy();
    }
  }

  #call(method: Method, path: string, options: CallOptions) {
    return this.#send(method, `/minio/admin/v3/${path}`, options, {});
  }

  async #kms(method: 'GET' | 'POST', call: string, query: Readonly<Record<string, string>>): Promise<string> {
    return this.#text(await this.#send(method, `/minio/kms/v1/key/${call}`, { query }, {}));
  }

  async #send(method: Method, plainPath: string, options: CallOptions, headers: Readonly<Record<string, string>>) {
    const { query, body, signal, attempts, isSlow = false } = options;
    const response = await this.s3.request({
      isSlow,
      method,
      plainPath,
      query,
      signal,
      headers: { ...headers },
      ...(body !== undefined && { body: Buffer.isBuffer(body) ? body : Buffer.from(JSON.stringify(body)) }),
      ...(attempts !== undefined && { attempts }),
    });
    return rejectWebPage(response, this.s3.alias.url);
  }

  async #text(answer: S3ClientResponse): Promise<string> {
    return (await responseBytes(answer)).toString('utf8');
  }
}

function healPath(path: string): string {
  return `heal/${encodeStrict(path, true)}`;
}
