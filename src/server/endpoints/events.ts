/** Where the doors of a process say what happened. */
import { isStorageError, type Clock, type Tracer } from '../../base/index.js';
import { notificationRules, removalEvent } from '../../bucket/index.js';
import { EventDispatcher, type EventSource, type EventRecord, type EventTargets } from '../../events/index.js';
import type { Expired, Store } from '../../store/index.js';
import type { OpenAdmin } from './admin.js';

interface Options {
  readonly targets: Pick<EventTargets, 'names' | 'tell'>;
  readonly store: Pick<Store, 'bucketSettings'>;
  /** `http://host:port` of this node. */
  readonly endpoint: string;
  readonly region: string;
  readonly deploymentId: string;
  /** undefined in a request worker: who listens is passed on to its node. */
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
    place: { endpoint, region, deploymentId },
    rulesOf: async (bucket) => {
      try {
        return notificationRules(await store.bucketSettings(bucket));
      } catch (error) {
        // What was done is done: it is answered, though its bucket is gone, or its rules cannot be read.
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

/** What went by the rules of its bucket: nobody asked for it. */
export const publishExpiration = (desk: EventDispatcher, { bucket, key, asked, result }: Expired): Promise<void> =>
  desk.tell({ name: removalEvent(result, asked), bucket, key, versionId: asked ?? result.versionId }, SCANNER);

const SCANNER: EventSource = {
  principal: '',
  address: '',
  userAgent: 'Internal: [ILM-Expiry]',
  requestId: '',
  hostId: '',
};
