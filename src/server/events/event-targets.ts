/**
 * The configured notification targets. The target that is configured as `notify_webhook:primary` is named
 * `primary:webhook` here and in notification rules.
 */
import { join } from 'node:path';

import { MAIN_TARGET, type Settings } from '../../shared/config/index.js';
import type { Clock, Log } from '../../shared/base/index.js';
import { DeadLetterStore } from './dead-letter-store.js';
import type { DeadLetterSource } from './dead-letters.js';
import { Delivery, type DeliveryState } from './delivery.js';
import { EventQueue } from './event-queue.js';
import type { QueueHome } from './queue-home.js';
import { limited, reasonOf } from './receiver.js';
import { readSentEvent, sentEvent, type EventRecord, type SentEvent } from './record.js';
import type { TargetKind } from './target.js';
import { TARGET_KINDS } from './targets/index.js';

/** The default of `queue_limit`. */
const WAITING_MAX = 100_000;

export interface TargetOptions {
  /** The directory for the queues of targets without `queue_dir`; undefined keeps them in memory. */
  readonly folder: string | undefined;
  /** Lets `folder` move to another drive. */
  readonly home?: QueueHome;
  readonly authorities: readonly string[];
  /**
   * The server was started with `--isolated`, for example on a copy of another server's drives. It opens no target and
   * no queue, because a `queue_dir` may belong to that other server. New events are dropped.
   */
  readonly isIsolated?: boolean | undefined;
  readonly clock: Clock;
  readonly log: Log;
}

export class EventTargets {
  private constructor(
    /** The names of the enabled targets, such as `primary:webhook`. */
    readonly names: readonly string[],
    private readonly deliveries: ReadonlyMap<string, Delivery<SentEvent>>,
  ) {}

  /** Does not wait for connections, so the server starts even if targets are offline. */
  static async open(settings: Settings, options: TargetOptions): Promise<EventTargets> {
    const names = targetNames(settings);
    if (options.isIsolated === true) return new EventTargets(names, new Map());
    const deliveries = await Promise.all(
      targetsIn(settings).map(({ kind, target }) => openDelivery(kind, target, settings, options)),
    );
    return new EventTargets(names, new Map(deliveries.map((delivery) => [delivery.name, delivery])));
  }

  /** The delivery state of each target, by the target's name. */
  states(): ReadonlyMap<string, DeliveryState> {
    return new Map([...this.deliveries].map(([name, { state }]) => [name, state]));
  }

  get deadLetterSources(): readonly DeadLetterSource[] {
    return [...this.deliveries.values()];
  }

  /** Resolves when the event is queued. Unknown targets are ignored. */
  async publish(names: readonly string[], record: EventRecord): Promise<void> {
    const event = sentEvent(record);
    await Promise.all(names.flatMap((name) => this.deliveries.get(name)?.publish(event) ?? []));
  }

  /** Undelivered events stay in the queues. */
  async close(): Promise<void> {
    await Promise.all([...this.deliveries.values()].map((delivery) => delivery.close()));
  }
}

const targetsIn = (settings: Settings): readonly { readonly kind: TargetKind; readonly target: string }[] =>
  TARGET_KINDS.flatMap((kind) =>
    settings
      .targets(kind.subsystem)
      .filter((target) => settings.isOn(`${kind.subsystem}.enable`, target))
      .map((target) => ({ kind, target })),
  );

const nameOf = (kind: TargetKind, target: string): string => `${target}:${kind.kind}`;

/** The names that notification rules use. */
export const targetNames = (settings: Settings): readonly string[] =>
  targetsIn(settings).map(({ kind, target }) => nameOf(kind, target));

async function openDelivery(
  kind: TargetKind,
  target: string,
  settings: Settings,
  { folder, home, authorities, clock, log }: TargetOptions,
): Promise<Delivery<SentEvent>> {
  const name = nameOf(kind, target);
  const parent = settings.text(`${kind.subsystem}.queue_dir`, target) || folder;
  const limit = Number(settings.text(`${kind.subsystem}.queue_limit`, target)) || WAITING_MAX;
  const queue = await EventQueue.open(
    // MinIO names the queue's directory the same way, so the events that it left there are found.
    parent && join(parent, `minio-${kind.kind}-${target}`),
    limit,
    readSentEvent,
    (error) =>
      log.error(`cannot write to the queue of target ${name}; its events do not survive a restart`, {
        reason: reasonOf(error),
      }),
    home,
  );
  const deadLetters = await DeadLetterStore.open(parent, name, limit, log, home);
  return new Delivery(name, queue, deadLetters, () => kind.open(settings, target, authorities), { clock, log });
}

/** Tests the connection to a target. Does nothing for other subsystems and for disabled targets. */
export async function tryTarget(
  settings: Settings,
  subsystem: string,
  target = MAIN_TARGET,
  authorities: readonly string[] = [],
): Promise<void> {
  const kind = TARGET_KINDS.find((one) => one.subsystem === subsystem);
  if (kind === undefined || !settings.isOn(`${kind.subsystem}.enable`, target)) return;
  const opened = await limited(kind.open(settings, target, authorities)).catch((error: unknown) => {
    throw new Error(reasonOf(error), { cause: error });
  });
  await opened.close();
}
