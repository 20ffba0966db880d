/** The cluster status, computed by the same rules as `mts cluster status`. */
import { clusterState } from '../../../../shared/health/status/cluster-state.js';
import type { ClusterState, DriveState, DriveView, SetHealth } from '../../../../shared/health/status/cluster-views.js';
import type { BackgroundHeal, ServerInfo, StorageInfo } from '../../../../shared/client/admin/types.js';
import { phrase, phraseText, sentencesText, type Translation } from '../../../../shared/health/status/phrases.js';
import { CHINESE_STATUS } from '../../../../shared/health/status/phrases-chinese.js';
import type { Problem } from '../../../../shared/health/status/problem.js';
import { problemsOf } from '../../../../shared/health/status/problems.js';
import { summaryOf, type Summary } from '../../../../shared/health/status/summary.js';
import { storedData } from '../../../../shared/health/status/stored-data.js';
import { adminGet, adminRequest } from '../base/admin.js';
import { CallError } from '../base/http.js';
import { may } from '../base/session.js';
import { language, t } from '../base/text.js';

export interface ClusterSnapshot {
  readonly state: ClusterState;
  readonly info: ServerInfo;
  /**
   * The error of the call for the heal status, if that call was made and failed. `state` then lacks the heal status.
   */
  readonly problem: Error | undefined;
}

export async function clusterNow(signal: AbortSignal): Promise<ClusterSnapshot> {
  const [info, storage, heal] = await Promise.all([
    adminGet<ServerInfo>('info', {}, signal),
    adminGet<StorageInfo>('storageinfo', {}, signal).catch(asValue),
    may('admin:Heal')
      ? adminRequest('POST', 'background-heal/status').then((text) => JSON.parse(text) as BackgroundHeal, asValue)
      : undefined,
  ]);
  const state = clusterState({
    info,
    storage: storage instanceof CallError ? undefined : storage,
    background: heal instanceof CallError ? undefined : heal,
    nowMs: Date.now(),
  });
  return { state, info, problem: heal instanceof CallError ? heal : undefined };
}

/**
 * Returns the error of an optional call instead of throwing it, because the state can be computed without that call.
 */
function asValue(error: unknown): CallError {
  if (!(error instanceof CallError)) throw error;
  return error;
}

export type Tone = 'good' | 'warn' | 'bad';

interface DriveLabels {
  readonly letter: string;
  readonly tone: Tone;
  readonly name: string;
}

export function driveLabels({ state, takenOffline }: DriveView): DriveLabels {
  if (takenOffline !== undefined) return { letter: 'T', tone: 'warn', name: t('taken offline') };
  const labels: Record<DriveState, [letter: string, tone: Tone, name: string]> = {
    online: ['O', 'good', t('online')],
    healing: ['H', 'warn', t('healing')],
    offline: ['X', 'bad', t('offline')],
    unformatted: ['U', 'bad', t('unformatted')],
    foreign: ['A', 'bad', t('foreign')],
    doubled: ['D', 'bad', t('duplicate')],
    misplaced: ['M', 'warn', t('wrong position')],
    full: ['F', 'warn', t('full')],
    'read-only': ['R', 'warn', t('read-only')],
    denied: ['P', 'warn', t('permission denied')],
    slow: ['S', 'warn', t('slow')],
    faulty: ['E', 'bad', t('faulty')],
    corrupt: ['C', 'bad', t('corrupt format.json')],
    unknown: ['?', 'bad', t('unknown')],
  };
  const [letter, tone, name] = labels[state];
  return { letter, tone, name };
}

export function healthLabel(health: SetHealth): { readonly name: string; readonly tone: Tone } {
  const labels: Record<SetHealth, ReturnType<typeof healthLabel>> = {
    healthy: { name: t('healthy'), tone: 'good' },
    degraded: { name: t('degraded'), tone: 'warn' },
    'no-writes': { name: t('write quorum lost'), tone: 'bad' },
    'no-reads': { name: t('read quorum lost'), tone: 'bad' },
  };
  return labels[health];
}

/** The translation of the cluster status; undefined for English. */
export const statusTexts = (): Translation | undefined => (language.value === 'zh' ? CHINESE_STATUS : undefined);

/**
 * The cluster's problems. Their advice includes CLI commands, which contain the placeholder `ALIAS` because the console
 * does not know the user's alias.
 */
export const problemsIn = (state: ClusterState): Problem[] => problemsOf(state, 'ALIAS');

export const LEVEL_TONES: Readonly<Record<Summary['level'], Tone>> = {
  healthy: 'good',
  warning: 'warn',
  degraded: 'warn',
  critical: 'bad',
  unknown: 'warn',
};

const NOTICE_PROBLEMS = 2;

/** Summarizes what is wrong; undefined if the cluster is healthy. */
export function noticeOf(
  state: ClusterState,
): { readonly tone: Tone; readonly title: string; readonly text: string } | undefined {
  const { level, service, tolerance } = summaryOf(state);
  if (level === 'healthy') return undefined;
  const causes = problemsIn(state)
    .slice(0, NOTICE_PROBLEMS)
    .map(({ cause }) => phrase('sentence', { text: cause }));
  return {
    tone: storedData(state).lost > 0 ? 'bad' : LEVEL_TONES[level],
    title: t('Cluster status: {status}.', { status: phraseText(phrase(level), statusTexts()) }),
    text: sentencesText([service, ...causes, tolerance], statusTexts()),
  };
}
