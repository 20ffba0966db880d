import { argument, AdminCommand, EXIT_HELP, Failure } from '../../../src/cli/framework/index.js';

export default class AdminServiceFreeze extends AdminCommand<typeof AdminServiceFreeze> {
  static override summary = 'Freeze S3 requests on a cluster.';
  static override description =
    'S3 requests block until you run `admin service unfreeze` or the client times out. Admin API requests are ' +
    `not affected. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS') };
  static override examples = [
    {
      description: 'Pause S3 requests during maintenance.',
      command: '<%= config.bin %> admin service freeze local',
    },
  ];

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const { admin, alias } = await this.target(text);
    await admin.service('freeze', false).catch((error: unknown) => {
      throw new Failure('Unable to freeze the server.', error);
    });
    this.say({ status: 'success', serverURL: alias }, `Freeze command successfully sent to \`${alias}\`.`);
  }
}
