import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminUserRemove extends AdminCommand<typeof AdminUserRemove> {
  static override summary = "Remove a user and all of the user's access keys.";
  static override description =
    'Applications that use those access keys lose access; list the keys first with `admin accesskey list`. For a ' +
    `reversible alternative, use \`admin user disable\`. ${EXIT_HELP}`;
  static override hiddenAliases = ['admin:user:rm'];
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)'),
  };
  static override examples = [
    {
      description: 'List the access keys that would also be removed.',
      command: '<%= config.bin %> admin accesskey list local alice',
    },
    { description: 'Remove a user.', command: '<%= config.bin %> admin user remove local alice' },
  ];

  async run(): Promise<void> {
    const [target = '', user = ''] = await this.given();
    await this.revoking(target, async ({ users, accessKeys }) => {
      const keys = await accessKeys.ofUser(user).catch(() => []);
      await users.remove(user).catch(failWith(`Unable to remove \`${user}\`.`));
      const names = keys.map(({ accessKey, name = '' }) => (name === '' ? accessKey : `${accessKey} (${name})`));
      this.say(
        { status: 'success', accessKey: user },
        [
          `Removed user \`${user}\` successfully.`,
          ...(names.length === 0 ? [] : [`Also removed the user's access keys: ${names.join(', ')}.`]),
        ].join('\n'),
      );
    });
  }
}
