/** Sends the audit log and the server log to the configured targets. */
import { logEntry, type RecentLog } from '../../admin/index.js';
import type { Clock, Tracer } from '../../../shared/base/index.js';
import { LogTargets, type QueueHome } from '../../events/index.js';
import type { ServedSettings } from '../node/served-settings.js';

interface Options {
  readonly served: ServedSettings;
  /** The directory for the targets' queues and undeliverable records; undefined on a read-only server. */
  readonly folder: string | undefined;
  readonly home: QueueHome;
  readonly authorities: readonly string[];
  readonly isIsolated?: boolean;
  readonly deploymentId: string;
  /** `host:port` of this node. */
  readonly node: string;
  readonly tracer: Tracer;
  readonly log: RecentLog;
  readonly clock: Clock;
}

interface SentRecords extends Pick<LogTargets, 'states' | 'deadLetterSources'> {
  close(): Promise<void>;
}

export function sendLogs({ served, deploymentId, node, tracer, log, ...options }: Options): SentRecords {
  const targets = new LogTargets({ ...options, deploymentId, log });
  let stop: (() => void) | undefined;
  served.follow((latest) => {
    targets.follow(latest);
    const stopPrevious = stop;
    // Audit records are not even built if there is no audit target.
    stop = targets.takes('request')
      ? tracer.listen(['request'], ({ record }) =>
          targets.publish('request', { deploymentid: deploymentId, ...record }),
        )
      : undefined;
    // Stop the old subscription after starting the new one. Worker processes build audit records only while there is a
    // subscriber, so a gap between the two would lose records.
    stopPrevious?.();
  });
  const endLog = log.listen((record) => {
    if (targets.takes('log')) targets.publish('log', logEntry(deploymentId, node, record));
  });
  return {
    states: () => targets.states(),
    get deadLetterSources() {
      return targets.deadLetterSources;
    },
    close: async () => {
      stop?.();
      endLog();
      await targets.close();
    },
  };
}
