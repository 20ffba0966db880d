import { setTimeout as sleep } from 'node:timers/promises';
import { Flags } from '@oclif/core';
import type { S3 } from '../src/shared/client/index.js';
import { UsageError } from '../src/shared/base/index.js';
import { EXIT_HELP, Failure, MtsCommand, targetArguments, unknownAlias } from '../src/cli/framework/index.js';

const WAIT_MS = 5000;

interface Health {
  readonly healthy: boolean;
  readonly maintenanceMode: boolean;
  readonly writeQuorum: number;
  readonly healingDrives: number;
  /** The kinds of obstacles to stopping the node, which only mts reports. */
  readonly obstacles?: readonly string[];
}

export default class Ready extends MtsCommand<typeof Ready> {
  static override summary = 'Wait until a cluster is ready to serve requests.';
  static override description = `Polls the health endpoint every 5 seconds until the cluster is ready. ${EXIT_HELP}`;
  static override args = targetArguments('one');
  static override flags = {
    'cluster-read': Flags.boolean({ description: 'wait for read quorum only' }),
    maintenance: Flags.boolean({
      description:
        'wait until the other nodes can serve every request without the responding node; use the alias of that node, not of a load balancer',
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
      const why = health.obstacles
        ? ` for maintenance (${health.obstacles.join(', ')}); see \`mts cluster status\``
        : '';
      const sentence = `The cluster '${location.alias}' is ${health.healthy ? 'ready' : 'not ready'}${why}`;
      this.say({ status: 'success', alias: location.alias, ...health, error: null }, sentence);
      this.flushOutput();
      if (health.healthy) return;
      await sleep(WAIT_MS, undefined, { signal: this.signal });
    }
  }

  /** An unreachable server counts as not ready: users run this command to wait for it. */
  async #ask(s3: S3): Promise<Health> {
    const { 'cluster-read': readOnly, maintenance } = this.flags;
    const path = `/minio/health/cluster${readOnly ? '/read' : ''}${maintenance ? '?maintenance=true' : ''}`;
    const response = await s3.transport
      .send({ method: 'GET', target: { origin: new URL(s3.alias.url), path }, headers: {}, signal: this.signal })
      .catch(() => undefined);
    response?.body.destroy();
    if (response?.status === 404)
      throw new Failure('The server does not support this health check.', new UsageError(`${path} was not found.`));
    const number = (name: string): number => Number(response?.headers[name] ?? 0);
    const obstacles = String(response?.headers['x-mts-maintenance-obstacles'] ?? '').match(/[a-z-]+/g);
    return {
      healthy: response?.status === 200,
      maintenanceMode: maintenance,
      writeQuorum: number('x-minio-write-quorum'),
      healingDrives: number('x-minio-healing-drives'),
      ...(obstacles !== null && { obstacles }),
    };
  }
}
