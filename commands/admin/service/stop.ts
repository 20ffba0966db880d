import { argument, AdminCommand, EXIT_HELP, Failure } from '../../../src/cli/framework/index.js';

export default class AdminServiceStop extends AdminCommand<typeof AdminServiceStop> {
  static override summary = 'Stop all servers in a cluster.';
  static override description =
    'In-flight requests complete first. Stopped servers cannot be started remotely; start them on their hosts. ' +
    `${EXIT_HELP}`;
  static override args = { target: argument('ALIAS') };
  static override examples = [{ description: 'Stop a server.', command: '<%= config.bin %> admin service stop local' }];

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const { admin, alias } = await this.target(text);
    await admin.service('stop', false).catch((error: unknown) => {
      throw new Failure('Unable to stop the server.', error);
    });
    this.say({ status: 'success', serverURL: alias }, `Stop command successfully sent to \`${alias}\`.`);
  }
}
