/** The messages of `drive offline|online` and `node cordon|uncordon`. The dashboard shows the same ones. */
import { plural, shell } from '../../../shared/base/index.js';
import type { MaintenanceRequest, MaintenanceResult, SetAfterChange } from '../../../shared/client/index.js';
import { DEFAULT_CORDON_MS } from '../../../shared/health/index.js';
import { durationPhrase, phraseText } from '../../../shared/health/status/phrases.js';
import type { PlannedChange } from '../../operations/index.js';
import { formatTime } from '../output/time.js';
import { reasonsText } from './maintenance.js';

type Action = MaintenanceRequest['action'];

export const changeCommand = (action: Action, alias: string, name: string): string =>
  shell`mts ${action === 'offline' || action === 'online' ? 'drive' : 'node'} ${action} ${alias} ${name}`;

/** `take NAME offline`. */
const clauseOf = (action: Action, name: string): string =>
  ({
    offline: `take ${name} offline`,
    online: `bring ${name} online`,
    cordon: `cordon ${name}`,
    uncordon: `uncordon ${name}`,
  })[action];

export const unableTo = (action: Action, name: string): string => `Unable to ${clauseOf(action, name)}.`;

export const changeQuestion = ({ request, name }: PlannedChange): string =>
  `${clauseOf(request.action, name).replace(/^./, (first) => first.toUpperCase())}?`;

/** Why the server refuses the change; undefined if it allows the change. */
export function refusalText({ obstacles }: PlannedChange): string | undefined {
  if (obstacles.length === 0) return undefined;
  const kinds = new Set(obstacles.map(({ kind }) => kind));
  const reasons = reasonsText(obstacles.map(({ reason }) => reason));
  if (kinds.has('release')) return `${reasons}.`;
  if (kinds.has('layout')) return `That would cause an outage: ${reasons}.`;
  const isPassing = obstacles.every(({ kind }) => kind === 'rebuild' || kind === 'missed-writes');
  return `That could cause an outage: ${reasons}. Retry ${isPassing ? 'when healing has ended' : 'after that is resolved'}.`;
}

const UNCHANGED: Readonly<Record<Action, string>> = {
  offline: 'is already offline',
  online: 'was not taken offline',
  cordon: 'is already cordoned',
  uncordon: 'is not cordoned',
};

/** What the change will do. */
export function planSentences({ request, name, disk, sets, isUnchanged }: PlannedChange): string[] {
  const unchanged = isUnchanged ? [`${name} ${UNCHANGED[request.action]}.`] : [];
  const ofDisk = disk === '' ? [] : [`Disk: ${disk}.`];
  switch (request.action) {
    case 'offline':
      if (isUnchanged) return unchanged;
      return [
        `All nodes will stop using ${name} until it is brought online. Its data is kept.`,
        ...ofDisk,
        ...toleranceSentence('Without it', sets),
      ];
    case 'online':
      if (isUnchanged) return unchanged;
      return [
        `All nodes will use ${name} again. The same disk gets the writes that it missed; an empty one is rebuilt.`,
      ];
    case 'cordon':
      return [
        ...unchanged,
        `${name} will fail its readiness probe, so that load balancers drain it. It keeps running until you stop it.`,
        `Its absence raises no alert for ${phraseText(durationPhrase(request.forMs ?? DEFAULT_CORDON_MS))}, unless a quorum is lost.`,
        ...toleranceSentence('While it is stopped', sets),
      ];
    case 'uncordon':
      return isUnchanged
        ? unchanged
        : [`${name} will pass its readiness probe again, and its absence will raise alerts.`];
  }
}

/** How many more drive failures the weakest erasure set tolerates after the change. */
function toleranceSentence(condition: string, sets: readonly SetAfterChange[]): string[] {
  if (sets.length === 0) return [];
  const writes = Math.min(...sets.map(({ writeFailuresLeft }) => writeFailuresLeft));
  const reads = Math.min(...sets.map(({ readFailuresLeft }) => readFailuresLeft));
  // The set is below its write quorum. The server accepts such a change only for a drive or node that has failed
  // already, so the outage is not caused by the change.
  if (writes < 0)
    return [
      `${reads < 0 ? 'Reads and writes' : 'Writes'} fail already. \`mts cluster status\` names the drives to bring back.`,
    ];
  return [`${condition}, writes tolerate ${plural(writes, 'more drive failure')}, reads ${reads}.`];
}

const FILES: Readonly<Record<NonNullable<MaintenanceResult['files']>, string>> = {
  released: 'Its files are closed, so it can be unmounted.',
  hung:
    'A system call on it has not returned, so `umount` may report that it is busy. Thaw it with `fsfreeze -u` if it ' +
    'is frozen, or detach it with `umount -l`.',
  unknown: 'Its node did not confirm that its files are closed.',
};

/** True if a drive was brought online, but its node did not confirm that it can use the disk. */
export const hasFailed = ({ request }: PlannedChange, { found }: MaintenanceResult): boolean =>
  request.action === 'online' && found?.disk !== 'same' && found?.disk !== 'empty';

/** What the change has done, and the next step. */
export function resultSentences({ request, name }: PlannedChange, result: MaintenanceResult, alias: string): string[] {
  const { files = 'unknown', found, cordon, unconfirmed } = result;
  const next = (action: Action): string => `After the maintenance, run \`${changeCommand(action, alias, name)}\`.`;
  const gaps = unconfirmed.map(
    ({ node, reason }) => `${node} did not confirm (${reason}), and adopts the change when it reconnects.`,
  );
  switch (request.action) {
    case 'offline':
      return [`${name} is offline. ${FILES[files]}`, ...gaps, next('online')];
    case 'online':
      return [foundSentence(name, found, alias), ...gaps];
    case 'cordon': {
      const until = cordon === undefined ? '' : ` It raises no alert until ${formatTime(new Date(cordon.until))}.`;
      return [`${name} is cordoned, and can be stopped.${until}`, ...gaps, next('uncordon')];
    }
    case 'uncordon':
      return [`${name} is in service.`, ...gaps];
  }
}

function foundSentence(name: string, found: MaintenanceResult['found'], alias: string): string {
  const follow = `Follow it with \`${shell`mts admin heal ${alias}`}\`.`;
  switch (found?.disk) {
    case 'same':
      return `${name} is online, and gets any writes that it missed. ${follow}`;
    case 'empty':
      return `${name} is online. The disk is empty, and is rebuilt. ${follow}`;
    case 'unusable':
      return `${name} is no longer kept offline, but cannot be used: ${found.remark}. Check first that its disk is mounted.`;
    default:
      return `${name} is no longer kept offline, but its node did not confirm that the disk works.`;
  }
}
