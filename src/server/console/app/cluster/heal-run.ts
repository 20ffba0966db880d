/**
 * The manual heal that was started in this browser tab. The server reports each result only once, and pauses a heal
 * whose results are not fetched. This module therefore keeps polling while the user is in other views of the console,
 * and stores the totals in sessionStorage so that they survive a page reload.
 */
import { errorMessage } from '../../../../shared/base/error-text.js';
import { missedHealResults } from '../../../../shared/client/admin/heal-results.js';
import type { HealResultItem, HealStart, HealStatus } from '../../../../shared/client/admin/types.js';
import { adminRequest } from '../base/admin.js';
import { Cell } from '../base/cell.js';
import { CallError } from '../base/http.js';
import { session } from '../base/session.js';

export interface HealRun {
  readonly user: string | undefined;
  readonly path: string;
  readonly token: string;
  readonly summary: string;
  readonly detail: string;
  readonly looked: number;
  readonly healed: number;
  readonly failed: number;
  /** Results that this tab never received, and that the totals therefore lack. */
  readonly missed: number;
  readonly failures: readonly Pick<HealResultItem, 'resultId' | 'bucket' | 'object' | 'detail'>[];
}

const KEPT = 'mts-heal';
const POLL_MS = 1000;
const SHOWN_FAILURES = 20;

export const healRun = new Cell(JSON.parse(sessionStorage.getItem(KEPT) ?? 'null') as HealRun | null);
healRun.follow(() => sessionStorage.setItem(KEPT, JSON.stringify(healRun.value)));

/** @param bucket empty for all buckets */
export async function startHeal(bucket: string, isDeep: boolean): Promise<void> {
  const path = `heal/${bucket}`;
  const body = { recursive: true, dryRun: false, remove: false, scanMode: isDeep ? 2 : 1 };
  const { clientToken: token } = JSON.parse(await adminRequest('POST', path, {}, body)) as HealStart;
  // If a heal is already running for this path, the server returns its token. Keep the totals if it is the heal that
  // `healRun` already tracks.
  if (token === healRun.value?.token) return;
  const totals = { looked: 0, healed: 0, failed: 0, missed: 0, failures: [] };
  healRun.set({ user: session.value?.user, path, token, summary: 'running', detail: '', ...totals });
  void poll();
}

const isWhole = ({ after }: HealResultItem): boolean => (after.drives ?? []).every(({ state }) => state === 'ok');
const wasWhole = ({ before }: HealResultItem): boolean => (before.drives ?? []).every(({ state }) => state === 'ok');

async function withNewResults(run: HealRun): Promise<HealRun> {
  try {
    const status = JSON.parse(await adminRequest('POST', run.path, { clientToken: run.token })) as HealStatus;
    const items = status.Items ?? [];
    const failures = items.filter((item) => !isWhole(item));
    return {
      ...run,
      summary: status.Summary,
      detail: status.Detail ?? '',
      looked: run.looked + items.length,
      healed: run.healed + items.filter((item) => !wasWhole(item) && isWhole(item)).length,
      failed: run.failed + failures.length,
      missed: Math.max(run.missed, missedHealResults(status, run.looked + items.length)),
      failures: [...run.failures, ...failures].slice(0, SHOWN_FAILURES),
    };
  } catch (error) {
    const isForgotten = error instanceof CallError && error.status === 400;
    return { ...run, summary: isForgotten ? 'stopped' : run.summary, detail: errorMessage(error) };
  }
}

let isPolling = false;

async function poll(): Promise<void> {
  const run = healRun.value;
  if (isPolling || run?.summary !== 'running' || run.user !== session.value?.user) return;
  isPolling = true;
  const next = await withNewResults(run);
  isPolling = false;
  if (healRun.value === run) healRun.set(next);
}

setInterval(() => void poll(), POLL_MS);
