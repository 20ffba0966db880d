/** The targets of the audit log and the server log. Changes to their settings take effect immediately. */
import { join } from 'node:path';

import { redactedUrl } from '../../shared/base/index.js';
import { settingNamed, subsystemNamed, type SettingName, type Settings } from '../../shared/config/index.js';
import { DeadLetterStore } from './dead-letter-store.js';
import type { DeadLetterSource } from './dead-letters.js';
import { Delivery, type DeliveryState } from './delivery.js';
import type { TargetOptions } from './event-targets.js';
import { EventQueue, type QueueRecord } from './event-queue.js';
import { reasonOf, type Receiver } from './receiver.js';
import { openTopic } from './targets/kafka.js';
import { openWebhook } from './targets/webhook.js';

/** A completed request, or a server log entry. */
type Subject = 'request' | 'log';

type Subsystem = 'audit_webhook' | 'audit_kafka' | 'logger_webhook';
type Open = (settings: OwnSettings, options: Options) => Promise<Receiver<QueueRecord>>;

const toWebhook: Open = async (settings, { authorities, deploymentId }) => {
  const headers = { 'x-minio-deployment-id': deploymentId, 'x-minio-webhook-payload-count': '1' };
  const receiver = await openWebhook(settings, authorities, { headers, isTokenVerbatim: true });
  return { ...receiver, send: ({ record }) => receiver.send(record) };
};
const toTopic: Open = async (settings, { authorities }) => {
  const receiver = await openTopic(settings, authorities);
  return { ...receiver, send: ({ path, record }) => receiver.send({ key: path, value: record }) };
};

const KINDS: readonly { readonly subsystem: Subsystem; readonly takes: Subject; readonly open: Open }[] = [
  { subsystem: 'audit_webhook', takes: 'request', open: toWebhook },
  { subsystem: 'audit_kafka', takes: 'request', open: toTopic },
  { subsystem: 'logger_webhook', takes: 'log', open: toWebhook },
];

interface Options extends TargetOptions {
  readonly deploymentId: string;
}

interface OpenTarget {
  readonly takes: Subject;
  /** The serialized settings, for detecting changes. */
  readonly stamp: string;
  readonly endpoint: string;
  /** True without `queue_dir`: a record is written to disk only if the target does not accept it promptly. */
  readonly mayDefer: boolean;
  readonly delivery: Promise<Delivery<QueueRecord>>;
  /** Set once its queue is loaded. */
  opened?: Delivery<QueueRecord>;
}

export class LogTargets {
  readonly #targets = new Map<string, OpenTarget>();
  /**
   * Resolves when removed targets are closed. A new target waits for that, because a queue may have only one reader.
   */
  #closed: Promise<unknown> = Promise.resolve();
  #count = 0;

  constructor(private readonly options: Options) {}

  /** Opens, closes and reopens targets to match the settings. */
  follow(settings: Settings): void {
    if (this.options.isIsolated === true) return;
    const wanted = new Map(
      KINDS.flatMap((kind) =>
        settings
          .targets(kind.subsystem)
          .filter((target) => settings.isOn(`${kind.subsystem}.enable`, target))
          .map((target) => [
            `${target}:${kind.subsystem}`,
            { kind, own: ownSettings(kind.subsystem, target, settings) },
          ]),
      ),
    );
    for (const [name, { stamp, delivery }] of this.#targets) {
      if (wanted.get(name)?.own.stamp === stamp) continue;
      this.#targets.delete(name);
      this.#closed = Promise.all([this.#closed, delivery.then((open) => open.close())]);
    }
    for (const [name, { kind, own }] of wanted) {
      if (this.#targets.has(name)) continue;
      const delivery = this.#closed.then(() => this.#open(name, kind.open, own));
      const target: OpenTarget = {
        takes: kind.takes,
        stamp: own.stamp,
        endpoint: redactedUrl(own.text('endpoint')),
        mayDefer: own.text('queue_dir') === '',
        delivery,
      };
      this.#targets.set(name, target);
      void delivery.then((opened) => (target.opened = opened));
    }
  }

  /** The state of each open target, by a name such as `main:audit_webhook`. */
  states(): ReadonlyMap<string, DeliveryState> {
    return new Map(
      [...this.#targets].flatMap(([name, { opened, endpoint }]) =>
        opened === undefined ? [] : [[name, { ...opened.state, endpoint }] as const],
      ),
    );
  }

  get deadLetterSources(): readonly DeadLetterSource[] {
    return [...this.#targets.values()].flatMap(({ opened }) => opened ?? []);
  }

  takes(kind: Subject): boolean {
    return [...this.#targets.values()].some((target) => target.takes === kind);
  }

  publish(kind: Subject, record: object): void {
    const queued = { path: String(this.#count++), record: JSON.stringify(record) };
    for (const { takes, mayDefer, delivery } of this.#targets.values())
      if (takes === kind) void delivery.then((open) => open.publish(queued, mayDefer));
  }

  /** Undelivered records stay on disk for the next start. */
  async close(): Promise<void> {
    await Promise.all([
      this.#closed,
      ...[...this.#targets.values()].map(async ({ delivery }) => (await delivery).close()),
    ]);
  }

  async #open(name: string, open: Open, own: OwnSettings): Promise<Delivery<QueueRecord>> {
    const { log, home } = this.options;
    const limit = Number(own.text('queue_size'));
    const folder = own.text('queue_dir') || this.options.folder;
    const queue = await EventQueue.open<QueueRecord>(
      folder && join(folder, `minio-${name.replace(':', '-')}`),
      limit,
      (record) => {
        // Throws for a file that a killed process left incomplete.
        JSON.parse(record);
        return { path: String(this.#count++), record };
      },
      (error) =>
        log.error(`cannot write to the queue of target ${name}; its records do not survive a restart`, {
          reason: reasonOf(error),
        }),
      home,
    );
    const deadLetters = await DeadLetterStore.open(folder, name, limit, log, home);
    return new Delivery(name, queue, deadLetters, () => open(own, this.options), this.options);
  }
}

interface OwnSettings {
  readonly stamp: string;
  text(key: string): string;
  isOn(key: string): boolean;
}

/** Reads a target's settings. Not every subsystem has every setting: a setting that it lacks reads as ''. */
function ownSettings(name: Subsystem, target: string, settings: Settings): OwnSettings {
  const subsystem = subsystemNamed(name);
  const text = (key: string): string =>
    subsystem === undefined || settingNamed(subsystem, key) === undefined
      ? ''
      : settings.text(`${name}.${key}` as SettingName, target);
  return {
    stamp: JSON.stringify(subsystem?.settings.map(({ key }) => text(key))),
    text,
    isOn: (key) => text(key) === 'on',
  };
}
