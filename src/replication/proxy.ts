/** Passes a request for an object that this server lacks to the bucket's targets, which may have it already. */
import type { Clock } from '../base/index.js';
import { decidingRules, type BucketSettings } from '../bucket/index.js';
import type { S3ClientResponse } from '../client/index.js';
import type { Kms } from '../content/index.js';
import type { TargetClients } from './target-clients.js';
import { readTargets, type RemoteTarget } from './targets.js';

/** For the headers of a response. */
const RESPONSE_MS = 3000;
/** A target that did not respond is not asked for this long, so that missing keys stay cheap in an outage. */
const SKIP_MS = 5000;
/** They show that the target has the object. */
const CONDITION_STATUSES = [304, 412, 416];

const METHODS = { get: 'GET', head: 'HEAD', get_tagging: 'GET', put_tagging: 'PUT', delete_tagging: 'DELETE' } as const;

export type ProxiedOperation = keyof typeof METHODS;

export interface ProxiedRequest {
  readonly operation: ProxiedOperation;
  readonly bucket: string;
  readonly key: string;
  readonly query: Readonly<Record<string, string | undefined>>;
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body?: Uint8Array | undefined;
}

export interface ProxyOptions {
  readonly clients: TargetClients;
  readonly kms: Kms | undefined;
  readonly clock: Clock;
  readonly onProxied: (bucket: string, operation: string, isFailed: boolean) => void;
}

export class TargetProxy {
  readonly #skipUntilMs = new Map<string, number>();

  constructor(private readonly options: ProxyOptions) {}

  /** The response of the first target that has the object, or the status of a failed condition. Never rejects. */
  async read(settings: BucketSettings, request: ProxiedRequest): Promise<S3ClientResponse | number | undefined> {
    const targets = await this.#targetsFor(settings, request);
    let response: S3ClientResponse | number | undefined;
    for (const target of targets) response ??= await this.#ask(target, request);
    if (targets.length > 0) this.options.onProxied(request.bucket, request.operation, response === undefined);
    return response;
  }

  /** Sends a change of tags to all targets. Returns the response of one that applied it. Never rejects. */
  async change(settings: BucketSettings, request: ProxiedRequest): Promise<S3ClientResponse | undefined> {
    const targets = await this.#targetsFor(settings, request);
    const responses = await Promise.all(targets.map((target) => this.#ask(target, request)));
    const applied = responses.filter((response) => typeof response === 'object');
    for (const { body } of applied) body.resume();
    if (targets.length > 0) this.options.onProxied(request.bucket, request.operation, applied.length === 0);
    return applied[0];
  }

  async #targetsFor(settings: BucketSettings, { bucket, key }: ProxiedRequest): Promise<RemoteTarget[]> {
    const { kms, clock } = this.options;
    const rules = decidingRules(settings, key, undefined);
    if (rules.length === 0) return [];
    return (await readTargets(bucket, settings, kms).catch(() => [])).filter(
      ({ arn, disableProxy, plainS3, endpoint }) =>
        rules.some((rule) => rule.arn === arn) &&
        disableProxy !== true &&
        plainS3 !== true &&
        clock.monotonicMs() >= (this.#skipUntilMs.get(endpoint) ?? 0),
    );
  }

  async #ask(target: RemoteTarget, request: ProxiedRequest): Promise<S3ClientResponse | number | undefined> {
    const { operation, key, query, headers, body } = request;
    const { clients, clock } = this.options;
    const { isS3Error, md5Header } = await import('../client/index.js');
    const deadline = new AbortController();
    const timer = setTimeout(() => deadline.abort(), RESPONSE_MS);
    try {
      const s3 = await clients.of(target);
      return await s3.request({
        method: METHODS[operation],
        bucket: target.targetbucket,
        key,
        query,
        headers: { ...headers, ...(body && md5Header(body)), 'x-minio-source-proxy-request': 'true' },
        body,
        attempts: 2,
        signal: deadline.signal,
      });
    } catch (error) {
      if (isS3Error(error) && error.status < 500) return CONDITION_STATUSES.find((status) => status === error.status);
      // The target may be unable to serve only this object.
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
