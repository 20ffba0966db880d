import { Flags } from '@oclif/core';
import { monotonicMs, parseDurationMs, plural, UsageError } from '../../src/shared/base/index.js';
import { loadCluster, type RestartEvent } from '../../src/cli/operations/index.js';
import { argument, AdminCommand, EXIT_HELP, Failure, failWith } from '../../src/cli/framework/index.js';
import { restartEventText, stopText } from '../../src/cli/views/index.js';

/**
 * The minimum interval between two lines that report a `waiting` event. Their text contains counts that change
 * constantly, so printing every event would flood the output.
 */
const REPEAT_MS = 5000;

export default class ClusterRestart extends AdminCommand<typeof ClusterRestart> {
  static override summary = 'Restart the nodes of a cluster one at a time, without an outage.';
  static override description =
    'Each node is restarted only when the others can serve every request without it, as `mts ready --maintenance` ' +
    'and `mts cluster status` report. The command waits for rebuilds, missed writes and offline nodes. A node ' +
    'completes its requests in flight and reads its settings again, but keeps running the same release. After ' +
    'Ctrl-C or a timeout, no further node is restarted. Clients need a load balancer, or must retry on another ' +
    'node. The command needs admin:ServerInfo and admin:ServiceRestart.\n\n' +
    EXIT_HELP;
  static override args = { target: argument('ALIAS') };
  static override flags = {
    'dry-run': Flags.boolean({ description: 'show the order and what each node would wait for, and restart nothing' }),
    timeout: Flags.string({
      description: "fail if a node's turn or its return takes longer than this, such as 90s or 12h",
      default: '1h',
    }),
  };
  static override examples = [
    { description: 'Apply a setting that needs a restart.', command: '<%= config.bin %> cluster restart local' },
    { description: 'Preview the restart.', command: '<%= config.bin %> cluster restart --dry-run local' },
  ];

  #saidMs = -Infinity;

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const timeoutMs = parseDurationMs(this.flags.timeout) ?? 0;
    if (timeoutMs <= 0)
      throw new UsageError(`--timeout ${this.flags.timeout} is not a duration.`, 'Use a value such as 90s or 12h.');
    const { admin, path } = await this.target(text);
    if (path !== '') throw new UsageError(`\`${text}\` is not an alias.`, 'Name only the alias of the cluster.');
    const { restartPlan, rollingRestart } = await loadCluster();
    const plan = restartPlan(await admin.info(this.signal).catch(failWith('Unable to get the cluster status.')));
    const nodes = plan.map(({ node }) => node);
    const numbered = (node: string, line: string): string => `[${nodes.indexOf(node) + 1}/${nodes.length}] ${line}`;
    const dryRun = this.flags['dry-run'];
    if (dryRun) {
      for (const decision of plan)
        this.say(
          { status: 'success', event: 'planned', ...decision },
          numbered(decision.node, `${decision.node} ${stopText(decision)}`),
        );
    } else {
      let count = 0;
      try {
        for await (const event of rollingRestart(admin, nodes, { timeoutMs, signal: this.signal })) {
          if (event.event === 'restarted') count++;
          if (this.#isDue(event))
            this.say({ status: 'success', ...event }, numbered(event.node, restartEventText(event)));
          this.flushOutput();
        }
      } catch (error) {
        if (this.signal.aborted) throw error;
        throw new Failure(`Unable to finish the restart after ${count} of ${nodes.length} nodes.`, error);
      }
    }
    this.say(
      { status: 'success', event: 'finished', dryRun, nodes },
      dryRun ? 'Nothing was restarted: this was a dry run.' : `Restarted ${plural(nodes.length, 'node')}.`,
    );
  }

  #isDue({ event }: RestartEvent): boolean {
    if (event === 'waiting' && monotonicMs() - this.#saidMs < REPEAT_MS) return false;
    this.#saidMs = event === 'waiting' ? monotonicMs() : -Infinity;
    return true;
  }
}
