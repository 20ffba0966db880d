/** Restarts the nodes of a cluster one at a time, each when the other nodes can serve all requests without it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage, monotonicMs, UsageError } from '../../../shared/base/index.js';
import { isS3Error, type Admin, type ServerInfo } from '../../../shared/client/index.js';
import type { StopDecision } from '../../../shared/health/index.js';
import { clusterState } from '../../../shared/health/status/cluster-state.js';

export type RestartEvent =
  | { readonly event: 'waiting'; readonly node: string; readonly reasons: readonly string[]; readonly waitMs?: number }
  | { readonly event: 'restarting'; readonly node: string }
  | { readonly event: 'restarted'; readonly node: string; readonly durationMs: number };

export interface RestartOptions {
  /** Applies separately to the wait until a node can be stopped safely, and to the wait until it is back online. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

const POLL_MS = 500;
/**
 * The time limit for one server info request. It allows for the nodes waiting up to three seconds for the reports of
 * the other nodes.
 */
const INFO_MS = 15_000;

/**
 * For each node, in the order of the restart, whether it can be stopped now. Throws a UsageError if the cluster cannot
 * be restarted node by node.
 */
export function restartPlan(info: ServerInfo): StopDecision[] {
  const { nodes, maintenance = [], waitingFor } = clusterState({ info, nowMs: Date.now() });
  const together = 'Run `mts admin service restart`, which interrupts the service briefly.';
  if (waitingFor !== undefined)
    throw new UsageError('The cluster has not started.', 'Run `mts cluster status` to see what it waits for.');
  if (nodes.length < 2) throw new UsageError('The server has no other nodes that could serve meanwhile.', together);
  if (!(info.servers ?? []).some(({ mts }) => mts?.started !== undefined))
    throw new UsageError(
      'The server cannot restart single nodes: it is MinIO.',
      `Its maintenance probe ignores missed writes, so a restart node by node can undo changes. ${together}`,
    );
  for (const { node, obstacles } of maintenance) {
    if (obstacles[0]?.kind === 'layout')
      throw new UsageError(`The cluster cannot serve without ${node}: ${obstacles[0].reason}.`, together);
    // An operator has taken a node (cordon) or a drive out of service. Only an operator can reverse that, so waiting
    // until this node can be stopped would not help.
    const announced = obstacles.find(({ kind }) => kind === 'maintenance');
    if (announced !== undefined)
      throw new UsageError(`${node} cannot be stopped: ${announced.reason}.`, 'End that maintenance first.');
  }
  return nodes.map(
    ({ endpoint: node }) =>
      maintenance.find((decision) => decision.node === node) ?? {
        node,
        canStop: false,
        obstacles: [{ kind: 'node', reason: `${node} is not online` }],
      },
  );
}

/** Throws a UsageError on a timeout, and the server's error if it denies a request. */
export async function* rollingRestart(
  admin: Admin,
  nodes: readonly string[],
  options: RestartOptions,
): AsyncGenerator<RestartEvent, void> {
  for (const node of nodes) {
    const before = yield* requestRestart(admin, node, options);
    const startedMs = monotonicMs();
    yield { event: 'restarting', node };
    for await (const info of polls(admin, options)) {
      if (monotonicMs() - startedMs > options.timeoutMs)
        throw new UsageError(`${node} did not come back in time.`, 'Check its log. No further node was restarted.');
      if (typeof info !== 'string' && (startOf(info, node) ?? before) !== before) break;
    }
    yield { event: 'restarted', node, durationMs: Math.round(monotonicMs() - startedMs) };
  }
}

/**
 * Waits until the node can be stopped safely, and requests its restart. Returns the start time that the node reported
 * before the restart.
 */
async function* requestRestart(
  admin: Admin,
  node: string,
  options: RestartOptions,
): AsyncGenerator<RestartEvent, string> {
  const deadlineMs = monotonicMs() + options.timeoutMs;
  /**
   * The node's start time when a restart request failed without a clear answer. If the start time changes later, that
   * request has worked, and the node must not be restarted again.
   */
  let unconfirmed: string | undefined;
  for await (const info of polls(admin, options)) {
    const started = typeof info === 'string' ? undefined : startOf(info, node);
    if (unconfirmed !== undefined && started !== undefined && started !== unconfirmed) return unconfirmed;
    const decision = typeof info === 'string' ? undefined : decisionOn(info, node);
    let reasons = decision?.obstacles.map(({ reason }) => reason) ?? [];
    if (reasons.length === 0) reasons = [typeof info === 'string' ? info : `${node} is not online`];
    if (started !== undefined && decision?.canStop === true) {
      try {
        // The server checks again whether the node can be stopped, and refuses if that has changed since the poll.
        await admin.restartNode(node, options.signal);
        return started;
      } catch (error) {
        if (!isS3Error(error, 'XMinioAdminNodeNotStoppable')) {
          rethrowIfFinal(error, options.signal);
          unconfirmed = started;
        }
        reasons = [errorMessage(error)];
      }
    }
    if (monotonicMs() > deadlineMs)
      throw new UsageError(
        `${node} could not be stopped safely in time: ${reasons.join('; ')}.`,
        'Run `mts cluster status`, or allow more time with --timeout.',
      );
    yield { event: 'waiting', node, reasons, ...(decision?.waitMs !== undefined && { waitMs: decision.waitMs }) };
  }
  throw new Error('assertion failed: polls do not end');
}

/**
 * Yields the server's information at each poll, or the error message if the request failed. Failures are expected,
 * because the node behind the alias is restarted too.
 */
async function* polls(admin: Admin, { signal }: RestartOptions): AsyncGenerator<ServerInfo | string, void> {
  for (;;) {
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(new Error('the server did not respond in time')), INFO_MS);
    yield await admin
      .info(AbortSignal.any([signal, late.signal]))
      .catch((error: unknown) => {
        rethrowIfFinal(error, signal);
        return errorMessage(error);
      })
      .finally(() => clearTimeout(timer));
    await sleep(POLL_MS, undefined, { signal });
  }
}

function rethrowIfFinal(error: unknown, signal: AbortSignal): void {
  if (signal.aborted || (isS3Error(error) && error.status < 500)) throw error;
}

function decisionOn(info: ServerInfo, node: string): StopDecision | undefined {
  return clusterState({ info, nowMs: Date.now() }).maintenance?.find((decision) => decision.node === node);
}

/** The node's start time; undefined unless the node is online. */
function startOf({ servers = [] }: ServerInfo, node: string): string | undefined {
  return servers.find(({ endpoint, state }) => endpoint === node && state === 'online')?.mts?.started;
}
