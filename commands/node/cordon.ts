import { Flags } from '@oclif/core';
import { parseDurationMs, UsageError } from '../../src/shared/base/index.js';
import { LONGEST_CORDON_MS } from '../../src/shared/health/index.js';
import {
  AdminCommand,
  carryOut,
  confirmationOf,
  EXIT_HELP,
  nodeArguments,
  planFlags,
  showPlan,
} from '../../src/cli/framework/index.js';

export default class NodeCordon extends AdminCommand<typeof NodeCordon> {
  static override summary = 'Announce the maintenance of a node, so that it is drained and raises no alert.';
  static override description =
    'The node fails its readiness probe, so that load balancers drain it, and keeps running until you stop it. It ' +
    'stays cordoned through restarts until `mts node uncordon`. A lost quorum always raises an alert. The command ' +
    `refuses if the cluster cannot spare the node. MinIO cannot do this.\n\n${EXIT_HELP}`;
  static override args = nodeArguments;
  static override flags = {
    for: Flags.string({ description: "how long the node's absence raises no alert, up to 30d", default: '4h' }),
    ...planFlags,
  };
  static override examples = [
    { description: 'Prepare a reboot.', command: '<%= config.bin %> node cordon local store3' },
    { description: 'Announce a longer repair.', command: '<%= config.bin %> node cordon --for 2d local store3' },
  ];

  async run(): Promise<void> {
    const [target = '', name = ''] = await this.givenNonEmpty();
    const forMs = parseDurationMs(this.flags.for) ?? 0;
    if (forMs < 1000 || forMs > LONGEST_CORDON_MS)
      throw new UsageError(
        `--for ${this.flags.for} is not a duration from 1s to 30d.`,
        'Use a value such as 90m or 2d.',
      );
    const change = await showPlan(this, target, { action: 'cordon', name, forMs });
    if (!this.flags['dry-run']) await carryOut(this, target, await this.confirm(change, await confirmationOf(change)));
  }
}
