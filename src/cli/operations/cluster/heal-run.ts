/** Follows a heal on a server: yields its items as they arrive and returns its final status. */
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs } from '../../../shared/base/index.js';
import type { Admin, HealResultItem, HealSettings } from '../../../shared/client/index.js';

const POLL_MS = 1000;
/** Short, because a small heal has results almost immediately. */
const POLL_FIRST_MS = 50;

export interface HealRun {
  readonly path: string;
  readonly token: string;
  readonly items: AsyncGenerator<readonly HealResultItem[], HealEnd>;
}

export interface HealEnd {
  readonly summary: string;
  /** Why it stopped; empty where it finished. */
  readonly detail: string;
}

/** Starts a heal, or joins the one running on this path. Empty batches serve as heartbeats. */
export async function runHeal(
  admin: Admin,
  path: string,
  settings: HealSettings,
  options: { readonly force: boolean; readonly signal?: AbortSignal },
): Promise<HealRun> {
  const { clientToken: token } = await admin.startHeal(path, settings, options);
  return { path, token, items: follow(admin, path, token, options.signal) };
}

async function* follow(
  admin: Admin,
  path: string,
  token: string,
  signal: AbortSignal | undefined,
): AsyncGenerator<readonly HealResultItem[], HealEnd> {
  for (let polls = 1; ; polls += 1) {
    await sleep(backoffMs(polls, { firstMs: POLL_FIRST_MS, maxMs: POLL_MS }), undefined, { signal });
    const { Summary: summary, Items: items, Detail: detail = '' } = await admin.pollHeal(path, token, signal);
    yield items ?? [];
    // The final response includes all items since the previous poll.
    if (summary !== 'running') return { summary, detail };
  }
}
