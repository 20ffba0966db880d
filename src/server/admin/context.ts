/** The dependencies of admin calls, and their request and response types. */
import type { IncomingMessage } from 'node:http';
import type { Recorder } from '../../shared/history/index.js';
import type { Clock, Random, Tracer } from '../../shared/base/index.js';
import type { AccessResult } from '../../shared/policy/index.js';
import type { BatchTools } from '../batch/index.js';
import type { Deployment, DriveStatus, Locker } from '../../engine/cluster/index.js';
import type { StoredSettings } from '../../shared/config/index.js';
import type { Kms } from '../../engine/content/index.js';
import type { EventDispatcher } from '../events/index.js';
import type { Authority, Changes, Requester, RootUser, RetiredSecrets } from '../iam/index.js';
import type { Jobs } from '../../engine/jobs/index.js';
import type { Replication } from '../replication/index.js';
import type { AccessStore, Permission, Query, RequestDetails, ServerAction } from '../s3/index.js';
import type { Sites } from '../sites/index.js';
import type { Healing, ObjectStore, Pools } from '../../engine/store/index.js';
import type { ClusterTiers } from '../tiers/index.js';
import type { ClusterDeadLetters } from './cluster-dead-letters.js';
import type { Diagnostics } from './diagnostics/diagnostics.js';
import type { HealSequences } from './heal-sequences.js';
import type { HistoryReader } from './history/reader.js';
import type { RecentLog } from './recent-log.js';
import type { MaintenanceNodes } from './maintenance-nodes.js';
import type { NodeHealth } from './node-health.js';
import type { Nodes } from './node-report.js';
import type { ServerLayout } from './resize/server-layout.js';

/** Service actions on this server. */
export interface ServiceControl {
  /** Starts after the response is sent. */
  restart(): void;
  stop(): void;
  /** S3 requests wait until `unfreeze`. */
  freeze(): void;
  unfreeze(): void;
}

/** The server configuration stored on the drives. */
interface StoredDocument {
  read(): Promise<StoredSettings>;
  /** True if the stored document cannot be parsed, so that `read` returns no settings. */
  isInvalid(): Promise<boolean>;
  /**
   * `typed` is the change as the user typed it, which is saved for `history`. If `edit` throws, the error propagates
   * and nothing changes.
   */
  change(edit: (settings: StoredSettings) => StoredSettings | Promise<StoredSettings>, typed?: string): Promise<void>;
  /** The latest `countMax` changes, or all if it is 0, oldest first. `text` is undefined if it cannot be decrypted. */
  history(
    countMax: number,
  ): Promise<{ readonly id: string; readonly madeMs: number; readonly text: string | undefined }[]>;
  pastText(id: string): Promise<string | undefined>;
  forget(id: string): Promise<void>;
  forgetAll(): Promise<void>;
}

export interface AdminContext {
  readonly nodes: Nodes;
  readonly health: NodeHealth;
  readonly history: HistoryReader;
  readonly recorder: Recorder;
  readonly maintenance: MaintenanceNodes;
  readonly deployment: Deployment;
  readonly locker: Locker;
  readonly store: AccessStore &
    Pick<ObjectStore, 'list' | 'makeBucket' | 'listBuckets' | 'bucketNames' | 'bucketSettings' | 'updateBucket'>;
  readonly kms: Kms | undefined;
  /** The targets that bucket notification rules may use. */
  readonly events: Pick<EventDispatcher, 'targets'>;
  readonly replication: Replication;
  readonly deadLetters: ClusterDeadLetters;
  readonly diagnostics: Diagnostics;
  readonly healing: Healing;
  readonly tiers: ClusterTiers;
  readonly batch: BatchTools;
  readonly jobs: Jobs;
  readonly pools: Pools;
  readonly layout: ServerLayout;
  readonly authority: Authority;
  /** Reads and updates users, groups, policies and access keys. */
  readonly changes: Changes;
  /** Migrates the data on the drives that is encrypted with the previous root credentials. */
  readonly adoptRoot: (former: RootUser) => Promise<{ readonly documents: number; readonly accessKeys: number }>;
  readonly sites: Sites;
  readonly settings: StoredDocument;
  /** The server's environment variables, which override the stored `settings`. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly retiredSecrets: RetiredSecrets;
  /** Undefined unless this node was started with a provisioning file. */
  readonly provisioning?:
    | {
        /**
         * Compares the server with the buckets and identities that the file declares. `differences` is undefined while
         * the result is not known.
         */
        report(options: {
          readonly isFresh: boolean;
        }): Promise<{ readonly file: string; readonly differences: readonly object[] | undefined }>;
      }
    | undefined;
  /** Additional CA certificates (PEM) for verifying other servers. */
  readonly authorities: readonly string[];
  /** The server changes nothing outside its drives; see `mts server --isolated`. */
  readonly isIsolated: boolean;
  /** The heals that clients start and poll. undefined on a single drive, which has no redundancy to heal from. */
  readonly sequences: HealSequences | undefined;
  readonly statuses: () => readonly DriveStatus[];
  readonly service: ServiceControl;
  readonly log: RecentLog;
  readonly tracer: Tracer;
  readonly clock: Clock;
  readonly random: Random;
  readonly version: string;
  readonly region: string;
}

export interface AuthorizeOptions {
  readonly unlessDenied?: boolean;
  /** Values for condition keys that the call has parsed from its body. */
  readonly details?: RequestDetails;
}

export interface AdminRequest {
  readonly message: IncomingMessage;
  readonly method: string;
  /** What follows the call's own path, decoded: `photos/2026` of `heal/photos/2026`. */
  readonly rest: string;
  readonly query: Query;
  readonly who: Requester;
  /** The signer's secret key, which encrypts bodies. undefined if bodies are unencrypted. */
  readonly secretKey: string | undefined;
  /**
   * Throws AccessDenied unless one of these actions is allowed. With `unlessDenied`, no Allow is needed, and it throws
   * only if a policy denies one of the actions. Calls pass that option when users act on their own account.
   */
  demand(actions: readonly string[], options?: AuthorizeOptions): void;
  /**
   * Throws AccessDenied unless the requester may perform an action on the credentials of a user. Users need no policy
   * for their own credentials, unless a Deny applies, the user is disabled, or the signing key has a narrower policy.
   */
  demandForKeysOf(user: string | undefined, action: string): void;
  /** True if the action is allowed on `resource`: a bucket or KMS key, or the server as a whole if it is empty. */
  readonly may: (action: ServerAction, resource: string) => boolean;
  readonly evaluate: (action: ServerAction, resource: string) => AccessResult;
  /** The requester's S3 permissions, for a call that has the effect of an S3 operation. */
  readonly permission: Permission;
  /**
   * Throws unless the credentials are still valid and all that was demanded is still granted. Call it after a long
   * wait.
   */
  confirm(): void;
  /** Aborted when the client hangs up or its access is revoked. */
  readonly signal: AbortSignal;
  /**
   * Adds details, such as names from the body, to this call's entry in the cluster's event history. Never pass a
   * secret. With `unrecorded` the call gets no entry, for example because it is a dry run.
   */
  readonly note: (details: Readonly<Record<string, string | undefined>> | 'unrecorded') => void;
  /**
   * Adds a separate entry to the event history at once. A call that changes several buckets uses it for each bucket
   * that it has changed, because the others can still fail.
   */
  readonly record: (details: Readonly<Record<string, string>>) => void;
  /** The whole body. Throws S3Errors. */
  body(sizeMax: number): Promise<Buffer>;
}

/** One JSON value, or text or bytes as they are, or nothing, or a stream that ends when the client hangs up. */
export type AdminResponse =
  | { readonly json: unknown; readonly afterwards?: () => void }
  | { readonly bytes: Uint8Array; readonly contentType: string }
  | { readonly empty: 200 | 204; readonly headers?: Readonly<Record<string, string>> }
  | {
      readonly stream: (write: (text: string) => boolean, signal: AbortSignal) => Promise<void>;
      readonly contentType: string;
    };

export type AdminCall = (context: AdminContext, request: AdminRequest) => Promise<AdminResponse> | AdminResponse;
