import { argument, AdminCommand, EXIT, EXIT_HELP, Failure } from '../src/view/index.js';

export default class Dashboard extends AdminCommand<typeof Dashboard> {
  static override summary = 'Monitor a cluster in a live terminal dashboard.';
  static override description =
    'Shows the state of pools, erasure sets, nodes and drives, along with traffic, healing, background jobs, recent ' +
    'errors, slow requests and buckets by size. Works with mts and MinIO servers.\n' +
    'Keys: arrow keys to move, Tab for the next panel, / to filter, h to heal the selection (after ' +
    'confirmation), t for a live trace, ? for help, q to quit.\n' +
    `The dashboard requires a terminal; without one, use \`mts cluster status ALIAS --watch\`. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS') };
  static override examples = [
    { description: 'Open the dashboard.', command: '<%= config.bin %> dashboard local' },
    {
      description: 'Disable color; states are also shown as letters.',
      command: 'NO_COLOR=1 <%= config.bin %> dashboard local',
    },
  ];

  protected override readonly waitsInOutage = false;

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const { admin, alias } = await this.target(text);
    if (this.flags.json || !this.terminal.isTty || process.stdin.isTTY !== true || process.env['TERM'] === 'dumb') {
      throw new Failure(
        'The dashboard requires an interactive terminal.',
        new Error(`Use \`mts cluster status ${alias} --watch\` instead`),
      );
    }
    // Report an unreachable server before taking over the screen. Later outages are waited out.
    await admin.info(this.signal).catch((error: unknown) => {
      throw new Failure('Unable to get the cluster status.', error);
    });
    const { runDashboard } = await import('../src/tui/index.js');
    const end = await runDashboard({
      admin,
      alias,
      hasColour: this.terminal.hasColour,
      signal: this.signal,
      onInterrupt: (cleanup) => this.onInterrupt(cleanup),
    });
    if (end === 'interrupted') process.exitCode = EXIT.interrupted;
    // On a normal exit Node restores the terminal modes, and aborts if the terminal is gone.
    if (end === 'hung-up') process.kill(process.pid, 'SIGHUP');
  }
}
