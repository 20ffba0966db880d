import { Flags } from '@oclif/core';
import { checkArchivePath, saveArchive } from '../../src/cli/operations/index.js';
import { AdminCommand, argument, EXIT_HELP, failWith, samplingMs } from '../../src/cli/framework/index.js';

export default class AdminProfile extends AdminCommand<typeof AdminProfile> {
  static override summary = 'Record a CPU profile of all nodes.';
  static override description =
    "Saves a zip archive. Open the profiles of mts in Chrome's developer tools, and those of MinIO with `go tool " +
    `pprof\`. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS') };
  static override flags = {
    duration: Flags.string({ char: 'd', default: '10s', description: 'time to record, at most 5m for mts' }),
    output: Flags.string({ char: 'o', default: 'profile.zip', description: 'file to write' }),
  };
  static override examples = [
    { description: 'Profile for 30 seconds.', command: '<%= config.bin %> admin profile -d 30s local' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { duration, output } = this.flags;
    const unwritable = failWith(`Unable to write \`${output}\`.`);
    await checkArchivePath(output).catch(unwritable);
    const diagnostics = await this.diagnostics(target);
    const { archive, failures } = await diagnostics
      .cpuProfile(samplingMs(duration))
      .catch(failWith('Unable to record a profile.'));
    await saveArchive(output, archive).catch(unwritable);
    for (const failure of failures) this.itemFailed(`The profile lacks ${failure}`);
    this.say({ status: 'success', file: output }, `Saved the profile as \`${output}\`.`);
  }
}
