/** Checks of the nodes: availability, versions and clocks. */
import { groupBy } from '../../../shared/base/index.js';
import type { NodeView } from '../../operations/index.js';
import { shell, type Finding } from '../finding.js';

/** Versions are ordered by the clock of the node that wrote them. */
const SKEW_WARNING_MS = 2000;
/** Signatures expire at 15 minutes, and nodes refuse each other earlier. */
const SKEW_CRITICAL_MS = 300_000;

const WAITING_REMEDY = {
  advice: 'Start the other nodes and mount all drives. The log of the server names those that it waits for.',
  command: 'journalctl -n 50 -u mts -u minio',
};

export function startingFinding(alias: string): Finding {
  const problem = 'the server is still waiting for other nodes or drives';
  return { check: 'nodes', severity: 'critical', subject: alias, problem, ...WAITING_REMEDY };
}

export function checkNodes(nodes: readonly NodeView[], alias: string): Finding[] {
  return nodes.flatMap(({ endpoint, state, reason, isClockSkewed }): Finding[] => {
    if (state === 'online' && (reason === '' || isClockSkewed === true)) return [];
    const isOnline = state === 'online';
    return [
      {
        check: 'nodes',
        severity: isOnline ? 'warning' : 'critical',
        subject: endpoint,
        problem: isOnline ? reason : `the node is ${state}${reason === '' ? '' : `: ${reason}`}`,
        advice: isOnline ? 'Read the log of the node.' : 'Check its network and log, then restart the server on it.',
        command: isOnline
          ? shell`mts admin logs ${alias} ${endpoint}`
          : 'systemctl restart mts || systemctl restart minio',
        ...(state === 'initializing' && WAITING_REMEDY),
      },
    ];
  });
}

export function checkVersions(nodes: readonly NodeView[], alias: string): Finding[] {
  const known = nodes.filter(({ version }) => version !== '');
  const byVersion = groupBy(known, ({ version }) => version);
  if (byVersion.size < 2) return [];
  const groups = [...byVersion].map(([version, own]) => `${version} on ${own.map((one) => one.endpoint).join(', ')}`);
  return [
    {
      check: 'versions',
      severity: 'warning',
      subject: alias,
      problem: `the nodes run different versions: ${groups.join('; ')}`,
      advice: 'Install the same version on every node, then restart the cluster.',
      command: shell`mts admin service restart ${alias}`,
    },
  ];
}

export interface ClockOffset {
  readonly subject: string;
  /** The clock that it is compared with. */
  readonly reference: string;
  readonly offsetMs: number;
  /** The measurement may be wrong by this much. */
  readonly errorMs: number;
}

export function checkClocks(offsets: readonly ClockOffset[]): Finding[] {
  return offsets.flatMap(({ subject, reference, offsetMs, errorMs }): Finding[] => {
    const certainMs = Math.abs(offsetMs) - errorMs;
    if (certainMs < SKEW_WARNING_MS) return [];
    const seconds = Math.round(Math.abs(offsetMs) / 1000);
    return [
      {
        check: 'clock',
        severity: certainMs < SKEW_CRITICAL_MS ? 'warning' : 'critical',
        subject,
        problem: `its clock is ${seconds} s ${offsetMs > 0 ? 'ahead of' : 'behind'} that of ${reference}`,
        advice: 'Enable NTP on both machines.',
        command: 'timedatectl set-ntp true',
      },
    ];
  });
}
