/** Creates the dispatcher through which a process's request handlers publish events. */
import { isStorageError, type Clock, type Tracer } from '../../../shared/base/index.js';
import { notificationRules, removalEvent } from '../../../shared/bucket/index.js';
import { clientEtag, clientSize, type Kms } from '../../../engine/content/index.js';
import { EventDispatcher, type EventSource, type EventRecord, type EventTargets } from '../../events/index.js';
import { NULL_VERSION_ID } from '../../../shared/format/index.js';
import type { Expired, Store, TierEvent } from '../../../engine/store/index.js';
import type { OpenAdmin } from './admin.js';

interface Options {
  readonly targets: Pick<EventTargets, 'names' | 'publish'>;
  readonly store: Pick<Store, 'bucketSettings'>;
  /** `http://host:port` of this node. */
  readonly endpoint: string;
  readonly region: string;
  readonly deploymentId: string;
  /** undefined in a worker process, which forwards requests that listen for events to the node's main process. */
  readonly admin: Pick<OpenAdmin, 'nodes' | 'closing'> | undefined;
  readonly tracer: Tracer;
  readonly clock: Clock;
}

const EVERY_EVENT = { kinds: ['event'], onlyErrors: false, thresholdMs: 0 } as const;

export function openEventDispatcher({
  store,
  admin,
  endpoint,
  region,
  deploymentId,
  ...tools
}: Options): EventDispatcher {
  return new EventDispatcher({
    ...tools,
    origin: { endpoint, region, deploymentId },
    rulesOf: async (bucket) => {
      try {
        return notificationRules(await store.bucketSettings(bucket));
      } catch (error) {
        // The S3 operation that caused the event has already succeeded. Do not fail its request because the bucket is
        // gone or its notification rules are unreadable.
        if (isStorageError(error)) return [];
        throw error;
      }
    },
    followOthers: (listener, signal) =>
      admin?.nodes.follow(
        'trace',
        EVERY_EVENT,
        (_, event) => listener((event as { record: EventRecord }).record),
        signal,
      ),
    closing: admin?.closing ?? new AbortController().signal,
  });
}

/** Publishes a lifecycle expiration, which has no requester. */
export const publishExpiration = (
  dispatcher: EventDispatcher,
  { bucket, key, asked, result }: Expired,
): Promise<void> =>
  dispatcher.publish({ name: removalEvent(result, asked), bucket, key, versionId: asked ?? result.versionId }, SCANNER);

export function publishTierEvent(
  dispatcher: EventDispatcher,
  { name, bucket, info }: TierEvent,
  kms: Kms | undefined,
): Promise<void> {
  const { key, versionId, modTimeNs, metaUser } = info;
  return dispatcher.publish(
    { name, bucket, key, modTimeNs, versionId: versionId === NULL_VERSION_ID ? undefined : versionId },
    { ...SCANNER, userAgent: 'Internal: [ILM-Transition]' },
    async () => ({
      size: clientSize(info),
      etag: await clientEtag(info, { bucket, key }, { kms }).catch(() => ''),
      metadata: new Map([...metaUser].filter(([field]) => !['etag', 'x-amz-tagging'].includes(field.toLowerCase()))),
    }),
  );
}

const SCANNER: EventSource = {
  principal: '',
  address: '',
  userAgent: 'Internal: [ILM-Expiry]',
  requestId: '',
  hostId: '',
};
