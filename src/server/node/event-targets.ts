/** The notification targets of this node, which its request workers also use. */
import { join } from 'node:path';

import type { Clock, Log } from '../../base/index.js';
import type { Settings } from '../../config/index.js';
import { EventTargets, type EventRecord, type QueueHome } from '../../events/index.js';
import { SYSTEM_VOLUME } from '../../format/index.js';

/** The directory for the queues and dead letters of targets without `queue_dir`. */
export const queueFolder = (drive: string | undefined): string | undefined =>
  drive && join(drive, SYSTEM_VOLUME, 'mts', 'events');

interface Options {
  /** undefined on a read-only server. */
  readonly folder: string | undefined;
  readonly home: QueueHome;
  readonly authorities: readonly string[];
  readonly clock: Clock;
  readonly log: Log;
}

export class NodeEventTargets {
  #have: (targets: EventTargets) => void = () => undefined;
  readonly #opened = new Promise<EventTargets>((resolve) => (this.#have = resolve));

  /** Called once, when the settings are read. */
  async open(settings: Settings, options: Options): Promise<EventTargets> {
    const targets = await EventTargets.open(settings, options);
    this.#have(targets);
    return targets;
  }

  /** Waits for `open`, because workers may start serving before it. */
  async tell(names: readonly string[], record: EventRecord): Promise<void> {
    await (await this.#opened).tell(names, record);
  }
}
