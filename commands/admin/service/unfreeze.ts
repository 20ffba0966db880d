import { argument, AdminCommand, EXIT_HELP, Failure } from '../../../src/cli/framework/index.js';

export default class AdminServiceUnfreeze extends AdminCommand<typeof AdminServiceUnfreeze> {
  static override summary = 'Unfreeze S3 requests on a cluster.';
  static override description = `${EXIT_HELP}`;
  static override args = { target: argument('ALIAS') };
  static override examples = [
    { description: 'Resume S3 requests.', command: '<%= config.bin %> admin service unfreeze local' },
  ];

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const { admin, alias } = await this.target(text);
    await admin.service('unfreeze', false).catch((error: unknown) => {
      throw new Failure('Unable to unfreeze the server.', error);
    });
    this.say({ status: 'success', serverURL: alias }, `Unfreeze command successfully sent to \`${alias}\`.`);
  }
}
