/**
 * Calls from the node's main process to its request workers (child processes that serve S3 requests), and the workers'
 * messages to the main process, over the IPC channel. Drive and lock calls use the internode protocol instead
 * (node-endpoint.ts).
 */
import type { Log, TraceEvent, TraceKind } from '../../../shared/base/index.js';
import type { DriveUse, WorkerReport } from '../../admin/index.js';
import type { ClusterLayout } from '../../../engine/cluster/index.js';
import type { StoredSettings } from '../../../shared/config/index.js';
import type { Certificate, ListenAddress } from '../../../shared/net/index.js';
import type { S3Settings } from '../endpoints/s3.js';

/** How a worker reaches the main process of its node. */
export interface NodeAddress {
  readonly socketPath: string;
  readonly key: Uint8Array;
}

export interface WorkerSettings extends S3Settings {
  /** This worker's number, counted from 1. */
  readonly number: number;
  /** The number of workers of this node. */
  readonly count: number;
  readonly memoryBudgetBytes: number;
  readonly node: NodeAddress;
  /** The node's address, on which its main process listens. */
  readonly address: ListenAddress;
  readonly certificate: Certificate | undefined;
  readonly clientAuthorities: readonly string[] | undefined;
  /** True in a multi-node deployment, where other nodes connect to the same port as S3 clients. */
  readonly isClustered: boolean;
}

export interface ServedDeployment {
  readonly layout: ClusterLayout;
  readonly standardClass: string | undefined;
  readonly reducedClass: string | undefined;
  readonly allowRootDrive: boolean;
  /** `http://host:port` of the node. */
  readonly endpoint: string;
  /** The stored settings that the node started with. */
  readonly storedSettings: StoredSettings;
}

export interface WorkerStatus {
  /** Whether the worker is connected to the socket of the main process, without which it cannot lock or commit. */
  readonly isConnected: boolean;
  /** The open connections of clients and of other nodes' workers. */
  readonly connections: number;
  /** The share of the time since the last status that its event loop was busy. */
  readonly utilization: number;
}

/** `configure` precedes `serve`, which precedes `accept`. The others come at any time. */
export interface WorkerCalls {
  configure(settings: WorkerSettings): void;
  /** Opens the deployment. Resolves when the worker is ready for connections. */
  serve(deployment: ServedDeployment): Promise<void>;
  /** Serves the connection whose handle came with the message. False if the handle did not arrive. */
  accept(handle: unknown): boolean;
  status(): WorkerStatus;
  /** While `isDraining` is true, the worker asks its clients to close their connections, so that it can exit. */
  setDraining(isDraining: boolean): void;
  setCertificate(certificate: Certificate): void;
  forgetBucket(bucket: string): void;
  /** Reloads changed IAM documents and settings. The paths are below `.minio.sys`. */
  reloadDocuments(paths: readonly string[]): Promise<void>;
  /** Starts a comparison of all cached documents with the drives. */
  reloadCaches(): void;
  /** Reloads the state of the pools: which ones a decommission or rebalance is moving objects out of. */
  refreshPools(): Promise<void>;
  /** S3 requests wait while `isFrozen` is true. */
  freeze(isFrozen: boolean): void;
  /** Sends only trace events of these kinds from now on. */
  trace(kinds: readonly TraceKind[]): void;
  driveUse(): DriveUse;
  /** Stops using the drives with these names at once, and uses all others again. */
  setOffline(names: readonly string[]): void;
  /**
   * Waits a few seconds for the worker to release a drive that was taken offline. False if a hung system call still
   * holds the drive.
   */
  isReleased(name: string): Promise<boolean>;
  report(): Promise<WorkerReport>;
  cpuProfile(durationMs: number): Promise<string>;
  /** Waits up to `limitMs` for requests in flight, then exits. */
  close(limitMs: number): Promise<void>;
}

export type WorkerCall = {
  [Name in keyof WorkerCalls]: {
    readonly id: number;
    readonly name: Name;
    readonly args: Parameters<WorkerCalls[Name]>;
  };
}[keyof WorkerCalls];

export type WorkerMessage =
  | { readonly kind: 'ready' }
  | { readonly kind: 'answer'; readonly id: number; readonly value: unknown }
  /** A call has failed. With a hint, the main process rethrows it as a UsageError. */
  | { readonly kind: 'failure'; readonly id: number; readonly message: string; readonly hint: string | undefined }
  | {
      readonly kind: 'log';
      readonly level: keyof Log;
      readonly message: string;
      readonly fields: Record<string, unknown> | undefined;
    }
  | { readonly kind: 'trace'; readonly event: TraceEvent };
