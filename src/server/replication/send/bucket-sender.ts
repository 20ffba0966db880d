/**
 * The senders of one bucket's targets, on the node that holds the bucket's replication lock.
 *
 * A sender is the background task that replicates the bucket to one target.
 */
import type { Held } from '../../../engine/cluster/index.js';
import type { BucketReplication } from '../configuration.js';
import type { LoadMeter, LoadSample } from '../load-meter.js';
import type { TargetClients } from '../target-clients.js';
import { TargetSender, type TargetSenderOptions } from './target-sender.js';

export class BucketSender {
  /**
   * The senders by ARN. A target whose rules are all disabled has no sender; the versions that it lacks stay marked as
   * pending on the drives.
   */
  readonly targets = new Map<string, TargetSender>();
  #rules = '';

  constructor(
    private readonly options: TargetSenderOptions & { readonly clients: TargetClients },
    readonly lock: Held,
  ) {}

  get load(): LoadMeter {
    return this.options.load;
  }

  /** Measures the load of all targets, and records it. */
  sample(): LoadSample {
    return this.load.record([...this.targets.values()].map((sender) => sender.sample()));
  }

  async configure({ rules, targets }: BucketReplication): Promise<void> {
    const used = targets.filter(({ arn }) => rules.some((rule) => rule.isEnabled && rule.arn === arn));
    const text = JSON.stringify(rules);
    for (const [arn, sender] of this.targets) {
      if (used.some((target) => target.arn === arn)) continue;
      this.targets.delete(arn);
      await sender.close();
    }
    for (const target of used) {
      const connection = { target, s3: await this.options.clients.of(target) };
      const sender = this.targets.get(target.arn);
      if (sender === undefined) this.targets.set(target.arn, new TargetSender(this.options, connection));
      sender?.reconnect(connection);
      if (text !== this.#rules) sender?.rescan();
    }
    this.#rules = text;
  }

  rescan(): void {
    for (const sender of this.targets.values()) sender.rescan();
  }

  async close(): Promise<void> {
    await Promise.all([...this.targets.values()].map((sender) => sender.close()));
    this.lock.release();
  }
}
