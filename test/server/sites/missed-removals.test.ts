import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { errorMessage } from '../../../src/shared/base/index.js';
import { MissedRemovals } from '../../../src/server/sites/missed-removals.js';
import { stateOf, wireTime, type Site } from '../../../src/server/sites/state.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const JOINED_MS = 5000;
const TIMEOUT_MS = 10_000;
const sites = ['self', 'other', 'third'].map((name) => ({ name, deploymentID: name }) as Site);
const [self, other, third] = sites as [Site, Site, Site];
const REMOVED = expect.stringContaining('Site third has removed the site self') as string;

/** This site, the other party of a change, and a third site whose responses the test sets. */
class Group {
  state = stateOf(sites, 'self', JOINED_MS)!;
  /** Undefined while the third site is offline. */
  list: { peers: Site[]; updatedAt: string } | undefined = { peers: sites, updatedAt: wireTime(JOINED_MS) };
  delayMs = 0;
  requests = 0;
  readonly removals: MissedRemovals;

  constructor(isMts = false) {
    const peers = {
      connect: () => this.#askThird(),
      isMts: () => Promise.resolve(isMts),
      joinedMs: () => Promise.resolve(JOINED_MS),
    };
    this.removals = new MissedRemovals(peers, { monotonicMs: () => Date.now() });
  }

  #askThird(): Promise<unknown> {
    return this.removals.observe(third, this.state, async () => {
      const { list, delayMs } = this;
      this.requests++;
      if (delayMs > 0) await new Promise((resolve) => setTimeout(resolve, delayMs));
      if (list === undefined) throw new Error('offline');
      return { state: list };
    });
  }

  removeSelf(atMs = 0): void {
    this.list = { peers: [other, third], updatedAt: wireTime(atMs) };
  }

  silenceThird(): void {
    [this.list, this.delayMs] = [undefined, TIMEOUT_MS];
  }

  async readOther(peers: Site[]): Promise<void> {
    const state = { peers, updatedAt: wireTime(JOINED_MS + 1) };
    await this.removals.observe(other, this.state, () => Promise.resolve({ state }));
  }

  async missOther(): Promise<void> {
    await this.removals.observe(other, this.state, () => Promise.reject(new Error('offline'))).catch(() => undefined);
  }

  /** Checks a change that is made after a pause. Gives the refusal and the time for which the change waited. */
  async check(pauseMs = 3000): Promise<[string | undefined, number]> {
    await vi.advanceTimersByTimeAsync(pauseMs);
    const startedMs = Date.now();
    let result: [string | undefined, number] | undefined;
    const refusal = this.removals.requireMembers(this.state, other).then(() => undefined, errorMessage);
    void refusal.then((reason) => (result = [reason, Date.now() - startedMs]));
    await vi.advanceTimersByTimeAsync(0);
    while (result === undefined) await vi.advanceTimersByTimeAsync(100);
    return result;
  }
}

it("before it exchanges a change with a peer, a site waits for a slow third MinIO site's member list after a start and after an outage of that peer", async () => {
  const group = new Group();
  group.silenceThird();
  expect(await group.check()).toEqual([undefined, TIMEOUT_MS]);
  await group.missOther();
  group.removeSelf();
  group.delayMs = 8000;
  expect(await group.check(100)).toEqual([REMOVED, 8000]);
});

it('a third site that runs MinIO and stops responding delays changes for one second in total, not for each change', async () => {
  const group = new Group();
  await group.check();
  group.silenceThird();
  let waitedMs = 0;
  for (let index = 0; index < 600; index++) waitedMs += (await group.check(100))[1];
  expect(waitedMs).toBe(1000);
  expect(group.requests).toBeLessThan(10);
});

it('a site asks an unresponsive MinIO site for its member list again at the first change after a pause, although an earlier request still hangs', async () => {
  const group = new Group();
  group.silenceThird();
  await group.check();
  expect(await group.check(5000)).toEqual([undefined, 1000]);
  group.removeSelf();
  group.delayMs = 500;
  expect(await group.check(5000)).toEqual([REMOVED, 500]);
});

it('a site asks an unresponsive third mts site for its member list only once, and delays a change by at most a second', async () => {
  const group = new Group(true);
  group.silenceThird();
  expect(await group.check()).toEqual([undefined, 1000]);
  for (let index = 0; index < 20; index++) expect(await group.check()).toEqual([undefined, 0]);
  expect(group.requests).toBe(1);
});

it('a site learns of its own removal from site replication once an offline MinIO site is back, and remembers the removal while MinIO is offline again', async () => {
  const group = new Group();
  group.list = undefined;
  expect(await group.check()).toEqual([undefined, 0]);
  group.removeSelf();
  group.delayMs = 3000;
  expect(await group.check()).toEqual([REMOVED, 3000]);
  group.silenceThird();
  for (const pauseMs of [3000, 60_000]) expect((await group.check(pauseMs))[0]).toEqual(REMOVED);
});

it.each([false, true])(
  'a site stops treating itself as removed once a third site lists it as a member again (third site runs mts: %s)',
  async (isMts) => {
    const group = new Group(isMts);
    group.removeSelf(JOINED_MS + 1);
    expect(await group.check()).toEqual([REMOVED, 0]);
    group.list = { peers: sites, updatedAt: wireTime(JOINED_MS) };
    expect(await group.check()).toEqual([undefined, 0]);
  },
);

it("a site does not treat itself as removed because of a peer's member list from before it was added, and forgets its own removal when it is added again", async () => {
  const group = new Group();
  group.removeSelf(JOINED_MS - 1);
  expect(await group.check()).toEqual([undefined, 0]);
  group.removeSelf();
  expect(await group.check()).toEqual([REMOVED, 0]);
  group.removals.forget();
  group.list = undefined;
  expect(await group.check()).toEqual([undefined, 0]);
});

it('a site that has learned of its own removal from site replication still treats itself as removed after its own member list changes', async () => {
  const group = new Group();
  group.removeSelf(JOINED_MS + 1);
  group.state = stateOf(sites, 'self', JOINED_MS + 2)!;
  expect(await group.check()).toEqual([REMOVED, 0]);
  [group.state, group.list] = [stateOf(sites, 'self', JOINED_MS + 3)!, undefined];
  expect(await group.check()).toEqual([REMOVED, 0]);
});

it('if site A has removed site B, and the member list of B shows a removal too, that list is believed only about A, not about other sites', async () => {
  const group = new Group();
  const removed = (): string[] => sites.flatMap((site) => group.removals.removalOf(group.state, site)?.site ?? []);
  group.list = { peers: [self, third], updatedAt: wireTime(0) };
  await group.check();
  await group.readOther([other, third]);
  expect(removed()).toEqual(['other']);
  await group.readOther([self, other]);
  expect(removed()).toEqual(['other', 'third']);
  expect(group.removals.removalOf(group.state, third, other)).toBeUndefined();
});
