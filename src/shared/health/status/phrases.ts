/** The wording of the cluster status. A phrase stays data until it is shown, so that the console can translate it. */
import { fillPattern } from '../../base/values.js';
import { HISTORY_WORDS } from './history/words.js';

/**
 * In these templates, `{name}` is replaced by a value, and `{count|drive|drives}` by a number followed by the singular
 * or plural form.
 */
const ENGLISH = {
  ...HISTORY_WORDS,
  space: ' ',
  comma: ', ',
  sentence: '{text}.',
  explained: '{text}: {detail}.',
  named: '{text} ({names})',
  more: '{names} and {count} more',
  seconds: '{count|second|seconds}',
  minutes: '{count|minute|minutes}',
  hours: '{count|hour|hours}',
  days: '{count|day|days}',
  set: 'set {numbers}',
  sets: 'sets {numbers}',
  setsOfPool: '{sets} of pool {pool}',
  setCount: '{count} sets',

  healthy: 'healthy',
  degraded: 'degraded',
  critical: 'critical',
  unknown: 'unknown',
  serving: 'Reads and writes work.',
  servingWithLosses: 'Some data is lost.',
  writesFail: 'Writes fail.',
  someWritesFail: 'Some writes fail.',
  readsFail: 'Reads fail.',
  someReadsFail: 'Some reads fail.',
  someReadsMayFail: 'Some reads may fail.',
  noLayout: 'No erasure sets are known.',
  toleranceUnknown: 'The failure tolerance is unknown.',
  tolerance: 'Writes tolerate {writes|more drive failure|more drive failures}, reads {reads}.',
  noParity: 'There is no parity, so a drive failure loses data.',
  waitingForNodes: 'Not started: waiting for {names}.',
  waitingForDrives: 'Not started: waiting for usable drives.',
  belowReadQuorum: 'Below read quorum until {count|more drive is|more drives are} back online.',
  belowReadQuorumRebuilding: 'Below read quorum until {count|more drive is|more drives are} back online or rebuilt.',
  belowWriteQuorum:
    'Below write quorum until {count|more drive is|more drives are} back online. Reads tolerate {reads|failure|failures}.',
  belowWriteQuorumRefusing:
    'Below write quorum until {count|more drive is|more drives are} writable again. Reads tolerate {reads|failure|failures}.',
  belowLockQuorum: 'Too few nodes of pool 1 are online to grant locks. Reads tolerate {reads|failure|failures}.',
  outOfSpace: 'Drives are full. Reads and deletions work.',

  is: '{name} is {state}',
  nodesAre: '{count} nodes are {state}',
  drivesAre: '{count} drives are {state}',
  offlineFor: '{name} has been offline for {age}',
  withDrives: '{text}, with {count|drive|drives}',
  missing: '{count|drive is|drives are} missing',
  percent: '{text}: {percent}%',
  timeLeft: '{text}, about {time} left',
  lost: '{count|version is|versions are} lost',
  lostAtLeast: 'At least {count|version is|versions are} lost',
  lossesUnread: 'The list of lost versions could not be read in time',
  unusedDrives: 'Some nodes do not use all drives of {sets}',
  lowParity: 'Some versions have only EC:{parity}',
  earlierParity: 'Open uploads or uncounted versions may have the earlier parity EC:{parity}',
  isolated:
    'Warning: the server is isolated, and changes nothing outside its drives until a start with --end-isolation',
  warning: 'Warning',
  theDrive: 'the drive',
  theNode: 'the node',
  pair: '{first}, {second}',
  hadErrors: '{names} had {errors}',
  corruptShards: '{count|corrupt shard|corrupt shards}',
  ioErrors: '{count|I/O error|I/O errors}',
  timeouts: '{count|timeout|timeouts}',
  inodeCount: '{count|inode|inodes}',
  itsClock: 'its clock',
  clockOf: 'The clock of {name}',
  clockAhead: '{clock} is {seconds} s ahead of that of {reference}',
  clockBehind: '{clock} is {seconds} s behind that of {reference}',
  clocksDiffer: 'The clocks of {names} differ from that of {reference} by up to {seconds} s',
  theCertificate: 'the TLS certificate',
  certificateOf: 'The TLS certificate of {names}',
  expiresOn: '{certificate} expires on {date}',
  expiredOn: '{certificate} expired on {date}',
  hasExpired: '{certificate} has expired',
  mixedVersions: 'The nodes run different versions',
  versionOn: '{version} on {names}',
  noReadQuorum: 'The set is below read quorum: {online} of {size} drives are online',
  noWriteQuorum: 'The set is below write quorum: {online} of {size} drives are online',
  someRebuilding: '{text}, {count} of them being rebuilt',
  someNotWritable: '{text}, {count} of them not writable',
  unreadable: 'The object cannot be read',
  theReplicationTarget: 'the replication target',
  replicationTarget: 'Replication target {name}',
  theTarget: 'the target',
  target: 'Target {name}',
  deadLetters: '{name} rejected events, which are not retried: {count}',
  theKms: 'the KMS server',
  kms: 'KMS server {name}',

  offline: 'offline',
  starting: 'starting',
  impaired: 'online, but impaired',
  unmounted: 'not mounted',
  hanging: 'not responding',
  percentFull: '{percent}% full',
  percentInodes: 'short of inodes, with {percent}% used',
  rejecting: 'rejecting changes',
  lagging: 'lagging',
  unformatted: 'unformatted',
  foreign: 'foreign',
  doubled: 'a duplicate',
  misplaced: 'misplaced',
  healing: 'being rebuilt',
  full: 'full',
  'read-only': 'read-only',
  denied: 'denying access',
  slow: 'slow',
  faulty: 'faulty',
  corrupt: 'corrupt',
  unrecognized: 'in an unknown state',
  hindered: 'impossible to heal',
  takenOffline: 'out of service: {by} took it offline {age} ago',
  cordoned: 'cordoned: {by} announced maintenance {age} ago',
  behind: 'healing {count|missed write|missed writes}',

  canFail: '{count|more drive|more drives} can fail in {sets}.',
  nextStopsWrites: 'The next drive failure stops writes in {sets}.',
  nextStopsReads: 'The next drive failure stops reads in {sets}.',
  setWritesFail: 'Writes fail in {sets}.',
  setReadsFail: 'Reads fail in {sets}.',
  setFull: 'New objects go to other pools instead of {sets}.',
  locksFail: 'Writes to all pools need locks from the nodes of pool 1.',
  keepDrives: 'Do not wipe a failed drive: its data is needed.',
  retired: 'The pool is decommissioned, so no request is affected.',
  lostEffect: 'Healing cannot fix that.',
  healFailures: '{count|version|versions} could not be healed so far.',
  lowParityEffect: 'That limits the tolerance.',
  disk: 'Disk: {names}.',
  disks: 'Disks: {names}.',
  dyingEffect: 'Repeated errors mean a failing disk.',
  misplacedEffect: 'mts serves misplaced drives, but MinIO would refuse them.',
  fullEffect: 'A full drive takes no writes.',
  excess: 'It holds {amount} more than the other drives of its set, which have the same objects.',
  excesses: 'Each holds at least {amount} more than the other drives of its set, which have the same objects.',
  clockEffect: 'Versions can be ordered wrongly.',
  clockRefused: 'Nodes refuse each other from 5 minutes.',
  clientsRefuse: 'Clients refuse to connect.',
  clientsWillRefuse: 'Clients will then refuse to connect.',
  mixedVersionsEffect: 'Change no users or settings until all are upgraded.',
  eventsQueued: '{count|event is|events are} queued.',
  cordonedDown: 'It is offline.',
  cordonedStarting: 'It is starting.',
  cordonEnds: 'It raises no alert for another {time}.',
  cordonEnded: 'The announced time ended {time} ago.',
  kmsEffect: 'Encrypted objects cannot be read or written.',
  backlog: '{count|change is|changes are} waiting, the oldest for {age}.',

  startNode: 'Start the node, or repair its network.',
  startNodes: 'Start the nodes, or repair their network.',
  readLog: 'If this lasts, read the log of the node.',
  mountOrReplace: 'Check the mount. Replace a failed drive with an empty one at the same path.',
  mount: 'Check the mount and the kernel log.',
  replaceLast: 'Replace a failed drive only if it cannot be repaired, and keep it.',
  mountOrFormat: 'Mount the drive if it has data; the server formats an empty replacement.',
  mountCorrect: 'Mount the correct drive at each path; `{command}` on the node identifies it.',
  freeSpace: 'Delete objects or add a pool; `mts cluster space {alias}` shows what takes the space.',
  remount: 'Check the kernel log, then remount or replace the drive.',
  chown: "Give the drive's files to the server's user.",
  checkSmart: 'Check the SMART data and the kernel log, and replace a drive before it fails.',
  awaitStart: 'If this lasts, its log says what it waits for: `{command}`.',
  readLogs: 'If this lasts, run `{command}`.',
  retry: 'Retry with `{command}`.',
  setClock: 'Enable NTP on both machines: `{command}`.',
  setClockToJoin: 'Correct the clock with `{command}`; the node then rejoins.',
  renewCertificate:
    'Renew public.crt and private.key in the certificates directory; the node loads them without a restart.',
  upgradeNext: 'Upgrade {name} next: install {version} there and run `{command}`.',
  upgradeCordoned: 'Upgrade {name} next: run `{cordon}`, install {version} there, run `{command}`, and uncordon it.',
  upgradeLater: 'Upgrade {name} to {version} next, but it cannot be stopped safely now: see `{command}`.',
  upgradeMinio: 'Install {version} on {name} and the other older nodes, and run `{command}` there.',
  restoreQuorum: 'Bring its drives back. Do not erase or format any of them.',
  mountDisk: 'Mount it on its node: `{command}`.',
  thaw: 'If it is frozen, run `{command}`; otherwise read the kernel log. Keep the node running.',
  thawOrDetach:
    'If it is frozen, run `{command}`. If the kernel log shows that the disk has failed, run `umount -l {path}` and replace it. Keep the node running.',
  moveFormatAside:
    'If the right drive is mounted there, move its format.json aside; the server recreates it and heals the drive.',
  swapBack: 'Stop the server, swap the mounts of {first} and {second}, also in /etc/fstab, and start it.',
  reorder: "The server's log names the position of each. Stop the server, mount them in that order, and start it.",
  removeOtherFiles: 'Remove the files that are not in a bucket or .minio.sys: `{command}` finds them.',
  replaceDisk:
    'Run `mts admin heal -r --scan deep {alias}`. Then replace the disk with an empty one at the same path, and keep the old one until the rebuild ends.',
  healThenReplace:
    'Other drives of the set have faults too. Fix those, run `mts admin heal -r --scan deep {alias}`, then replace one disk at a time and keep it.',
  offlineHanging:
    'Stop waiting for it with `{offline}`. If it is frozen, run `{command}`; otherwise read the kernel log. Keep the node running.',
  offlineFailing: 'Check the mount and the kernel log. Before you repair or replace the disk, run `{offline}`.',
  offlineSlow:
    'Check the SMART data and the kernel log. To replace the disk, run `mts admin heal -r --scan deep {alias}`, then `{offline}`.',
  offlineDying:
    'Run `mts admin heal -r --scan deep {alias}`, then `{offline}`. Replace the disk with an empty one at the same path, run `{online}`, and keep the old disk until the rebuild ends.',
  replaceThenOnline:
    'Repair the disk, or mount an empty one at the same path and keep the old one until the rebuild ends. Then run `{command}`.',
  repairThenOnline: 'After the repair, run `{command}`.',
  bringBack: 'Mount the same disk, and bring it back with `{command}`.',
  uncordon: 'After the maintenance, run `{command}`.',
  copyDisk: 'There is no parity to rebuild from: stop the server, and replace the disk with a copy of it.',
  runHeal: 'Remove the cause, then run `{command}`.',
  rescue: 'Without a backup, save what is left of it.',
  startTarget: 'Start the target, or correct its endpoint and credentials.',
  replay: 'Fix the receiver, then run `{command}`.',
  startKms: 'Start it, then check the key with `{command}`.',
  checkSites: 'Check that all sites are online and agree. In a quoted command, site names stand for their aliases.',
  endIsolation:
    'If this copy must replace production, stop the original, and start all nodes once with --end-isolation.',
  listLosses: 'Restore from a backup: see `mts cluster losses {alias}`.',
  upgradeParity: 'Run `mts admin heal --upgrade-parity {alias}` to rewrite them to EC:{parity}.',
  checkTarget: 'Check the target and the network to it.',
  follow: 'Follow it with `mts admin heal {alias}`.',
  thenFollow: 'After the fix, check `mts admin heal {alias}`.',
  thenHeal: 'After the fix, run `mts admin heal -r {alias}`.',

  unknownOnMinio:
    'Lost versions, missed writes and stored parity are unknown: MinIO does not report them. The tolerance assumes EC:{parity}.',
  unknownStoredData: 'Lost versions and stored parity are unknown. The tolerance assumes EC:{parity}.',
  uncountedParity: 'Stored parity is not counted yet: older versions may tolerate fewer failures.',
  reducedRedundancy: '{count|version has|versions have} reduced redundancy, outside the tolerance.',
};

export type PhraseId = keyof typeof ENGLISH;
export type Translation = Readonly<Record<PhraseId, string>>;

/** A list is shown with commas. */
type PhraseValue = string | number | Phrase | readonly string[];

export interface Phrase {
  readonly id: PhraseId;
  readonly values: Readonly<Record<string, PhraseValue>>;
}

export const phrase = (id: PhraseId, values: Phrase['values'] = {}): Phrase => ({ id, values });

export function phraseText({ id, values }: Phrase, texts: Translation = ENGLISH): string {
  const plain = (value: PhraseValue): string | number =>
    typeof value !== 'object' ? value : 'id' in value ? phraseText(value, texts) : value.join(texts.comma);
  return fillPattern(texts[id], (name) => plain(values[name] ?? ''));
}

export const sentencesText = (phrases: readonly Phrase[], texts: Translation = ENGLISH): string =>
  phrases.map((one) => phraseText(one, texts)).join(texts.space);

/** Uses the largest unit of which there are at least two, so that rounding changes the value by at most a quarter. */
export function durationPhrase(ms: number): Phrase {
  const units = [
    ['days', 86_400_000],
    ['hours', 3_600_000],
    ['minutes', 60_000],
  ] as const;
  const [id, size] = units.find(([, unitMs]) => ms >= 2 * unitMs) ?? (['seconds', 1000] as const);
  return phrase(id, { count: Math.max(1, Math.round(ms / size)) });
}

/** `a, b and 5 more`. */
export function namesPhrase(names: readonly string[], shown: number, total = names.length): PhraseValue {
  const first = names.slice(0, shown);
  return total > first.length ? phrase('more', { names: first, count: total - first.length }) : first;
}

/** Joins ascending numbers into ranges: `[1, 2, 3, 11]` becomes `['1-3', '11']`. */
export function numberRanges(numbers: readonly number[]): string[] {
  const ranges: [first: number, last: number][] = [];
  for (const number of numbers) {
    const last = ranges.at(-1);
    if (last?.[1] === number - 1) last[1] = number;
    else ranges.push([number, number]);
  }
  return ranges.map(([first, last]) => (first === last ? String(first) : `${first}-${last}`));
}
