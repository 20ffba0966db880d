import {
  AdminCommand,
  carryOut,
  confirmationOf,
  EXIT_HELP,
  nodeArguments,
  showPlan,
} from '../../src/cli/framework/index.js';

export default class NodeUncordon extends AdminCommand<typeof NodeUncordon> {
  static override summary = 'End the maintenance of a cordoned node.';
  static override description = `The node passes its readiness probe again, and its absence raises alerts.\n\n${EXIT_HELP}`;
  static override args = nodeArguments;
  static override examples = [
    { description: 'Return a node to service.', command: '<%= config.bin %> node uncordon local store3' },
  ];

  async run(): Promise<void> {
    const [target = '', name = ''] = await this.givenNonEmpty();
    const change = await showPlan(this, target, { action: 'uncordon', name });
    await carryOut(this, target, await this.confirm(change, await confirmationOf(change)));
  }
}
