/** Handler input and output types. Handlers get no headers or query: `parameters/` has parsed them. */
import type { Clock } from '../../shared/base/index.js';
import type { EventName } from '../../shared/bucket/index.js';
import type { CompressionRules, Kms } from '../../engine/content/index.js';
import type { PolicyListener } from '../../shared/policy/index.js';
import type { EventDispatcher } from '../events/index.js';
import type { TargetProxy, Replication } from '../replication/index.js';
import type { ObjectInfo, ObjectStore } from '../../engine/store/index.js';
import type { Permission } from './access/permission.js';
import type { SiteChecks } from './access/site-sender.js';
import type { RequestBody, UploadBody } from './request/body.js';

/** The services and settings that all requests share. */
export interface S3Context {
  readonly store: ObjectStore;
  /** Seals and unseals the keys of encrypted objects. */
  readonly kms?: Kms | undefined;
  /** True if new objects are encrypted regardless of request headers and bucket settings. */
  readonly encryptsAll: boolean;
  /** Which new objects are compressed; undefined: none. */
  readonly compression: () => CompressionRules | undefined;
  /** undefined: events are not published. */
  readonly events: EventDispatcher | undefined;
  /** Called for each bucket policy that is stored. */
  readonly onPolicy?: PolicyListener | undefined;
  /** Undefined in a worker process, which passes requests about replication to its node's main process. */
  readonly replication?: Replication | undefined;
  /** The checks that site replication adds, for example on a bucket's new replication rules or policy. */
  readonly sites?: SiteChecks | undefined;
  readonly proxy?: TargetProxy | undefined;
  readonly deploymentId?: string | undefined;
  readonly clock: Clock;
  /** Returned by GetBucketLocation and required in signatures; empty accepts any. */
  readonly region: string;
}

export interface S3Request<B extends UploadBody = RequestBody> {
  readonly bucket: string;
  readonly key: string;
  readonly body: B;
  /** For permission checks beyond those of the operation itself. */
  readonly permission: Permission;
  /** Publishes an event to its subscribers. Call it after the action and before the response. */
  publish(name: EventName, about: EventSubject): Promise<void> | undefined;
  /**
   * Adds a deletion to the cluster's history, the log of who changed what. Call it for each version that was removed,
   * and each delete marker that was added.
   */
  readonly noteDeletion?: ((key: string, isNewMarker: boolean) => void) | undefined;
  /** Aborted if the client disconnects before the response is complete. */
  readonly signal: AbortSignal;
}

export interface StreamedBody {
  /** Each buffer is valid until the next one is requested. */
  readonly stream: AsyncIterable<Uint8Array>;
  /** The exact length of the stream; undefined if it is not known in advance. */
  readonly length: number | undefined;
}

/** The result for one object of a multi-object delete. */
export interface Deletion {
  readonly key: string;
  readonly versionId: string | undefined;
  readonly status: number;
  readonly errorCode: string | undefined;
  /** Why access was denied. */
  readonly reason?: string | undefined;
}

export interface S3Response {
  readonly status: number;
  /** In the order and case in which they are sent. Values are latin1 strings, as Node.js expects for headers. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Text is sent as UTF-8. */
  readonly body?: string | Uint8Array | StreamedBody;
  /** For access logs. */
  readonly deletions?: readonly Deletion[];
  /** Details of a bucket change for its entry in the cluster's history, such as `force: 'true'`. Never a secret. */
  readonly details?: Readonly<Record<string, string>> | undefined;
}

/** @param parameters what the operation reads from its request */
export type Handler<P = void> = (
  context: S3Context,
  request: S3Request,
  parameters: P,
) => Promise<S3Response> | S3Response;

/** The subject of an event: an object, the key of a deleted one, or the bucket if the key is empty. */
export type EventSubject = ObjectInfo | { readonly key: string; readonly versionId?: string | undefined };

export function xmlResponse(body: string | Uint8Array, headers?: S3Response['headers']): S3Response {
  return { status: 200, headers: { 'Content-Type': 'application/xml', ...headers }, body };
}
