import { Flags } from '@oclif/core';
import { saveArchive } from '../../../../src/cli/operations/index.js';
import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';

export default class AdminClusterIamExport extends AdminCommand<typeof AdminClusterIamExport> {
  static override summary = 'Export IAM data (users, groups, policies and access keys) to a file.';
  static override description =
    'The file contains unencrypted secret keys and is readable only by its owner. Keep it private. An existing ' +
    `file with the same name is renamed, not overwritten. ${EXIT_HELP}`;
  static override aliases = ['cluster:iam:export'];
  static override args = {
    target: argument('ALIAS'),
  };
  static override flags = {
    output: Flags.string({ char: 'o', description: 'output file [default: ALIAS-iam-info.zip]' }),
  };
  static override examples = [
    { description: 'Export the IAM data of a server.', command: '<%= config.bin %> admin cluster iam export local' },
    {
      description: 'Import the metadata into another server.',
      command: '<%= config.bin %> admin cluster iam import other local-iam-info.zip',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const identities = await this.identities(target);
    const file = this.flags.output ?? `${target.replace(/\/.*$/, '')}-iam-info.zip`;
    const archive = await identities.export().catch(failWith('Unable to export IAM info.'));
    await saveArchive(file, archive).catch(failWith(`Unable to write ${file}.`));
    this.say({ file }, `mts: IAM info successfully downloaded as ${file}`);
  }
}
