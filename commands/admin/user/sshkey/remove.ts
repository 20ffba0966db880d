import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';

export default class AdminUserSshkeyRemove extends AdminCommand<typeof AdminUserSshkeyRemove> {
  static override summary = 'Remove an SSH public key from a user.';
  static override description = `SFTP sessions that logged in with the key end. MinIO does not support SSH keys. ${EXIT_HELP}`;
  static override hiddenAliases = ['admin:user:sshkey:rm'];
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)'),
    fingerprint: argument('fingerprint, as shown by `admin user sshkey list`'),
  };
  static override examples = [
    {
      description: 'Remove a key.',
      command:
        '<%= config.bin %> admin user sshkey remove local alice SHA256:mVPwvezndPv/ARoIadVY98vAC0g+P/5633yTC4d/wXE',
    },
  ];

  async run(): Promise<void> {
    const [target = '', user = '', fingerprint = ''] = await this.given();
    const { users } = await this.identities(target);
    await users.removeSshKey(user, fingerprint).catch(failWith('Unable to remove the SSH key.'));
    this.say(
      { status: 'success', accessKey: user, fingerprint },
      `Removed SSH key ${fingerprint} from user \`${user}\`.`,
    );
  }
}
