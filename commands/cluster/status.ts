import { setTimeout as sleep } from 'node:timers/promises';
import { Flags } from '@oclif/core';
import { loadCluster, type ClusterState } from '../../src/cli/operations/index.js';
import {
  AdminCommand,
  CLUSTER_EXIT,
  CLUSTER_EXIT_HELP,
  defaultAlias,
  statusFailure,
} from '../../src/cli/framework/index.js';
import { hasUnicode, loadClusterView } from '../../src/cli/views/index.js';

export default class ClusterStatus extends AdminCommand<typeof ClusterStatus> {
  static override summary = 'Show cluster status: health, failure tolerance, and each problem with its next step.';
  static override description =
    'Works with mts and MinIO servers. With --local, inspects drive directories on this machine without a ' +
    'server.\n\n' +
    "A drive's state is online, offline, unformatted, foreign (belongs to another deployment), doubled " +
    "(duplicates another drive's identity), misplaced, healing, full, read-only, denied, slow, faulty, corrupt " +
    'or unknown. Clock offsets are relative to the node that served the request.\n\n' +
    `${CLUSTER_EXIT_HELP}`;
  static override args = {
    target: defaultAlias(['watch', 'interval', 'all'], 'ALIAS, or drive directories with --local', 'optional list'),
  };
  static override flags = {
    all: Flags.boolean({ description: 'list every node and drive, and which nodes can be stopped' }),
    local: Flags.boolean({ description: 'inspect the given drive directories without a server' }),
    watch: Flags.boolean({ char: 'w', description: 'refresh continuously until you press Ctrl-C' }),
    interval: Flags.integer({ description: 'seconds between refreshes', default: 2, min: 1 }),
  };
  static override examples = [
    { description: 'Show the status of a cluster.', command: '<%= config.bin %> cluster status local' },
    { description: 'List every node and drive.', command: '<%= config.bin %> cluster status --all local' },
    { description: 'Monitor a healing drive.', command: '<%= config.bin %> cluster status --watch local' },
    {
      description: 'Check drives before starting a server on them.',
      command: '<%= config.bin %> cluster status --local /mnt/drive{1...4}',
    },
    {
      description: 'Check cluster health in a script.',
      command: '<%= config.bin %> cluster status --json local > /dev/null || echo "cluster is not healthy"',
    },
  ];

  async run(): Promise<void> {
    const targets = await this.given(1, this.flags.local ? Infinity : 1);
    const look = this.flags.local ? await this.#localLook(targets) : await this.#serverLook(targets[0] ?? '');
    const alias = this.flags.local ? 'ALIAS' : this.server(targets[0] ?? '').alias;
    for (;;) {
      const state = await look();
      await this.#show(state, alias);
      process.exitCode = CLUSTER_EXIT[state.health];
      if (!this.flags.watch) return;
      await sleep(this.flags.interval * 1000, undefined, { signal: this.signal });
      // Before each refresh, switch to another node if the current one is down. A request to an unresponsive node would
      // wait for minutes.
      if (!this.flags.local) await this.chooseNode(alias);
    }
  }

  async #serverLook(target: string): Promise<() => Promise<ClusterState>> {
    const { alias } = this.server(target);
    const { readCluster } = await loadCluster();
    const look = async (): Promise<ClusterState> => {
      const { admin } = await this.target(target);
      return readCluster(admin, this.signal).catch((error: unknown) => {
        throw statusFailure('Unable to get the cluster status.', error);
      });
    };
    if (!this.flags.watch) return look;
    // The current node can fail during a refresh. In that case, repeat the request once on another node.
    return () =>
      look().catch(async (error: unknown) => {
        if (await this.chooseNode(alias)) return look();
        throw error;
      });
  }

  async #localLook(folders: readonly string[]): Promise<() => Promise<ClusterState>> {
    const { localCluster } = await import('../../src/cli/offline/index.js');
    return () => localCluster(folders);
  }

  async #show(state: ClusterState, alias: string): Promise<void> {
    const { clusterObject, clusterText } = await loadClusterView();
    const style = { alias, width: this.terminal.columns, paint: this.paint, hasUnicode: hasUnicode() };
    const text = this.flags.json
      ? undefined
      : clusterText(state, { ...style, isComplete: this.flags.all, nowMs: Date.now() });
    // On a terminal, each refresh replaces the previous one.
    if (this.flags.watch && this.terminal.isTty && !this.flags.json) this.replaceScreen(text ?? '');
    else this.say(clusterObject(state), this.flags.watch ? `${text ?? ''}\n` : text);
    this.flushOutput();
  }

  protected override async catch(error: Error): Promise<void> {
    await super.catch(error);
    process.exitCode = CLUSTER_EXIT.unknown;
  }
}
