/** The decisions of `cluster resize --start --wait`. The guide's procedures run in test/beside-minio. */
import { expect, it } from 'vitest';

import { followResize } from '../../../src/cli/operations/cluster/follow-resize.js';
import { ConnectionError, type PoolInfo } from '../../../src/shared/client/index.js';
import type { ResizeStatus } from '../../../src/shared/health/index.js';

/**
 * Each word of `states` is the server's state at one poll. Returns the reported events and the start requests, in
 * order.
 */
async function follow(states: string): Promise<string> {
  const [left, seen] = [states.split(' '), [] as string[]];
  let state = '';
  const client = {
    list: (): Promise<PoolInfo[]> => {
      state = left.shift() ?? 'exhausted';
      if (state === 'down') throw new ConnectionError('refused', 'ECONNREFUSED', undefined);
      if (state === 'exhausted') throw new Error('polled after the end');
      return Promise.resolve([{ id: 0, lastUpdate: '', cmdline: state === 'planned' ? 'old' : 'other' }]);
    },
    resize: (_: readonly string[], { starts }: { readonly starts: boolean }): Promise<ResizeStatus> => {
      if (starts) seen.push('START');
      const stage = { partial: 'ready', refused: 'ready' }[state] ?? state;
      const status = {
        stage: starts && stage !== 'planned' ? 'moving' : stage,
        before: { capacityBytes: 1 },
        after: { capacityBytes: state === 'partial' ? undefined : 1 },
        problems: state === 'refused' ? ['it does not fit'] : [],
      };
      return Promise.resolve(status as unknown as ResizeStatus);
    },
  };
  const options = { drives: ['/new'], allowsLowerTolerance: true, pause: () => Promise.resolve() };
  for await (const event of followResize(client, options))
    seen.push(event.kind === 'status' ? event.status.stage : event.kind);
  return seen.join(' ');
}

it.each([
  [
    'reserves once, and waits for both restarts',
    'planned planned down ready moving moved down done',
    'START planned waiting START moving moving moved waiting done',
  ],
  ['begins while the server is stopped', 'down moved done', 'waiting moved done'],
  ['starts the move only when all drives are online', 'partial ready done', 'waiting START moving done'],
  ['starts no move that the plan refuses', 'refused', 'ready'],
  ['resumes a move that had failed, but only once', 'failed failed', 'START moving failed'],
  ['does not undo a reversal', 'moving ready', 'moving ready'],
])(
  'cluster resize --start --wait follows the resize through its states, and sends a start request only when one is needed: %s',
  async (_, states, expected) => {
    expect(await follow(states)).toBe(expected);
  },
);
