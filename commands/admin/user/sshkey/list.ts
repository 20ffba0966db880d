import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';

export default class AdminUserSshkeyList extends AdminCommand<typeof AdminUserSshkeyList> {
  static override summary = "List a user's SSH public keys.";
  static override description = `Shows the fingerprint, type and comment of each. MinIO does not support SSH keys. ${EXIT_HELP}`;
  static override hiddenAliases = ['admin:user:sshkey:ls'];
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)'),
  };
  static override examples = [
    { description: 'List the keys of a user.', command: '<%= config.bin %> admin user sshkey list local alice' },
  ];

  async run(): Promise<void> {
    const [target = '', user = ''] = await this.given();
    const { users } = await this.identities(target);
    for (const key of await users.sshKeys(user).catch(failWith('Unable to list the SSH keys.')))
      this.say({ status: 'success', accessKey: user, ...key }, `${key.fingerprint} ${key.type} ${key.comment}`.trim());
    this.sayIfEmpty('No SSH keys.');
  }
}
