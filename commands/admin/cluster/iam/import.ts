import { readFile } from 'node:fs/promises';
import { AdminCommand, argument, EXIT, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';
import { hasFailures, importText } from '../../../../src/cli/views/index.js';

export default class AdminClusterIamImport extends AdminCommand<typeof AdminClusterIamImport> {
  static override summary = 'Import IAM data (users, groups, policies and access keys) from a file.';
  static override description =
    'Existing entries with the same name are replaced. MinIO enables the disabled groups and access keys that it ' +
    `imports; unlike mc, this command then disables them again. ${EXIT_HELP}`;
  static override aliases = ['cluster:iam:import'];
  static override args = {
    target: argument('ALIAS'),
    file: argument('file created by `admin cluster iam export`'),
  };
  static override examples = [
    {
      description: 'Import the IAM data of another server.',
      command: '<%= config.bin %> admin cluster iam import local other-iam-info.zip',
    },
  ];

  async run(): Promise<void> {
    const [target = '', file = ''] = await this.given();
    const identities = await this.identities(target);
    const archive = await readFile(file).catch(failWith('Unable to read IAM info.'));
    const report = await identities.import(archive, this.peerWait).catch(failWith('Unable to import IAM info.'));
    if (report === undefined) this.say({ status: 'success' }, `mts: IAM info imported to ${target} from ${file}`);
    else this.say(report, importText(report));
    await this.warnOfPeers(identities);
    if (report !== undefined && hasFailures(report)) this.exit(EXIT.failed);
  }
}
