/** How the cluster is, by the same rules as `mts cluster status`. */
import {
  clusterState,
  type ClusterState,
  type DriveState,
  type SetHealth,
} from '../../../operations/cluster/cluster-state.js';
import type { BackgroundHeal, ServerInfo, StorageInfo } from '../../../client/admin/types.js';
import { ask, tell } from '../base/admin.js';
import { CallError } from '../base/http.js';
import { may } from '../base/session.js';
import { t } from '../base/text.js';

export interface ClusterNow {
  readonly state: ClusterState;
  /** undefined where somebody may not see it, or a single drive has nothing to be healed from. */
  readonly background: BackgroundHeal | undefined;
  readonly info: ServerInfo;
}

export async function clusterNow(signal: AbortSignal): Promise<ClusterNow> {
  const [info, storage, background] = await Promise.all([
    ask<ServerInfo>('info', {}, signal),
    ask<StorageInfo>('storageinfo', {}, signal).catch(orNothing),
    may('admin:Heal')
      ? tell('POST', 'background-heal/status').then((text) => JSON.parse(text) as BackgroundHeal, orNothing)
      : undefined,
  ]);
  return { state: clusterState({ info, storage, background, nowMs: Date.now() }), background, info };
}

function orNothing(error: unknown): undefined {
  if (!(error instanceof CallError)) throw error;
}

export type Tone = 'good' | 'warn' | 'bad';

interface DriveWords {
  readonly letter: string;
  readonly tone: Tone;
  readonly name: string;
  /** What it means, and what to do. Empty where nothing is to be done. */
  readonly advice: string;
}

export function wordsOf(state: DriveState): DriveWords {
  const words = (letter: string, tone: Tone, name: string, advice = ''): DriveWords => ({ letter, tone, name, advice });
  switch (state) {
    case 'online':
      return words('O', 'good', t('online'));
    case 'healing':
      return words('H', 'warn', t('healing'), t('It is being filled from the others. Nothing is to be done.'));
    case 'offline':
      return words(
        'X',
        'bad',
        t('offline'),
        t(
          'It does not answer. Look whether it is mounted and its server runs. A dead one is replaced by an empty one at the same path: the server fills it by itself.',
        ),
      );
    case 'unformatted':
      return words(
        'U',
        'bad',
        t('empty'),
        t(
          'It is an empty folder without an identity. Where the disk should hold data, mount it; else the server takes it in by itself.',
        ),
      );
    case 'foreign':
      return words(
        'A',
        'bad',
        t('of another cluster'),
        t('It belongs to another cluster, and nothing is written to it. Put in the right one.'),
      );
    case 'doubled':
      return words(
        'D',
        'bad',
        t('a copy'),
        t('Another drive has the same identity, and nothing is written to this one. Take the copy out.'),
      );
    case 'misplaced':
      return words(
        'M',
        'warn',
        t('in another place'),
        t('It is served where it is. MinIO would refuse it: give the drives in their order before it starts.'),
      );
    case 'full':
      return words('F', 'warn', t('full'), t('It takes no new data. Delete something, or add a pool.'));
    case 'read-only':
      return words(
        'R',
        'warn',
        t('read only'),
        t('It takes no changes. Look why the file system was mounted read only; often the disk is failing.'),
      );
    case 'denied':
      return words(
        'P',
        'warn',
        t('no permission'),
        t('The server may not change some of its files. Give them to the user that runs it.'),
      );
    case 'slow':
      return words(
        'S',
        'warn',
        t('slow'),
        t(
          'It takes much longer than the others of its set. Look at its health (SMART) and replace it before it fails.',
        ),
      );
    case 'faulty':
      return words(
        'E',
        'bad',
        t('failing'),
        t('It fails, or has not answered for half a minute. Replace it by an empty one at the same path.'),
      );
    case 'corrupt':
      return words(
        'C',
        'bad',
        t('identity damaged'),
        t('Its format.json is damaged. The server gives it back where enough other drives are there.'),
      );
    case 'unknown':
      return words('?', 'bad', t('unknown'));
  }
}

export function healthWords(health: SetHealth): { readonly name: string; readonly tone: Tone } {
  switch (health) {
    case 'healthy':
      return { name: t('healthy'), tone: 'good' };
    case 'degraded':
      return { name: t('degraded'), tone: 'warn' };
    case 'no-writes':
      return { name: t('no writes'), tone: 'bad' };
    case 'no-reads':
      return { name: t('some files cannot be read'), tone: 'bad' };
  }
}

/** What the worst set still bears. */
export function verdictOf({ sets, health }: ClusterState): string {
  const reads = Math.min(...sets.map(({ readFailuresLeft }) => readFailuresLeft));
  const writes = Math.min(...sets.map(({ writeFailuresLeft }) => writeFailuresLeft));
  if (sets.length === 0) return '';
  if (health === 'no-reads')
    return t('Some files cannot be read until {count|more drive is|more drives are} back.', { count: -reads });
  if (health === 'no-writes')
    return t('Nothing can be written until {count|more drive is|more drives are} back. Files can be read.', {
      count: -writes,
    });
  return t('{writes|more drive|more drives} may fail before writes stop, {reads} before reads do.', { writes, reads });
}
