/** Passes a request for an object that this server lacks to the bucket's targets, which may have it already. */
import { isOverload, rethrowShortage, withLimit, type Clock } from '../../shared/base/index.js';
import {
  bucketIdentityHeaders,
  decidingRules,
  siteArns,
  siteOfArn,
  type BucketSettings,
  type ReplicationRule,
} from '../../shared/bucket/index.js';
import type { S3ClientResponse } from '../../shared/client/index.js';
import { canonicalPolicy } from '../../shared/policy/index.js';
import type { Kms } from '../../engine/content/index.js';
import type { TargetClients } from './target-clients.js';
import { readTargets, type RemoteTarget } from './targets.js';

/** How long to wait for the headers of a target's response. */
const RESPONSE_MS = 3000;
/** A target that did not respond is not asked for this long, so that missing keys stay cheap in an outage. */
const SKIP_MS = 5000;
/** The statuses of a failed condition or range, which show that the target has the object. */
const CONDITION_STATUSES = [304, 412, 416];

/**
 * A successful response, the HTTP status (below 500) of an unsuccessful one, `overloaded` if the request failed because
 * of overload, or undefined if the target is offline, failed or may not be asked.
 */
type TargetResponse = S3ClientResponse | number | 'overloaded' | undefined;

const hasObject = (response: TargetResponse): boolean =>
  typeof response === 'object' || (typeof response === 'number' && CONDITION_STATUSES.includes(response));

const METHODS = { get: 'GET', head: 'HEAD', get_tagging: 'GET', put_tagging: 'PUT', delete_tagging: 'DELETE' } as const;

export type ProxiedOperation = keyof typeof METHODS;

export interface ProxiedRequest {
  readonly operation: ProxiedOperation;
  readonly bucket: string;
  readonly key: string;
  readonly query: Readonly<Record<string, string | undefined>>;
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body?: Uint8Array | undefined;
  /** True if only the bucket policy has authorized the request. */
  readonly isAnonymous?: boolean;
}

export interface ProxyOptions {
  readonly clients: TargetClients;
  readonly kms: Kms | undefined;
  readonly clock: Clock;
  readonly onProxied: (bucket: string, operation: string, isFailed: boolean) => void;
  /**
   * False while this site may not send requests to the given peer site, for example after this site was removed from
   * site replication. Never rejects.
   */
  readonly mayAskSite: (deploymentId: string) => Promise<boolean>;
}

/** A version on a target. Both fields are absent if the target may have the version but could not describe it. */
export interface TargetCopy {
  readonly versionId?: string | undefined;
  readonly modifiedMs?: number;
}

export class TargetProxy {
  readonly #skipUntilMs = new Map<string, number>();

  constructor(private readonly options: ProxyOptions) {}

  /**
   * The response of the first target that has the object, or the status with which it reports a failed condition or
   * range. If no target has the object: `overloaded` if one could not answer because of overload and so may have it,
   * otherwise undefined. Like the other methods, it rejects only if this process lacks file descriptors or memory.
   */
  async read(settings: BucketSettings, request: ProxiedRequest): Promise<TargetResponse> {
    const targets = await this.#targetsFor(settings, request);
    let found: TargetResponse;
    for (const target of targets) {
      const response = await this.#ask(settings, target, request);
      if (hasObject(response) && !(await this.#mayServe(settings, target, request))) {
        if (typeof response === 'object') response.body.destroy();
        continue;
      }
      if (hasObject(response) || response === 'overloaded') found = response;
      if (hasObject(found)) break;
    }
    if (targets.length > 0) this.options.onProxied(request.bucket, request.operation, !hasObject(found));
    return found;
  }

  /** Sends a change of tags to all targets. Returns the response of one that applied it. */
  async change(settings: BucketSettings, request: ProxiedRequest): Promise<Exclude<TargetResponse, number>> {
    const targets = await this.#targetsFor(settings, request);
    const responses = await Promise.all(
      targets.map(async (target) =>
        (await this.#mayServe(settings, target, request)) ? this.#ask(settings, target, request) : undefined,
      ),
    );
    const applied = responses.filter((response) => typeof response === 'object');
    if (targets.length > 0) this.options.onProxied(request.bucket, request.operation, applied.length === 0);
    return applied[0] ?? responses.find((response) => response === 'overloaded');
  }

  /**
   * Looks up the version, or the key's current version if `versionId` is absent, on each target to which a deletion of
   * it would be replicated. Returns one item for each target that has it or may have it.
   */
  async copiesOf(
    settings: BucketSettings,
    { bucket, key, versionId }: Pick<ProxiedRequest, 'bucket' | 'key'> & Pick<TargetCopy, 'versionId'>,
  ): Promise<TargetCopy[]> {
    const request = { operation: 'head', bucket, key, query: { versionId }, headers: {} } as const;
    const deletes = (rule: ReplicationRule): boolean => (versionId === undefined ? rule.deleteMarkers : rule.deletes);
    const copyOn = async (target: RemoteTarget): Promise<TargetCopy[]> => {
      const response = await this.#ask(settings, target, request);
      if (response === 404) return [];
      // A HEAD gets 400 for an SSE-C object and 405 for a delete marker. Both exist, but the target gives no details.
      if (response === 400 || response === 405) return [{}];
      if (typeof response !== 'object') return siteArns(settings).includes(target.arn) ? [{}] : [];
      const { headers } = response;
      const modifiedMs = Date.parse(headers['last-modified'] ?? '') || 0;
      return [{ versionId: headers['x-amz-version-id']?.toString() ?? 'null', modifiedMs }];
    };
    return (await Promise.all((await this.#targetsFor(settings, request, deletes)).map(copyOn))).flat();
  }

  /** True only if every peer site has responded that it lacks the version. */
  async isOnNoSite(settings: BucketSettings, bucket: string, key: string, versionId: string): Promise<boolean> {
    const request = { operation: 'head', bucket, key, query: { versionId }, headers: {} } as const;
    const arns = siteArns(settings);
    const sites = await this.#targetsFor(settings, request, ({ arn }) => arns.includes(arn));
    if (sites.length === 0 || sites.length < arns.length) return false;
    const responses = await Promise.all(sites.map((target) => this.#ask(settings, target, request)));
    return responses.every((response) => response === 404);
  }

  /**
   * An anonymous request is passed to a peer site only if that site has the same bucket policy. Otherwise the peer may
   * have revoked the access, or recreated the bucket, without this site knowing yet.
   */
  async #mayServe(settings: BucketSettings, target: RemoteTarget, request: ProxiedRequest): Promise<boolean> {
    if (request.isAnonymous !== true || !siteArns(settings).includes(target.arn)) return true;
    const policyRead = {
      operation: 'get',
      bucket: request.bucket,
      key: '',
      query: { policy: '' },
      headers: {},
    } as const;
    const response = await this.#ask(settings, target, policyRead);
    const own = settings.documents.get('PolicyConfigJSON');
    if (typeof response !== 'object' || own === undefined) return false;
    const canonical = (text: string): string => canonicalPolicy(JSON.parse(text), true);
    const { readText } = await import('../../shared/client/index.js');
    return readText(response.body)
      .then((text) => canonical(text) === canonical(Buffer.from(own).toString()))
      .catch(() => false);
  }

  async #targetsFor(
    settings: BucketSettings,
    { bucket, key }: ProxiedRequest,
    accepts: (rule: ReplicationRule) => boolean = () => true,
  ): Promise<RemoteTarget[]> {
    const { kms } = this.options;
    const rules = decidingRules(settings, key, undefined).filter(accepts);
    if (rules.length === 0) return [];
    return ((await readTargets(bucket, settings, kms).catch(rethrowShortage)) ?? []).filter(
      ({ arn, disableProxy, plainS3 }) =>
        rules.some((rule) => rule.arn === arn) && disableProxy !== true && plainS3 !== true,
    );
  }

  /**
   * Whether the target may be asked now. This side must check, because a MinIO peer would also answer a site that was
   * removed from the replication, or a second server that was started on a copy of this site's drives.
   */
  async #mayAsk(settings: BucketSettings, { arn, endpoint }: RemoteTarget): Promise<boolean> {
    const { clock, mayAskSite } = this.options;
    if (clock.monotonicMs() < (this.#skipUntilMs.get(endpoint) ?? 0)) return false;
    const site = siteOfArn(settings, arn);
    if (site === undefined) return true;
    let isAllowed: boolean | undefined;
    await withLimit(
      mayAskSite(site).then((result) => (isAllowed = result)),
      RESPONSE_MS,
    );
    if (isAllowed === undefined) this.#skipUntilMs.set(endpoint, clock.monotonicMs() + SKIP_MS);
    return isAllowed === true;
  }

  async #ask(settings: BucketSettings, target: RemoteTarget, request: ProxiedRequest): Promise<TargetResponse> {
    const { operation, bucket, key, query, headers, body } = request;
    const { clients, clock } = this.options;
    if (!(await this.#mayAsk(settings, target))) return undefined;
    const { isS3Error, md5Header } = await import('../../shared/client/index.js');
    const deadline = new AbortController();
    const timer = setTimeout(() => deadline.abort(), RESPONSE_MS);
    try {
      const s3 = await clients.of(target);
      return await s3[operation === 'get' ? 'stream' : 'request']({
        method: METHODS[operation],
        bucket: target.targetbucket,
        key,
        query,
        headers: {
          ...headers,
          ...(body && md5Header(body)),
          ...(siteArns(settings).includes(target.arn) && bucketIdentityHeaders(bucket, settings)),
          'x-minio-source-proxy-request': 'true',
        },
        body,
        attempts: 2,
        signal: deadline.signal,
      });
    } catch (error) {
      if (isOverload(error)) return 'overloaded';
      if (isS3Error(error) && error.status < 500) return error.status;
      // The failure may concern only this object, so the target is skipped for SKIP_MS only if a health check fails
      // too.
      const { checkVersioning } = await import('./target-checks.js');
      await clients
        .of(target)
        .then((s3) => checkVersioning(s3, target, deadline.signal))
        .catch(() => this.#skipUntilMs.set(target.endpoint, clock.monotonicMs() + SKIP_MS));
      return undefined;
    } finally {
      clearTimeout(timer);
    }
  }
}
