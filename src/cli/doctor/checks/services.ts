/** Checks of what the server reports about its data and its dependencies. */
import {
  type EventTargetStatus,
  type S3,
  type ServerInfo,
  type UnavailableTier,
} from '../../../shared/client/index.js';
import type { ClusterState } from '../../operations/index.js';
import { shell, type Finding } from '../finding.js';
import { mtsReport } from '../requests.js';

export function checkUnreadable({ unreadable = [], sets }: ClusterState): Finding[] {
  const paths = [...new Set(sets.flatMap(({ drives }) => drives.map(({ path }) => path)))];
  const drives = paths.map((path) => shell`${path}`).join(' ');
  return unreadable.map(({ bucket, key, reason }) => ({
    check: 'unreadable-objects',
    severity: 'critical',
    subject: `${bucket}/${key}`,
    problem: `the object cannot be read: ${reason}`,
    advice: 'Save what is left of it. `mts cluster losses` shows how to restore it from a backup.',
    command: `mts rescue cp ${drives} ${shell`${`${bucket}/${key}`}`} ./rescued`,
  }));
}

export function checkQueues({ services = {} }: ServerInfo, alias: string): Finding[] {
  const { notifications = [], logger = [], audit = [] } = services;
  const eventTargets = notifications
    .flatMap((byKind) => Object.entries(byKind))
    .flatMap(([kind, targets]) =>
      targets.flatMap(Object.entries<EventTargetStatus>).map(([id, one]) => [`${id}:${kind}`, one] as const),
    );
  const logTargets = [...logger, ...audit].flatMap(Object.entries<EventTargetStatus>);
  return [...eventTargets, ...logTargets].flatMap(([subject, { status = '', mts }]) => {
    const common = { check: 'queues', severity: 'warning', subject } as const;
    const { waiting = 0, deadLetters = 0, reason } = mts ?? {};
    const findings: Finding[] = [];
    if (status.toLowerCase() === 'offline')
      findings.push({
        ...common,
        problem: `the target is offline${reason === undefined ? '' : ` (${reason})`}${waiting === 0 ? '' : `; events queued: ${waiting}`}`,
        advice: 'Start the target, or correct its endpoint and credentials. The server log shows the failure.',
        command: shell`mts admin logs --last 100 ${alias}`,
      });
    if (deadLetters > 0)
      findings.push({
        ...common,
        problem: `the target rejected events, which are not retried: ${deadLetters}`,
        advice: 'Fix the receiver, then send them again.',
        command: shell`mts event dead-letter replay --all ${alias} ${subject}`,
      });
    return findings;
  });
}

/** A backlog that is older does not drain as fast as it grows. */
const REPLICATION_LAG_SECONDS = 15 * 60;

export function checkReplication({ replication = [] }: ClusterState, alias: string): Finding[] {
  return replication
    .filter(
      ({ online, failing = 0, oldestAgeSeconds }) =>
        !online || failing > 0 || oldestAgeSeconds >= REPLICATION_LAG_SECONDS,
    )
    .map(({ endpoint, online, failing = 0, count, oldestAgeSeconds, lastError }) => ({
      check: 'queues',
      severity: 'warning',
      subject: endpoint,
      problem:
        `the replication target ${online ? (failing > 0 ? 'does not accept changes' : 'lags') : 'is offline'}; ` +
        `changes queued: ${count}, the oldest for ` +
        `${Math.round(oldestAgeSeconds / 60)} min${lastError === undefined ? '' : ` (${lastError})`}`,
      advice: 'Start the target or remove the cause of its errors, and the backlog drains.',
      command: `${shell`mts replicate status ${`${alias}/`}`}"$BUCKET"`,
    }));
}

export function checkTiers(unavailable: readonly UnavailableTier[], alias: string): Finding[] {
  return unavailable.map(({ name, reason, timedOut }) => ({
    check: 'tiers',
    severity: timedOut ? 'warning' : 'critical',
    subject: name,
    problem: `${timedOut ? 'the tier is slow or unresponsive' : 'objects on the tier cannot be read'} (${reason})`,
    advice: 'Start its server, or correct its credentials with "mts ilm tier update". Then test it.',
    command: shell`mts ilm tier check ${alias} ${name}`,
  }));
}

export function checkKms({ services }: ServerInfo, alias: string): Finding[] {
  const servers = services?.kmsStatus ?? [];
  const offline = servers.filter(({ status }) => status?.toLowerCase() === 'offline');
  return offline.map(({ endpoint = alias, mts }) => ({
    check: 'kms',
    severity: offline.length === servers.length ? 'critical' : 'warning',
    subject: endpoint,
    problem: `the KMS server is offline${mts?.reason === undefined ? '' : ` (${mts.reason})`}`,
    advice: 'Start it, because encrypted objects are unavailable without a KMS. Then check the key.',
    command: shell`mts admin kms key status ${alias}`,
  }));
}

/** A KMS that is online can still hold other keys than those that encrypted the data. */
export async function checkDecryption(s3: S3, signal: AbortSignal): Promise<Finding[]> {
  const { problems = [] } = (await mtsReport<{ readonly problems: string[] }>(s3, 'undecryptable', signal)) ?? {};
  return problems.map((problem) => ({
    check: 'kms',
    severity: 'critical',
    subject: s3.alias.name,
    problem,
    advice:
      'Restart the server with the MINIO_KMS_SECRET_KEY or KES key store, and the root credentials, that wrote the data.',
    command: shell`mts admin logs --last 100 ${s3.alias.name}`,
  }));
}

/** The server's own warnings, which say what to do. */
export function checkSites({ warnings = [] }: ClusterState, alias: string): Finding[] {
  return warnings.map((problem) => ({
    check: 'site-replication',
    severity: 'warning',
    subject: alias,
    problem,
    advice: 'Check that all sites are online and agree. In a quoted command, site names stand for their aliases.',
    command: shell`mts admin replicate status ${alias}`,
  }));
}
