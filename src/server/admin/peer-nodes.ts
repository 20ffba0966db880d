/**
 * The client and server sides of internode admin requests. A node that does not respond within the timeout is reported
 * as offline; no request waits longer.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage, StorageError, type Tracer } from '../../shared/base/index.js';
import type { DriveStatus } from '../../engine/cluster/index.js';
import { PeerError, type Peer, type PeerService } from '../../shared/net/index.js';
import { listenLog, listenTrace, type LogOptions, type TraceOptions } from './calls/streams.js';
import type { ServiceControl } from './context.js';
import type { HealSequences } from './heal-sequences.js';
import type { RecentLog } from './recent-log.js';
import { describeDrive } from './local-report.js';
import {
  hostOf,
  offlineNode,
  REPORT_MS,
  type StreamKind,
  type HealQuery,
  type NodeReport,
  type Nodes,
  type ServiceAction,
} from './node-report.js';

const STARTING_REASON = 'it has not finished starting';
const ANNOUNCE_MS = 3000;
/** Delays a service action until the response is sent, because a stopping node disconnects at once. */
export const ANSWERED_MS = 100;
const HEAL_MS = 10_000;
const FOLLOW_AGAIN_MS = 2000;
/** How many trace or log events are queued for a slow connection to another node. Further events are dropped. */
const FOLLOWED_MAX = 10_000;

interface ServedFacts {
  readonly service: PeerService;
  readonly report: () => Promise<NodeReport>;
  readonly control: ServiceControl;
  /** Called at once when the node is told to stop or restart. */
  readonly onLeaving: () => void;
  readonly sequences: HealSequences | undefined;
  readonly tracer: Tracer;
  readonly log: RecentLog;
}

/** Serves the admin requests of the other nodes. */
export function serveAdmin({ service, report, control, onLeaving, sequences, tracer, log }: ServedFacts): void {
  service.handle('admin.report', () => report());
  service.handle('admin.service', ({ payload }) => {
    if (typeof payload !== 'string' || !Object.hasOwn(control, payload))
      throw new StorageError(
        'drive-not-found',
        `this node does not support the action ${JSON.stringify(payload)}: it runs an older release`,
      );
    if (payload === 'restart' || payload === 'stop') onLeaving();
    setTimeout(() => control[payload as ServiceAction](), ANSWERED_MS);
    return true;
  });
  service.handle('admin.heal', async ({ payload }) => {
    const { kind, target, token } = payload as HealQuery;
    try {
      if (sequences === undefined) return undefined;
      if (kind === 'overlap') return sequences.overlapping(target);
      if (kind === 'poll') return sequences.poll(target, token);
      const { token: stopped, startedMs } = await sequences.stop(target);
      return { token: stopped, startedMs };
    } catch {
      // This node does not run that heal; another node may.
      return undefined;
    }
  });
  const follow = (what: StreamKind, listen: (options: unknown, push: (value: unknown) => void) => () => void): void => {
    service.handleStream(`admin.${what}`, async (stream, { payload, signal }) => {
      const waiting: unknown[] = [];
      let wake: (() => void) | undefined;
      const stop = listen(payload, (value) => {
        if (waiting.length < FOLLOWED_MAX) waiting.push(value);
        wake?.();
      });
      const onAbort = (): void => wake?.();
      signal.addEventListener('abort', onAbort);
      try {
        while (!signal.aborted) {
          for (let value = waiting.shift(); value !== undefined; value = waiting.shift()) await stream.send(value);
          if (!signal.aborted && waiting.length === 0) await new Promise<void>((resolve) => (wake = resolve));
        }
      } finally {
        signal.removeEventListener('abort', onAbort);
        stop();
      }
    });
  };
  follow('trace', (options, push) => listenTrace(tracer, options as TraceOptions, push));
  follow('log', (options, push) => listenLog(log, options as LogOptions, push));
}

interface PeerNodesFacts {
  /** `host:port` of this node. */
  readonly self: string;
  readonly report: () => Promise<NodeReport>;
  readonly peers: readonly Peer[];
  /** Drives of all nodes, as this one sees them. */
  readonly statuses: () => readonly DriveStatus[];
  readonly now: () => number;
}

/** Returns a function that gives the time since the peer's connection broke, while it is broken. */
function watchOutage(peer: Peer, now: () => number): () => number | undefined {
  let isConnected = peer.state.kind === 'connected';
  let lostMs: number | undefined;
  peer.onChange(({ kind }) => {
    if (isConnected) lostMs = now();
    isConnected = kind === 'connected';
  });
  return () => (isConnected || lostMs === undefined ? undefined : Math.max(0, now() - lostMs));
}

export function peerNodes({ self, report, peers, statuses, now }: PeerNodesFacts): Nodes {
  const outages = new Map(peers.map((peer) => [peer, watchOutage(peer, now)]));
  const ask = async (peer: Peer): Promise<NodeReport> => {
    try {
      const answer = (await peer.call('admin.report', null, { deadlineMs: REPORT_MS })) as NodeReport;
      // A peer's own name may differ from the one that this node uses for it.
      return { ...answer, endpoint: peer.node, clockOffsetMs: peer.clockOffsetMs, roundTripMs: peer.roundTripMs };
    } catch (error) {
      const own = statuses().filter(
        ({ drive }) => drive !== undefined && !drive.isLocal && hostOf(drive.endpoint) === peer.node,
      );
      // Querying the drives of a node that hangs would only add to the wait.
      const drives = own.map((status) => describeDrive(status));
      // Every release serves `admin.report`, but only once the node has finished starting. So "unsupported" means that
      // the peer is still starting.
      const isStarting = error instanceof PeerError && error.fault === 'unsupported';
      const why = isStarting ? STARTING_REASON : peer.state.reason || errorMessage(error);
      const remark = isStarting ? 'its node is starting' : `its node is not responding: ${why}`;
      const offlineMs = outages.get(peer)?.();
      const offline = offlineNode(
        peer.node,
        why,
        drives.map((drive) => ({
          ...drive,
          state: 'offline' as const,
          remark: drive.remark === '' ? remark : drive.remark,
        })),
        now(),
      );
      return {
        ...offline,
        ...(isStarting && { state: 'initializing' }),
        clockOffsetMs: peer.state.clockOffsetMs,
        ...(offlineMs !== undefined && { offlineMs }),
      };
    }
  };
  return {
    self,
    isDistributed: true,
    ownReport: report,
    reports: async () => Promise.all([report(), ...peers.map(ask)]),
    announce: (action, only) =>
      Promise.all(
        peers
          .filter(({ node }) => only === undefined || node === only)
          .map(async (peer) => {
            try {
              await peer.call('admin.service', action, { deadlineMs: ANNOUNCE_MS });
              return { host: peer.node };
            } catch (error) {
              return { host: peer.node, error: errorMessage(error) };
            }
          }),
      ),
    follow: (what, options, push, signal) => {
      for (const peer of peers) void followPeer(peer, what, options, push, signal);
    },
    queryHeal: async (question) => {
      const answers = await Promise.all(
        peers.map((peer) => peer.call('admin.heal', question, { deadlineMs: HEAL_MS }).catch(() => undefined)),
      );
      return answers.find((answer) => answer !== undefined && answer !== null) ?? undefined;
    },
  };
}

async function followPeer(
  peer: Peer,
  what: StreamKind,
  options: unknown,
  push: (node: string, value: unknown) => void,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      for await (const value of peer.open(`admin.${what}`, options, { signal })) push(peer.node, value);
    } catch {
      // The node is offline; the stream resumes when it is back.
    }
    await sleep(FOLLOW_AGAIN_MS, undefined, { signal }).catch(() => undefined);
  }
}
