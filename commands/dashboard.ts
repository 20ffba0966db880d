import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../src/shared/base/index.js';
import { isS3Error, isUnsupported } from '../src/shared/client/index.js';
import { loadFailover } from '../src/cli/operations/index.js';
import { AdminCommand, defaultAlias, EXIT, EXIT_HELP, Failure, statusFailure } from '../src/cli/framework/index.js';

/** Interval between checks that the node in use still answers. */
const NODE_CHECK_MS = 3000;

export default class Dashboard extends AdminCommand<typeof Dashboard> {
  static override summary = 'Monitor a cluster and browse its objects in a live terminal dashboard.';
  static override description =
    'Shows the problems, drives, capacity, traffic, busiest clients, background jobs and recent errors of an mts or MinIO ' +
    'cluster. The browser shows buckets, folders and objects by size, and works with any S3 service.\n' +
    'Keys: arrow keys to move, Tab for the next panel, Enter for the page of the selection, o for the browser, / to ' +
    'filter, t for a live trace, ? for help, q to quit.\n' +
    `The dashboard requires a terminal; without one, use \`mts cluster status ALIAS --watch\`. ${EXIT_HELP}`;
  static override args = { target: defaultAlias([], 'ALIAS, or ALIAS/BUCKET[/PREFIX] to start in the browser') };
  static override examples = [
    { description: 'Open the dashboard.', command: '<%= config.bin %> dashboard local' },
    { description: 'Find what takes the space in a bucket.', command: '<%= config.bin %> dashboard local/photos' },
    {
      description: 'Disable color; states also differ in their symbols.',
      command: 'NO_COLOR=1 <%= config.bin %> dashboard local',
    },
  ];

  protected override readonly waitsInOutage = false;

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const { alias, bucket, key } = this.server(text);
    // Switch to another node if the alias's node is down. If the argument is only an alias, `this.given()` has already
    // done that.
    if (bucket !== '') await this.chooseNode(alias);
    const { admin } = await this.target(text);
    if (this.flags.json || !this.terminal.isTty || process.stdin.isTTY !== true || process.env['TERM'] === 'dumb') {
      throw new Failure(
        'The dashboard requires an interactive terminal.',
        new Error(`Use \`mts cluster status ${alias} --watch\` instead`),
      );
    }
    // Fail now, before the dashboard takes over the screen, if the server is unreachable. Once the dashboard is open,
    // it keeps running through an outage.
    const prefix = key.replace(/[^/]$/, '$&/');
    const { signal } = this;
    const adminFailure = await admin.info(signal).then(
      () => '',
      async (error: unknown) => {
        const failure = statusFailure('Unable to get the cluster status.', error);
        if (isS3Error(error) && error.status >= 500 && !isUnsupported(error)) throw failure;
        // With another S3 service, or without admin permissions, the dashboard shows only its object browser. Check
        // that listing works, because the browser needs it.
        const listing =
          bucket === ''
            ? admin.s3.listBuckets(signal)
            : admin.s3.listObjects(bucket, { prefix, delimiter: '/', maxKeys: 1, signal });
        await listing.catch((cause: unknown) => {
          throw bucket === '' ? failure : new Failure(`Unable to list \`${text}\`.`, cause);
        });
        return isS3Error(error) ? 'it needs mts or MinIO, and the permission admin:ServerInfo.' : errorMessage(error);
      },
    );
    const { runDashboard } = await import('../src/cli/dashboard/index.js');
    const show = async (): ReturnType<typeof runDashboard> => {
      const { admin: current } = await this.target(text);
      const { url } = current.s3.alias;
      const closed = new AbortController();
      const stop = AbortSignal.any([signal, closed.signal]);
      let isNodeLost = false;
      void this.#untilNodeIsReplaceable(alias, stop).then(
        () => {
          isNodeLost = true;
          closed.abort();
        },
        // Ignore a rejection: either the dashboard has closed, or the check of the nodes has failed. If the dashboard
        // gets no data, it shows the reason itself.
        () => undefined,
      );
      const end = await runDashboard({
        admin: current,
        alias,
        node: url === this.session.aliases.find(alias)?.url ? undefined : new URL(url).host,
        path: bucket && `${bucket}/${prefix}`,
        adminFailure,
        hasColour: this.terminal.hasColour,
        signal: stop,
        onInterrupt: (cleanup) => this.onInterrupt(cleanup),
      }).finally(() => closed.abort());
      if (!isNodeLost || end !== 'interrupted' || signal.aborted) return end;
      await this.chooseNode(alias);
      return show();
    };
    const end = await show();
    if (end === 'interrupted') process.exitCode = EXIT.interrupted;
    // If the terminal was closed, end the process with SIGHUP. On a normal exit, Node.js would try to restore the
    // terminal's modes, fail, and abort.
    if (end === 'hung-up') process.kill(process.pid, 'SIGHUP');
  }

  /** Resolves once the node in use is down and another node responds. Rejects when `signal` aborts. */
  async #untilNodeIsReplaceable(name: string, signal: AbortSignal): Promise<void> {
    const { findOtherNode } = await loadFailover();
    const alias = this.session.aliases.find(name);
    do await sleep(NODE_CHECK_MS, undefined, { signal });
    while (alias === undefined || (await findOtherNode(this.session, alias, signal))?.url === undefined);
  }
}
