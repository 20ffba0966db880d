/** Passes a read of something that this server lacks to the bucket's targets, which may have it already. */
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

export interface ProxiedRead {
  readonly operation: 'get' | 'head' | 'get_tagging';
  readonly bucket: string;
  readonly key: string;
  readonly query: Readonly<Record<string, string | undefined>>;
  readonly headers: Readonly<Record<string, string | undefined>>;
}

export interface ProxyOptions {
  readonly clients: TargetClients;
  readonly kms: Kms | undefined;
  readonly clock: Clock;
  readonly onProxied: (bucket: string, operation: string, isFailed: boolean) => void;
}

export class ReadProxy {
  readonly #skipUntilMs = new Map<string, number>();

  constructor(private readonly options: ProxyOptions) {}

  /** The response of the first target that has the object, or the status of a failed condition. Never rejects. */
  async read(settings: BucketSettings, read: ProxiedRead): Promise<S3ClientResponse | number | undefined> {
    const { kms, clock, onProxied } = this.options;
    const rules = decidingRules(settings, read.key, undefined);
    if (rules.length === 0) return undefined;
    const targets = (await readTargets(read.bucket, settings, kms).catch(() => [])).filter(
      ({ arn, disableProxy, plainS3, endpoint }) =>
        rules.some((rule) => rule.arn === arn) &&
        disableProxy !== true &&
        plainS3 !== true &&
        clock.monotonicMs() >= (this.#skipUntilMs.get(endpoint) ?? 0),
    );
    let response: S3ClientResponse | number | undefined;
    for (const target of targets) response ??= await this.#ask(target, read);
    if (targets.length > 0) onProxied(read.bucket, read.operation, response === undefined);
    return response;
  }

  async #ask(target: RemoteTarget, read: ProxiedRead): Promise<S3ClientResponse | number | undefined> {
    const { clients, clock } = this.options;
    const { isS3Error } = await import('../client/index.js');
    const deadline = new AbortController();
    const timer = setTimeout(() => deadline.abort(), RESPONSE_MS);
    try {
      const s3 = await clients.of(target);
      return await s3.request({
        method: read.operation === 'head' ? 'HEAD' : 'GET',
        bucket: target.targetbucket,
        key: read.key,
        query: read.query,
        headers: { ...read.headers, 'x-minio-source-proxy-request': 'true' },
        attempts: 2,
        signal: deadline.signal,
      });
    } catch (error) {
      if (isS3Error(error) && error.status < 500) return CONDITION_STATUSES.find((status) => status === error.status);
      this.#skipUntilMs.set(target.endpoint, clock.monotonicMs() + SKIP_MS);
      return undefined;
    } finally {
      clearTimeout(timer);
    }
  }
}
