import { setTimeout as sleep } from 'node:timers/promises';
import { Flags } from '@oclif/core';
import type { S3 } from '../src/shared/client/index.js';
import { UsageError } from '../src/shared/base/index.js';
import { defaultAlias, EXIT_HELP, Failure, MtsCommand, unknownAlias } from '../src/cli/framework/index.js';

const WAIT_MS = 5000;

interface Health {
  readonly healthy: boolean;
  readonly maintenanceMode: boolean;
  readonly writeQuorum: number;
  readonly healingDrives: number;
  /**
   * With --maintenance: why the node cannot be stopped, such as `rebuild` or `missed-writes`. Only mts reports this.
   */
  readonly obstacles?: readonly string[];
  /**
   * Set with --maintenance if the alias's address is not that of a node, as with a load balancer. `healthy` then says
   * whether the cluster could do without any single one of its nodes.
   */
  readonly anyNode?: true;
}

export default class Ready extends MtsCommand<typeof Ready> {
  static override summary = 'Wait until a cluster is ready to serve requests.';
  static override description = `Polls the health endpoint every 5 seconds until the cluster is ready. ${EXIT_HELP}`;
  static override args = { target: defaultAlias(['cluster-read']) };
  static override flags = {
    'cluster-read': Flags.boolean({ description: 'wait for read quorum only' }),
    maintenance: Flags.boolean({
      description:
        'wait until the other nodes can serve every request without the node at the address of the alias, or without any one node if it is a load balancer; fails if the layout never allows that, and on MinIO',
    }),
  };
  static override examples = [
    {
      description: 'Wait, then copy.',
      command: '<%= config.bin %> ready local && <%= config.bin %> cp a.txt local/photos/',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const location = this.location(target);
    if (location.kind === 'local')
      throw new Failure(`Unable to check the readiness of \`${target}\`.`, unknownAlias(target).cause);
    for (;;) {
      const health = await this.#ask(location.s3);
      const scope = health.anyNode ? ' of any one node, because the alias is not the address of a node' : '';
      if (health.obstacles?.includes('layout') === true)
        throw new Failure(
          `The cluster '${location.alias}' will never be ready for maintenance${scope}.`,
          new UsageError(
            'Even when it is healthy, the other nodes have no quorum.',
            'See `mts cluster status`, and plan for an outage. With --cluster-read, only reads have to continue.',
          ),
        );
      const why = health.obstacles
        ? ` for maintenance${scope} (${health.obstacles.join(', ')}); see \`mts cluster status\``
        : scope && ` for maintenance${scope}`;
      const sentence = `The cluster '${location.alias}' is ${health.healthy ? 'ready' : 'not ready'}${why}`;
      this.say({ status: 'success', alias: location.alias, ...health, error: null }, sentence);
      this.flushOutput();
      if (health.healthy) return;
      await sleep(WAIT_MS, undefined, { signal: this.signal });
    }
  }

  /**
   * Queries the health endpoint. An unreachable server counts as not ready and is no error, because users run this
   * command to wait for the server to start.
   */
  async #ask(s3: S3): Promise<Health> {
    const { 'cluster-read': readOnly, maintenance } = this.flags;
    const origin = new URL(s3.alias.url);
    const node = encodeURIComponent(`${origin.hostname}:${origin.port || (origin.protocol === 'https:' ? 443 : 80)}`);
    const path = `/minio/health/cluster${readOnly ? '/read' : ''}${maintenance ? `?maintenance=true&node=${node}` : ''}`;
    const response = await s3.transport
      .send({ method: 'GET', target: { origin, path }, headers: {}, signal: this.signal })
      .catch(() => undefined);
    response?.body.destroy();
    if (response?.status === 404)
      throw new Failure('The server does not support this health check.', new UsageError(`${path} was not found.`));
    // Recognize MinIO by the x-amz-request-id header, which the health endpoints of mts do not send. The Server header
    // is unreliable, because a proxy may replace it.
    if (maintenance && response?.headers['x-amz-request-id'] !== undefined)
      throw new Failure(
        'Unable to tell whether a node can be stopped.',
        new UsageError(
          'The server is not mts, and the probe of MinIO ignores the writes that drives have missed.',
          'Run `mts admin heal --recursive` and `mts cluster status` before you stop a node.',
        ),
      );
    const number = (name: string): number => Number(response?.headers[name] ?? 0);
    const obstacles = String(response?.headers['x-mts-maintenance-obstacles'] ?? '').match(/[a-z-]+/g);
    return {
      healthy: response?.status === 200,
      maintenanceMode: maintenance,
      writeQuorum: number('x-minio-write-quorum'),
      healingDrives: number('x-minio-healing-drives'),
      ...(obstacles !== null && { obstacles }),
      ...(response?.headers['x-mts-maintenance-scope'] === 'any-node' && { anyNode: true }),
    };
  }
}
