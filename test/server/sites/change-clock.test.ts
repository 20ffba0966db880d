import { expect, it } from 'vitest';

import { ChangeClock, NO_OFFSET } from '../../../src/server/sites/change-clock.js';
import { Epochs } from '../../../src/server/sites/epochs.js';
import { afterCreation, PeerClock } from '../../../src/server/sites/peer-clock.js';
import type { Site, SiteState } from '../../../src/server/sites/state.js';
import { memoryDocuments } from '../../support/doubles/memory-documents.js';

const NOW_MS = 1_000_000;
const [NEAR, FAR] = ['near', 'far'].map((deploymentID) => ({ deploymentID })) as [Site, Site];
const stateWith = (...peers: Site[]): SiteState => ({ peers, updatedMs: peers.length }) as unknown as SiteState;

async function start(files: Map<string, Uint8Array>, elapsed = { ms: 0 }): Promise<ChangeClock> {
  const epochs = new Epochs(memoryDocuments(files, { nowMs: NOW_MS }));
  const clock = new ChangeClock({ now: () => NOW_MS, monotonicMs: () => elapsed.ms }, epochs);
  await clock.follow(stateWith(NEAR, FAR));
  return clock;
}

it('follows the peer that is furthest ahead, also after a restart, until that peer is removed', async () => {
  const files = new Map<string, Uint8Array>();
  const first = await start(files);
  await first.observe(NEAR, { leastMs: 5000, mostMs: 5010 });
  await first.observe(FAR, { leastMs: 20_000, mostMs: 20_010 });
  const second = await start(files);
  expect([first.now(), second.now()]).toEqual([NOW_MS + 20_000, NOW_MS + 20_000]);
  await second.follow(stateWith(NEAR));
  expect(second.leadMs).toBe(5000);
  await second.observe(NEAR, NO_OFFSET);
  expect(second.leadMs).toBe(0);
});

it('stores nothing for a peer that is behind, nearly equal or slow to respond', async () => {
  const files = new Map<string, Uint8Array>();
  const clock = await start(files);
  for (const [leastMs, mostMs] of [
    [-9000, -8990],
    [30, 40],
    [-4000, 4000],
  ] as const)
    await clock.observe(FAR, { leastMs, mostMs });
  expect([clock.leadMs, files.size]).toEqual([0, 0]);
});

it('adopts the lead that another process has stored within 30 seconds', async () => {
  const [files, elapsed] = [new Map<string, Uint8Array>(), { ms: 0 }];
  const [clock, other] = [await start(files, elapsed), await start(files)];
  await other.observe(FAR, { leastMs: 20_000, mostMs: 20_010 });
  elapsed.ms = 30_000;
  await clock.follow(stateWith(NEAR, FAR));
  expect(clock.leadMs).toBe(20_000);
});

it("dates only MinIO's recent changes after one in the future", async () => {
  const clock = await start(new Map());
  const futureMs = NOW_MS + 60_000;
  expect([NOW_MS - 5, NOW_MS - 30_000, 0].map((sentMs) => clock.following(futureMs, sentMs))).toEqual([
    futureMs + 1,
    NOW_MS - 30_000,
    0,
  ]);
  expect(clock.following(NOW_MS, NOW_MS - 5)).toBe(NOW_MS - 5);
});

it("dates a setting of a new bucket before MinIO's next change of it, also after a restart", async () => {
  const files = new Map<string, Uint8Array>();
  const [originMs, shiftMs] = [NOW_MS + 40_000, -60_000];
  const clock = await start(files);
  expect(clock.nowInBucket(originMs)).toBe(originMs + 1);
  clock.observeMinio(FAR, shiftMs);
  expect(clock.nowInBucket(originMs)).toBe(afterCreation(NOW_MS, NOW_MS - shiftMs, originMs));
  expect(clock.nowInBucket(NOW_MS - 30_000)).toBe(NOW_MS);

  await new Epochs(memoryDocuments(files, { nowMs: NOW_MS })).update(FAR, () => ({ shiftMs }));
  expect((await start(files)).nowInBucket(originMs)).toBe(originMs + 1900);
});

it("does not date MinIO's message after its arrival", () => {
  const clock = new PeerClock({ leadMs: 5000 });
  clock.observe(new Date(220_900).toUTCString(), 200_900, 200_910);
  clock.observeMessage(221_000, 201_002);
  expect([clock.latest(221_000), clock.toOwn(clock.latest(221_000))]).toEqual([206_002, 201_002]);
});
