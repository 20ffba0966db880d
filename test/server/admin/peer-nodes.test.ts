/** Calls between the nodes of a cluster, simulated in one process. */
import { describe, expect, it } from 'vitest';
import { RecentLog } from '../../../src/server/admin/recent-log.js';
import { offlineNode, type NodeReport } from '../../../src/server/admin/node-report.js';
import { peerNodes, serveAdmin } from '../../../src/server/admin/peer-nodes.js';
import { silentLog, StorageError, SystemClock, Tracer, type TraceEvent } from '../../../src/shared/base/index.js';
import type { CallHandler, Peer, PeerService, StreamHandler } from '../../../src/shared/net/index.js';

const caller = { node: 'm1:9000', processId: 'p', closed: new AbortController().signal };
const reportOf = (endpoint: string): NodeReport => ({ ...offlineNode(endpoint, '', [], 0), state: 'online' });

/** The handlers that one node registered, and a peer that calls them directly. */
function node(endpoint: string) {
  const calls = new Map<string, CallHandler>();
  const streams = new Map<string, StreamHandler>();
  const service: PeerService = {
    handle: (name, handler) => void calls.set(name, handler),
    handleStream: (name, handler) => void streams.set(name, handler),
  };
  const done: string[] = [];
  const tracer = new Tracer();
  const log = new RecentLog(silentLog, new SystemClock());
  const control = {
    restart: () => done.push('restart'),
    stop: () => done.push('stop'),
    freeze: () => done.push('freeze'),
    unfreeze: () => done.push('unfreeze'),
  };
  serveAdmin({
    service,
    report: () => Promise.resolve(reportOf('localhost:9000')),
    control,
    onLeaving: () => undefined,
    sequences: undefined,
    tracer,
    log,
  });
  let isAway = false;
  let changed: (state: Peer['state']) => void = () => undefined;
  const away = (): StorageError => new StorageError('drive-not-found', 'm2:9000 does not answer');
  const peer: Pick<Peer, 'node' | 'state' | 'clockOffsetMs' | 'roundTripMs' | 'call' | 'open' | 'onChange'> = {
    onChange: (listener) => {
      changed = listener;
      return () => undefined;
    },
    node: endpoint,
    state: { kind: 'connected', reason: '' },
    clockOffsetMs: 12,
    roundTripMs: 3,
    call: (name, payload) =>
      isAway
        ? Promise.reject(away())
        : Promise.resolve(
            calls.get(name)?.({ caller, payload, data: new Uint8Array(0), signal: new AbortController().signal }),
          ),
    open: (name, payload, options) => {
      const values: unknown[] = [];
      let wake: (() => void) | undefined;
      const signal = options?.signal ?? new AbortController().signal;
      const send = (value: unknown): Promise<void> => {
        values.push(value);
        wake?.();
        return Promise.resolve();
      };
      const stream = {
        send,
        end: () => {},
        cancel: () => {},
        async *[Symbol.asyncIterator]() {
          signal.addEventListener('abort', () => wake?.());
          while (!signal.aborted) {
            while (values.length > 0) yield values.shift();
            await new Promise<void>((resolve) => (wake = resolve));
          }
        },
      };
      void streams.get(name)?.(stream, { caller, payload, signal });
      return stream;
    },
  };
  return {
    peer: peer as Peer,
    tracer,
    log,
    done,
    leave: () => (isAway = true),
    change: (kind: Peer['state']['kind']) => changed({ kind, reason: '' }),
  };
}

const drive = {
  path: '/e1',
  poolIndex: 0,
  setIndex: 0,
  slot: 2,
  isOnline: false,
  isHealing: false,
  isMisplaced: false,
  condition: 'ok',
  remark: '',
} as const;

describe('the nodes of a cluster', () => {
  it('are reported with their address and state, and each peer also with its clock offset and round-trip time', async () => {
    const other = node('m2:9000');
    const nodes = peerNodes({
      self: 'm1:9000',
      report: () => Promise.resolve(reportOf('m1:9000')),
      peers: [other.peer],
      statuses: () => [],
      now: () => 5,
    });
    expect(
      (await nodes.reports()).map(({ endpoint, state, clockOffsetMs, roundTripMs }) => [
        endpoint,
        state,
        clockOffsetMs,
        roundTripMs,
      ]),
    ).toEqual([
      ['m1:9000', 'online', undefined, undefined],
      ['m2:9000', 'online', 12, 3],
    ]);
  });

  it('are reported as offline if unresponsive, with the drives that this node has on record', async () => {
    const other = node('m2:9000');
    other.leave();
    const fake = {
      endpoint: 'http://m2:9000/e1',
      isLocal: false,
      id: 'id-2',
      state: 'offline',
      info: () => Promise.reject(new Error('away')),
    };
    const nodes = peerNodes({
      self: 'm1:9000',
      report: () => Promise.resolve(reportOf('m1:9000')),
      peers: [other.peer],
      statuses: () => [{ ...drive, drive: fake as never }],
      now: () => 5,
    });
    const [, lost] = await nodes.reports();
    expect(lost).toMatchObject({
      endpoint: 'm2:9000',
      state: 'offline',
      reason: 'm2:9000 does not answer',
      drives: [
        {
          endpoint: 'http://m2:9000/e1',
          path: '/e1',
          state: 'offline',
          slot: 2,
          remark: 'its node is not responding: m2:9000 does not answer',
        },
      ],
    });
    expect(await nodes.announce('freeze')).toEqual([{ host: 'm2:9000', error: 'm2:9000 does not answer' }]);
  });

  it('are reported with the time since their connection broke', async () => {
    const other = node('m2:9000');
    let nowMs = 1000;
    const report = () => Promise.resolve(reportOf('m1:9000'));
    const nodes = peerNodes({ self: 'm1:9000', report, peers: [other.peer], statuses: () => [], now: () => nowMs });
    const ages: (number | undefined)[] = [];
    other.leave();
    for (const kind of ['unreachable', 'refused', 'connected', 'unreachable'] as const) {
      other.change(kind);
      nowMs += 500;
      ages.push((await nodes.reports())[1]?.offlineMs);
    }
    expect(ages).toEqual([500, 1000, undefined, 500]);
  });

  it('carry out a service action, such as a freeze, that another node announces', async () => {
    const other = node('m2:9000');
    const nodes = peerNodes({
      self: 'm1:9000',
      report: () => Promise.resolve(reportOf('m1:9000')),
      peers: [other.peer],
      statuses: () => [],
      now: () => 5,
    });
    expect(await nodes.announce('freeze')).toEqual([{ host: 'm2:9000' }]);
    await expect.poll(() => other.done).toEqual(['freeze']);
  });

  it('stream their traces and logs to a client of any node', async () => {
    const other = node('m2:9000');
    const nodes = peerNodes({
      self: 'm1:9000',
      report: () => Promise.resolve(reportOf('m1:9000')),
      peers: [other.peer],
      statuses: () => [],
      now: () => 5,
    });
    const seen: [string, unknown][] = [];
    const abort = new AbortController();
    other.log.warn('before');
    nodes.follow(
      'trace',
      { kinds: ['http'], onlyErrors: true, thresholdMs: 0 },
      (from, value) => seen.push([from, (value as TraceEvent).name]),
      abort.signal,
    );
    nodes.follow(
      'log',
      { limit: 5 },
      (from, value) => seen.push([from, (value as { message: string }).message]),
      abort.signal,
    );
    await expect.poll(() => other.tracer.wants('http')).toBe(true);
    const event = { kind: 'http', startedMs: 0, durationMs: 1, path: '/' } as const;
    other.tracer.publish({ ...event, name: 'fine' });
    other.tracer.publish({ ...event, name: 'failed', error: 'x' });
    other.log.error('after');
    await expect
      .poll(() => seen)
      .toEqual(
        expect.arrayContaining([
          ['m2:9000', 'before'],
          ['m2:9000', 'failed'],
          ['m2:9000', 'after'],
        ]),
      );
    expect(seen).toHaveLength(3);
    abort.abort();
    await expect.poll(() => other.tracer.wants('http')).toBe(false);
  });
});
