import { Flags } from '@oclif/core';
import { AdminCommand, defaultAlias, EXIT_HELP, Failure } from '../../src/cli/framework/index.js';
import { infoText } from '../../src/cli/views/index.js';

export default class AdminInfo extends AdminCommand<typeof AdminInfo> {
  static override summary = 'Show server information: nodes, drives and storage usage.';
  static override description =
    'To see how many drive failures the cluster can tolerate, with a matching exit status, use `cluster status`. ' +
    `${EXIT_HELP}`;
  static override args = { target: defaultAlias(['offline']) };
  static override flags = { offline: Flags.boolean({ description: 'show only nodes and drives that are not online' }) };
  static override examples = [
    { description: 'Show information about a cluster.', command: '<%= config.bin %> admin info local' },
    { description: 'Show offline nodes and drives.', command: '<%= config.bin %> admin info --offline local' },
  ];

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const { admin } = await this.target(text);
    const info = await admin.info(this.signal).catch((error: unknown) => {
      throw new Failure('Unable to get service info.', error);
    });
    this.say(
      { status: 'success', info },
      this.flags.json ? undefined : await infoText(info, { onlyOffline: this.flags.offline, paint: this.paint }),
    );
  }
}
