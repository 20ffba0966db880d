import { AdminCommand, defaultAlias, EXIT_HELP, failWith } from '../src/cli/framework/index.js';

export default class Export extends AdminCommand<typeof Export> {
  static override summary =
    'Print the buckets, policies, users, groups and access keys of a server as a file for mts apply.';
  static override description =
    'The output is YAML, or JSON with --json. Each secret key is replaced by a reference to an environment variable. ' +
    `Objects, replication, tiers and server settings are not exported.\n\n${EXIT_HELP}`;
  static override args = { target: defaultAlias() };
  static override examples = [
    { description: 'Write the file for a server.', command: '<%= config.bin %> export local > storage.yaml' },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.givenNonEmpty();
    const { connect, exportServer } = await import('../src/shared/provision/index.js');
    const target = await connect(this.wholeServer(alias));
    const { document, yaml, warnings } = await exportServer(target).catch(failWith(`Unable to export ${alias}.`));
    this.say(document, yaml.trimEnd());
    for (const message of warnings) this.note({ type: 'warning', message }, `mts: ${message}`);
  }
}
