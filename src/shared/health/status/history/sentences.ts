/**
 * Formats each event of the history (the server's stored log of problems, administrative changes and jobs) as one line,
 * for `cluster events`, the dashboard and the console.
 */
import { escapeControls } from '../../../base/sanitize.js';
import type {
  AdminEvent,
  DeletionEvent,
  HistoryEvent,
  HistoryResponse,
  JobEvent,
  NodeEvent,
  ProblemEvent,
} from '../../../history/events.js';
import { phrase, phraseText, type Phrase, type PhraseId, type Translation } from '../phrases.js';
import { CHANGES } from './words.js';

/**
 * Formats a timestamp that appears inside an event's sentence, such as the event's end. `startMs` is the event's start,
 * so that the function can leave out the date if both are on the same day.
 */
type TimeText = (atMs: number, startMs: number) => string;

/** The result has no line breaks or other control characters, whatever the event contains. */
export const eventText = (event: HistoryEvent, timeText: TimeText, texts?: Translation): string =>
  escapeControls(phraseText(eventPhrase(event, timeText), texts));

/**
 * The message that some events may be missing, because a node did not respond, or because a drive could not be read by
 * a command that reads the drives directly.
 */
export const gapText = (gap: HistoryResponse['unreachable'][number], texts?: Translation): string =>
  escapeControls(phraseText(phrase('notAsked', gap), texts));

function eventPhrase(event: HistoryEvent, timeText: TimeText): Phrase {
  const { startMs, endMs = startMs, count } = event;
  const withEnd = (text: Phrase): Phrase =>
    endMs - startMs < MINUTE_MS ? text : phrase('until', { text, time: timeText(endMs, startMs) });
  const withRepeats = (text: Phrase): Phrase =>
    count > 1 ? withEnd(phrase('repeated', { text, count: counted(count) })) : text;
  switch (event.kind) {
    case 'problem': {
      if (count === 1) return withDetail(problemPhrase(event), event.detail);
      const text = withDetail(withRepeats(problemState(event, 'was')), event.detail);
      return event.endMs === undefined ? phrase('notEnded', { text }) : text;
    }
    case 'node':
      return withRepeats(nodePhrase(event, timeText));
    case 'job':
      return withRepeats(jobPhrase(event));
    case 'admin':
      return withRepeats(acted(event, changePhrase(event)));
    case 'objects':
      return withEnd(acted(event, deletionPhrase(event)));
  }
}

const MINUTE_MS = 60_000;

/** Quotes a name that could pass for part of the sentence, such as the key `a, until 03:00`. */
const quoted = (name: string): string => (/^[^\s\p{C}\p{Z}"\\()]+$/u.test(name) ? name : JSON.stringify(name));

/**
 * Adds thousands separators. A count of 1 stays a number, because the phrase templates use the singular only for that.
 */
const counted = (count: number): string | number => (count === 1 ? count : count.toLocaleString('en-US'));

const withoutScheme = (endpoint: string): string => endpoint.replace(/^https?:\/\//, '');

const withDetail = (text: Phrase, detail: string | Phrase | undefined): Phrase =>
  detail === undefined || detail === '' ? text : phrase('withDetail', { text, detail });

/**
 * Looks up a key that comes from the server. It may be any text, so inherited names such as `constructor` must not
 * match.
 */
const rowOf = <T>(table: Readonly<Record<string, T>>, key: string): T | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined;

/** `40 s`, `41 min`, `2 h 4 min`, `3 d 5 h`. */
function lengthPhrase({ startMs, endMs = startMs }: HistoryEvent): Phrase {
  const seconds = Math.max(1, Math.round((endMs - startMs) / 1000));
  const id = seconds < 60 ? 'inSeconds' : seconds < 3600 ? 'inMinutes' : seconds < 86_400 ? 'inHours' : 'inDays';
  const [days, hours, minutes] = [seconds / 86_400, (seconds / 3600) % 24, (seconds / 60) % 60];
  return phrase(id, { days: Math.floor(days), hours: Math.floor(hours), minutes: Math.floor(minutes), seconds });
}

const PLAIN_STATES: readonly PhraseId[] = [
  'offline',
  'starting',
  'impaired',
  'unmounted',
  'hanging',
  'rejecting',
  'lagging',
  'unformatted',
  'foreign',
  'doubled',
  'misplaced',
  'healing',
  'full',
  'read-only',
  'denied',
  'slow',
  'faulty',
  'corrupt',
  'unrecognized',
  'hindered',
  'cutOff',
];

/**
 * The phrase for each `condition` of a problem event. Where `cluster status` uses a phrase with placeholders, such as
 * `percentFull`, this table has one without them, because the event does not store their values.
 */
const STATES: Readonly<Record<string, PhraseId>> = {
  ...Object.fromEntries(PLAIN_STATES.map((id) => [id, id])),
  percentFull: 'nearlyFull',
  percentInodes: 'shortOfInodes',
  behind: 'catchingUp',
  takenOffline: 'outOfService',
  cordoned: 'inMaintenance',
  noReadQuorum: 'belowReads',
  noWriteQuorum: 'belowWrites',
};

const TOPICS: Readonly<Record<string, PhraseId>> = {
  clock: 'ofClock',
  certificate: 'ofCertificate',
  'drive-errors': 'ofDriveErrors',
  versions: 'ofVersions',
  'unreadable-objects': 'ofLosses',
  parity: 'ofParity',
  forecast: 'ofForecast',
};

/** `NAME was offline`, or `NAME: CAUSE` for a condition that is not in `STATES`. */
function problemState({ check, subject, condition, cause }: ProblemEvent, tense: 'is' | 'was'): Phrase {
  // Quote the subject if it is an object key. Other checks have endpoints or names such as `pool 1, set 2`.
  const name = check === 'unreadable-objects' && subject !== '' ? quoted(subject) : withoutScheme(subject);
  const state = rowOf(STATES, condition);
  if (state !== undefined && name !== '') return phrase(tense, { name, state: phrase(state) });
  const detail = phrase(cause === '' ? 'severalProblems' : (rowOf(TOPICS, check) ?? 'ofOtherCheck'), { cause });
  // `brokenLink` means that two nodes cannot reach each other. Its cause already names both nodes.
  return name === '' || condition === 'brokenLink' ? detail : phrase('withDetail', { text: name, detail });
}

function problemPhrase(event: ProblemEvent): Phrase {
  const { endMs, isEndUnobserved } = event;
  const text = problemState(event, endMs === undefined ? 'is' : 'was');
  if (endMs === undefined) return text.id === 'is' ? text : phrase('notEnded', { text });
  const [exact, atMost] =
    text.id === 'was' ? (['lasted', 'lastedAtMost'] as const) : (['causeLasted', 'causeLastedAtMost'] as const);
  return phrase(isEndUnobserved === true ? atMost : exact, { text, time: lengthPhrase(event) });
}

function nodePhrase({ action, node: name, version, lastSeenMs, startMs }: NodeEvent, timeText: TimeText): Phrase {
  const node = name ?? phrase('severalNodes');
  if (action === 'stop') return phrase('nodeStopped', { node });
  if (action === 'start') return phrase(version === '' ? 'nodesStarted' : 'nodeStarted', { node, version });
  const text = phrase('nodeCrashed', { node });
  return lastSeenMs === undefined ? text : phrase('lastSeen', { text, time: timeText(lastSeenMs, startMs) });
}

const JOB_STATES: Readonly<Record<JobEvent['state'], PhraseId>> = {
  running: 'jobRunning',
  completed: 'jobCompleted',
  failed: 'jobFailed',
  canceled: 'jobCanceled',
};

function jobPhrase(event: JobEvent): Phrase {
  const { state, done, failed, error } = event;
  const text = phrase(JOB_STATES[state], { job: jobName(event), time: lengthPhrase(event) });
  if (state === 'running' || done === undefined) return withDetail(text, error);
  const id = failed === undefined ? 'versionCount' : failed === 0 ? 'versionsDone' : 'versionsFailed';
  return withDetail(withDetail(text, phrase(id, { count: counted(done), failed: counted(failed ?? 0) })), error);
}

function jobName({ jobKind, description }: JobEvent): Phrase {
  const [, drive] = jobKind === 'heal' ? (/^drive (.+)$/.exec(description) ?? []) : [];
  if (drive !== undefined) return phrase('rebuildOf', { drive: withoutScheme(drive) });
  const text = phrase(jobKind === '' ? 'severalJobs' : 'jobNamed', { kind: jobKind });
  return description ? phrase('named', { text, names: description }) : text;
}

const SERVICES: Readonly<Record<string, PhraseId>> = {
  lifecycle: 'byLifecycle',
  replication: 'byReplication',
  provisioning: 'byProvisioning',
  anonymous: 'byAnonymous',
};

/** `ada (10.0.0.7, access key backup) ACTION`. */
function acted({ service, user, address, accessKey, isSummed }: AdminEvent | DeletionEvent, action: Phrase): Phrase {
  const unnamed = rowOf(SERVICES, service ?? '') ?? (isSummed === true ? 'bySeveral' : 'byUnknown');
  const text = service === undefined && user !== undefined ? quoted(user) : phrase(unnamed);
  const from = address ? quoted(address) : undefined;
  const key = accessKey ? phrase('withKey', { name: quoted(accessKey) }) : undefined;
  const names = from !== undefined && key !== undefined ? phrase('pair', { first: from, second: key }) : (from ?? key);
  return phrase('acted', { actor: names === undefined ? text : phrase('named', { text, names }), action });
}

const PUBLIC_ACCESS: Readonly<Record<string, PhraseId>> = {
  read: 'publicRead',
  write: 'publicWrite',
  'read-write': 'publicReadWrite',
  none: 'notPublic',
};

/**
 * Describes an administrative change with its template in `CHANGES`. Details for which the template has no placeholder
 * follow in parentheses, so that none is hidden.
 */
function changePhrase({ action, bucket, details }: AdminEvent): Phrase {
  const given = Object.entries({ ...(bucket !== undefined && { bucket }), ...details });
  const values = Object.fromEntries(given.map(([key, value]) => [key, quoted(value)]));
  const holder = values['user'] === undefined ? 'group' : 'user';
  const target = phrase(holder === 'user' ? 'userNamed' : 'groupNamed', { name: values[holder] ?? '' });
  // Admin calls with the suffix `LDAP` or `V2` make the same change as the call without it, so they share its template.
  const change = action.replace(/(?:LDAP|V2)$/, '');
  const pattern = rowOf(CHANGES, change);
  const needed = (pattern?.match(/(?<=\{)\w+/g) ?? []).map((key) => (key === 'target' ? holder : key));
  const fits = pattern !== undefined && needed.every((key) => values[key] !== undefined);
  const access = fits && action === 'PutBucketPolicy' ? rowOf(PUBLIC_ACCESS, details['public'] ?? '') : undefined;
  const text = fits
    ? phrase(access ?? (change as keyof typeof CHANGES), { ...values, target })
    : phrase(action === '' ? 'severalChanges' : 'called', { action: quoted(action) });
  const shown = fits ? [...needed, ...(access === undefined ? [] : ['public'])] : [];
  const names = given.flatMap(([key, value]) => (shown.includes(key) ? [] : `${quoted(key)} ${quoted(value)}`));
  return names.length === 0 ? text : phrase('named', { text, names });
}

function deletionPhrase(event: DeletionEvent): Phrase {
  const { bucket, prefix = '', count, markers } = event;
  const values = { path: quoted(`${bucket}/${prefix}`), count: counted(count) };
  const text = phrase(deletionWords(event), values);
  if (markers === 0) return text;
  return markers === count ? phrase('allMarkers', { text }) : phrase('someMarkers', { text, count: counted(markers) });
}

function deletionWords({ bucket, prefix = '', count, isForced }: DeletionEvent): PhraseId {
  if (bucket === undefined) return 'deletedAnywhere';
  if (isForced === true) return 'forceDeleted';
  if (prefix === '' || prefix.endsWith('/')) return 'deletedBelow';
  return count === 1 ? 'deletedOne' : 'deletedStarting';
}
