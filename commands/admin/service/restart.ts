import { setTimeout as sleep } from 'node:timers/promises';
import { Flags } from '@oclif/core';
import { monotonicMs } from '../../../src/shared/base/index.js';
import type { Admin, ServiceResult } from '../../../src/shared/client/index.js';
import { argument, AdminCommand, EXIT_HELP, Failure } from '../../../src/cli/framework/index.js';
import { restartObject, restartText } from '../../../src/cli/views/index.js';

const POLL_MS = 200;
/** How long to wait for the server to respond again. A server that takes longer needs an operator's attention. */
const RETURN_LIMIT_MS = 120_000;

export default class AdminServiceRestart extends AdminCommand<typeof AdminServiceRestart> {
  static override summary = 'Restart all servers in a cluster.';
  static override description = `In-flight requests complete first. The command waits until the server responds again. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS') };
  static override flags = {
    'dry-run': Flags.boolean({ description: 'check that the servers are reachable without restarting them' }),
    wait: Flags.boolean({ char: 'w', hidden: true }),
  };
  static override examples = [
    { description: 'Restart a server.', command: '<%= config.bin %> admin service restart local' },
  ];

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const { admin, alias } = await this.target(text);
    const startedMs = monotonicMs();
    const uptimeBefore = (await admin.info(this.signal).catch(() => undefined))?.servers?.[0]?.uptime ?? 0;
    const result = await admin.service('restart', this.flags['dry-run']).catch((error: unknown): ServiceResult => {
      throw new Failure('Unable to restart the server.', error);
    });
    if (!this.flags['dry-run']) await this.#waitForReturn(admin, uptimeBefore, startedMs);
    const report = { alias, result, restartMs: monotonicMs() - startedMs };
    this.say(restartObject(report), restartText(report, this.paint));
    if (result.results?.some(({ err }) => err !== undefined) === true) process.exitCode = 1;
  }

  /**
   * Waits until the server reports an uptime that proves a restart: lower than `uptimeBefore`, or at most the time that
   * has passed since `startedMs`.
   */
  async #waitForReturn(admin: Admin, uptimeBefore: number, startedMs: number): Promise<void> {
    while (monotonicMs() - startedMs < RETURN_LIMIT_MS) {
      await sleep(POLL_MS, undefined, { signal: this.signal });
      const info = await admin.info(AbortSignal.timeout(5000)).catch(() => undefined);
      const uptime = info?.servers?.[0]?.uptime;
      if (uptime !== undefined && (uptime < uptimeBefore || uptime <= (monotonicMs() - startedMs) / 1000)) return;
    }
    throw new Failure(
      'The server did not come back online.',
      new Error(`No response for ${RETURN_LIMIT_MS / 1000} seconds after the restart request; check the server log.`),
    );
  }
}
