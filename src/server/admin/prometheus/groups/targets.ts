/** The queues of notification, audit and log targets. */
import type { DeliveryState } from '../../../events/index.js';
import type { NodeReport } from '../../node-report.js';
import {
  counter,
  eachNode,
  gauge,
  metricGroup,
  NODE_ENDPOINTS,
  NODE_LABEL,
  perNode,
  sum,
  type Labels,
  type OfNode,
} from '../group.js';

interface Target extends DeliveryState {
  readonly id: string;
  /** The target's type, such as `webhook` or `audit_kafka`. */
  readonly kind: string;
}

const targetsIn = (states: NodeReport['eventTargets'] = {}): Target[] =>
  Object.entries(states).map(([name, state]) => {
    const [id = '', kind = ''] = name.split(':');
    return { ...state, id, kind };
  });

const TARGET_LABELS: Labels<Target & OfNode> = { ...NODE_LABEL, target_id: (t) => t.id, target_name: (t) => t.kind };

const notificationTargets = metricGroup(perNode((node) => targetsIn(node.eventTargets)))({
  v2: { endpoints: NODE_ENDPOINTS, prefix: 'minio_notify_target_', labels: TARGET_LABELS },
  metrics: [
    gauge('queue_length', 'Events queued for the target', (t) => t.waiting),
    gauge('current_send_in_progress', 'Events being sent to the target', (t) => t.sending),
    counter('total_events', 'Events delivered to the target', (t) => t.sent),
    counter('failed_events', 'Events dropped because the queue or the dead-letter store was full', (t) => t.refused),
  ],
});

const ofAll =
  (field: 'sending' | 'sent' | 'rejected' | 'refused') =>
  ({ node }: OfNode): number =>
    sum(targetsIn(node.eventTargets), (target) => target[field]);

const notifications = metricGroup(eachNode)({
  v2: { endpoints: NODE_ENDPOINTS, prefix: 'minio_notify_', labels: NODE_LABEL },
  v3: { path: '/notification', labels: NODE_LABEL },
  metrics: [
    gauge('current_send_in_progress', 'Events being sent to any target', ofAll('sending')),
    counter('events_sent_total', 'Events delivered', ofAll('sent')),
    counter('events_errors_total', 'Events that a target rejected', ofAll('rejected')),
    counter('events_skipped_total', 'Events dropped because a queue was full', ofAll('refused')),
  ],
});

/** MinIO numbers the targets of each protocol, those of the server log first: `sys_http_0`, `audit_http_1`. */
function numbered({ recordTargets }: NodeReport): (Target & { readonly number: string })[] {
  const of = (kind: string): Target[] => targetsIn(recordTargets).filter((target) => target.kind === kind);
  const named = (targets: readonly Target[], protocol: string): ReturnType<typeof numbered> =>
    targets.map((target, index) => ({
      ...target,
      number: `${target.kind === 'logger_webhook' ? 'sys' : 'audit'}_${protocol}_${index}`,
    }));
  return [...named([...of('logger_webhook'), ...of('audit_webhook')], 'http'), ...named(of('audit_kafka'), 'kafka')];
}

const AUDIT_LABELS: Labels<{ readonly number: string } & OfNode> = { ...NODE_LABEL, target_id: (t) => t.number };

const audit = metricGroup(perNode(numbered))({
  v2: { endpoints: NODE_ENDPOINTS, prefix: 'minio_audit_', labels: AUDIT_LABELS },
  v3: { path: '/audit', labels: AUDIT_LABELS },
  metrics: [
    gauge('target_queue_length', 'Audit or log records queued for the target', (t) => t.waiting),
    counter('total_messages', 'Audit or log records delivered', (t) => t.sent),
    counter('failed_messages', 'Audit or log records rejected or dropped', (t) => t.rejected + t.refused),
  ],
});

const WEBHOOK_LABELS: Labels<Target & OfNode> = {
  ...NODE_LABEL,
  name: ({ kind, id }) => `${kind.replace('_webhook', '')}-${id}`,
  endpoint: ({ endpoint }) => endpoint ?? '',
};

const webhooks = metricGroup(
  perNode((node) => targetsIn(node.recordTargets).filter(({ kind }) => kind.endsWith('_webhook'))),
)({
  v2: { endpoints: ['cluster'], prefix: 'minio_cluster_webhook_', labels: WEBHOOK_LABELS },
  v3: { path: '/logger/webhook', labels: WEBHOOK_LABELS },
  metrics: [
    gauge({ v2: 'online' }, '1 if the audit or log webhook is online', (t) => t.fault === undefined),
    gauge('queue_length', 'Records queued for the webhook', (t) => t.waiting),
    counter('total_messages', 'Records delivered to the webhook', (t) => t.sent),
    counter(
      'failed_messages',
      'Records that the webhook rejected, or that were dropped',
      (t) => t.rejected + t.refused,
    ),
  ],
});

const allTargets = metricGroup(perNode((node) => [...targetsIn(node.eventTargets), ...targetsIn(node.recordTargets)]))({
  v2: { endpoints: NODE_ENDPOINTS, prefix: 'mts_target_', labels: TARGET_LABELS },
  v3: { path: '/notification', prefix: 'mts_target_', labels: TARGET_LABELS },
  metrics: [
    gauge('online', '1 if the notification, audit or log target is online', (t) => t.fault === undefined),
    gauge('queue_length', 'Events queued for a notification, audit or log target', (t) => t.waiting),
    gauge('dead_letters', 'Events in the dead-letter store of the target', (t) => t.deadLetters),
    counter('rejected_events_total', 'Events moved to the dead-letter store', (t) => t.rejected),
    counter(
      'dropped_events_total',
      'Events dropped because the queue or the dead-letter store was full',
      (t) => t.refused,
    ),
  ],
});

export const TARGET_METRICS = [notificationTargets, notifications, audit, webhooks, allTargets];
