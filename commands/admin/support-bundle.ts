import { Flags } from '@oclif/core';
import { DOCTOR_USER_AGENT } from '../../src/shared/client/index.js';
import { loadSupportBundle } from '../../src/cli/doctor/index.js';
import { checkArchivePath, saveArchive } from '../../src/cli/operations/index.js';
import { AdminCommand, argument, EXIT_HELP, failWith } from '../../src/cli/framework/index.js';

export default class AdminSupportBundle extends AdminCommand<typeof AdminSupportBundle> {
  static override summary = 'Save a support bundle: findings, status, settings, metrics and log, without secrets.';
  static override description =
    'Nothing is uploaded. The zip archive contains the names of nodes, drives, buckets and, in the log, objects. ' +
    `A part that cannot be read is left out and reported as a failure. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS') };
  static override flags = {
    output: Flags.string({ char: 'o', default: 'support-bundle.zip', description: 'file to write' }),
  };
  static override examples = [
    { description: 'Collect information for a bug report.', command: '<%= config.bin %> admin support-bundle local' },
  ];

  protected override readonly userAgent = DOCTOR_USER_AGENT;
  protected override readonly waitsInOutage = false;

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { output } = this.flags;
    const unwritable = failWith(`Unable to write \`${output}\`.`);
    await checkArchivePath(output).catch(unwritable);
    const [{ admin }, { supportBundle }] = await Promise.all([this.target(target), loadSupportBundle()]);
    const { archive, omissions } = await supportBundle(admin, this.signal).catch(
      failWith('Unable to collect the support bundle.'),
    );
    await saveArchive(output, archive).catch(unwritable);
    for (const omission of omissions) this.itemFailed(`The bundle lacks ${omission}`);
    this.say({ status: 'success', file: output }, `Saved the support bundle as \`${output}\`.`);
  }
}
