/** MinIO takes a change of a group in several calls, and dates the group by the last one. */
import { expect, it } from 'vitest';

import type { SiteContext } from '../../../src/server/sites/context.js';
import { sendIdentity } from '../../../src/server/sites/identities/send.js';
import type { Change, Entry } from '../../../src/server/sites/outbox.js';
import { PeerClock } from '../../../src/server/sites/peer-clock.js';
import type { Peer } from '../../../src/server/sites/peer.js';

it('completes a change of a group whose delivery was interrupted', async () => {
  let entry: Entry = { kind: 'group', name: 'team', atMs: 1000, id: '', writtenMs: 1000 };
  const nowMs = 2000;
  const remote = { members: ['leaver', 'stayer'], status: 'enabled', updatedAt: new Date(1).toISOString() };
  let calls = 0;
  type Update = { members: string[]; isRemove?: boolean; groupStatus: string };
  const client = {
    info: () => Promise.resolve({ GroupDescMap: new Map([['team', { ...remote }]]) }),
    put(_: string, { groupInfo: { updateReq } }: { groupInfo: { updateReq: Update } }) {
      if (++calls === 2) return Promise.reject(new Error('the connection was reset'));
      if (updateReq.isRemove) remote.members = remote.members.filter((name) => !updateReq.members.includes(name));
      else remote.status = updateReq.groupStatus;
      remote.updatedAt = new Date(nowMs).toISOString();
      return Promise.resolve();
    },
  };
  const queue = (_: unknown, change: Change) => Promise.resolve(void (entry = { ...entry, ...change }));
  const context = {
    changeClock: { now: () => nowMs },
    changes: { directory: () => ({ groups: new Map(), groupAttachments: new Map() }) },
    outbox: { queue, tombstone: () => undefined },
  } as unknown as SiteContext;
  const peer = { isMts: false, client, clock: new PeerClock() } as unknown as Peer;
  const send = () => sendIdentity(context, peer, entry, { status: 'disabled', members: ['stayer'] });

  await expect(send()).rejects.toThrow(/reset/);
  await send();
  expect(remote).toMatchObject({ members: ['stayer'], status: 'disabled' });
});
