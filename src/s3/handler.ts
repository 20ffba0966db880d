/** What a handler gets and what it answers. Headers and query are not among it: `parameters/` has read them. */
import type { Clock } from '../base/index.js';
import type { EventName, ReplicationRule } from '../bucket/index.js';
import type { CompressionRules, Kms } from '../content/index.js';
import type { EventDispatcher } from '../events/index.js';
import type { PolicyListener } from '../iam/index.js';
import type { TargetProxy, Replication } from '../replication/index.js';
import type { ObjectInfo, ObjectStore } from '../store/index.js';
import type { Permission } from './access/access.js';
import type { RequestBody, UploadBody } from './request/body.js';

/** The same for all requests. */
export interface S3Context {
  readonly store: ObjectStore;
  /** Seals and opens the keys of encrypted objects. */
  readonly kms?: Kms | undefined;
  /** True where new objects are encrypted whatever their clients and buckets say. */
  readonly encryptsAll: boolean;
  /** Which new objects are compressed; undefined: none. */
  readonly compression: () => CompressionRules | undefined;
  /** undefined: nobody hears of events. */
  readonly events: EventDispatcher | undefined;
  /** Called for each bucket policy that is stored. */
  readonly onPolicy?: PolicyListener | undefined;
  /** Undefined in a request worker, which passes these requests to its node. */
  readonly replication?: Replication | undefined;
  /** Tells whether new rules leave those of site replication as they are. */
  readonly sites?: { keepsSiteRules(bucket: string, rules: readonly ReplicationRule[]): Promise<boolean> } | undefined;
  readonly proxy?: TargetProxy | undefined;
  readonly deploymentId?: string | undefined;
  readonly clock: Clock;
  /** Answered by GetBucketLocation and demanded in signatures; empty accepts any. */
  readonly region: string;
}

export interface S3Request<B extends UploadBody = RequestBody> {
  readonly bucket: string;
  readonly key: string;
  readonly body: B;
  /** What who asks may do beside what the operation as a whole needs. */
  readonly permission: Permission;
  /** Tells of an event who wants to hear it. Comes after what it tells of, and before the answer. */
  tell(name: EventName, about: EventSubject): Promise<void> | undefined;
  /** Aborted when the client hangs up before the answer is complete. */
  readonly signal: AbortSignal;
}

export interface StreamedBody {
  /** Each buffer is valid until the next one is asked for. */
  readonly stream: AsyncIterable<Uint8Array>;
  /** Exactly what the stream gives; undefined where that shows only then. */
  readonly length: number | undefined;
}

/** Of a request that names several objects. */
export interface Deletion {
  readonly key: string;
  readonly versionId: string | undefined;
  readonly status: number;
  readonly errorCode: string | undefined;
}

export interface S3Response {
  readonly status: number;
  /** In the order and case in which they are sent; values in node's latin1. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Text is sent as UTF-8. */
  readonly body?: string | Uint8Array | StreamedBody;
  /** For access logs. */
  readonly deletions?: readonly Deletion[];
}

/** @param parameters what the operation reads from its request */
export type Handler<P = void> = (
  context: S3Context,
  request: S3Request,
  parameters: P,
) => Promise<S3Response> | S3Response;

/** The subject of an event: an object, the key of a deleted one, or the bucket if the key is empty. */
export type EventSubject = ObjectInfo | { readonly key: string; readonly versionId?: string | undefined };
