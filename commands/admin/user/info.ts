import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';
import { userBlock, userObject } from '../../../src/cli/views/index.js';
import { isS3Error, isUnknownAdminCall } from '../../../src/shared/client/index.js';

export default class AdminUserInfo extends AdminCommand<typeof AdminUserInfo> {
  static override summary = "Show a user's status, policies, groups and SSH keys.";
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)'),
  };
  static override examples = [
    { description: 'Show a user.', command: '<%= config.bin %> admin user info local alice' },
  ];

  async run(): Promise<void> {
    const [target = '', user = ''] = await this.given();
    const { users, groups } = await this.identities(target);
    const info = await users.info(user).catch(failWith('Unable to get user info.'));
    const policies = this.flags.json ? await groups.policies(info.memberOf ?? []) : new Map();
    const sshKeys = await users.sshKeys(user).catch((error: unknown) => {
      // Show the user without SSH keys if the server has none to list (MinIO, or an LDAP user) or denies the request:
      // users may see their own account without admin:GetUser, but not its SSH keys.
      if (isUnknownAdminCall(error) || (isS3Error(error) && error.status < 500)) return [];
      return failWith('Unable to list the SSH keys.')(error);
    });
    this.say(
      { ...userObject(user, info, policies), ...(sshKeys.length > 0 && { sshKeys }) },
      userBlock(user, info, sshKeys),
    );
  }
}
