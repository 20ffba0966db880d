/**
 * Routes bucket events to the matching notification targets and to listeners, which are clients that receive events
 * live (ListenBucketNotification).
 */
import type { Clock, Tracer } from '../../shared/base/index.js';
import { targetsOf, type NotificationRule } from '../../shared/bucket/index.js';
import type { EventTargets } from './event-targets.js';
import {
  eventRecord,
  type EventSource,
  type EventRecord,
  type BucketEvent,
  type ObjectContent,
  type EventOrigin,
} from './record.js';

interface EventDispatcherOptions {
  readonly targets: Pick<EventTargets, 'names' | 'publish'>;
  /** A bucket's notification rules; empty if the bucket no longer exists. */
  readonly rulesOf: (bucket: string) => Promise<readonly NotificationRule[]>;
  readonly origin: EventOrigin;
  /** Carries events to the listeners on this node. */
  readonly tracer: Tracer;
  /** Subscribes to the events of other nodes until the signal is aborted. */
  readonly followOthers: (listener: (record: EventRecord) => void, signal: AbortSignal) => void;
  /** Aborted when the server closes, which disconnects listeners. */
  readonly closing: AbortSignal;
  readonly clock: Clock;
}

export class EventDispatcher {
  constructor(private readonly options: EventDispatcherOptions) {}

  /** The names of the targets that notification rules may refer to, such as `primary:webhook`. */
  get targets(): readonly string[] {
    return this.options.targets.names;
  }

  /** True if there are no targets and no listeners. Most servers have no targets. */
  get isIdle(): boolean {
    return this.targets.length === 0 && !this.#isFollowed;
  }

  get closing(): AbortSignal {
    return this.options.closing;
  }

  /**
   * Resolves when the event is in the queue of every matching target.
   *
   * @param content loads the details of an existing object; called only if the event has a recipient
   */
  async publish(happening: BucketEvent, cause: EventSource, content?: () => Promise<ObjectContent>): Promise<void> {
    const { tracer, origin, clock, rulesOf, targets } = this.options;
    const { bucket, key, name } = happening;
    const targetNames = this.targets.length === 0 ? [] : targetsOf(await rulesOf(bucket), name, key);
    if (targetNames.length === 0 && !this.#isFollowed) return;
    const nowMs = clock.now();
    const record = eventRecord(happening, cause, origin, nowMs, await content?.());
    if (this.#isFollowed)
      tracer.publish({ kind: 'event', name, startedMs: nowMs, durationMs: 0, path: `${bucket}/${key}`, record });
    if (targetNames.length > 0) await targets.publish(targetNames, record);
  }

  /** Subscribes to the live events of all nodes until the signal is aborted. */
  follow(listener: (record: EventRecord) => void, signal: AbortSignal): void {
    const stop = this.options.tracer.listen(['event'], ({ record }) => listener(record as EventRecord));
    signal.addEventListener('abort', stop, { once: true });
    this.options.followOthers(listener, signal);
  }

  get #isFollowed(): boolean {
    return this.options.tracer.wants('event');
  }
}
