import { plural, shell } from '../../../src/shared/base/index.js';
import {
  ACCESS_KEY_PROMPT,
  AdminCommand,
  argument,
  prompt,
  EXIT_HELP,
  failWith,
  givenSecret,
  SECRET_KEY_PROMPT,
  secretFlags,
} from '../../../src/cli/framework/index.js';
import { masked } from '../../../src/cli/views/index.js';
import type { Users } from '../../../src/shared/client/index.js';

export default class AdminUserAdd extends AdminCommand<typeof AdminUserAdd> {
  static override summary = "Add a user, or change a user's secret key.";
  static override description =
    "A new user has no permissions until a policy is attached to the user or to one of the user's groups; see " +
    `\`admin policy attach\`. An existing user keeps their status, policies, groups and keys. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)', 'optional'),
    secret: argument('secret key; if omitted, it is prompted for or read from standard input', 'optional'),
  };
  static override flags = { 'secret-key-file': secretFlags['secret-key-file'] };
  static override examples = [
    {
      description: 'Add a user, with a prompt for the secret key.',
      command: '<%= config.bin %> admin user add local alice',
    },
    {
      description: 'Grant the user read and write access to all buckets.',
      command: '<%= config.bin %> admin policy attach local readwrite --user alice',
    },
  ];

  async run(): Promise<void> {
    const [target = '', ...given] = await this.given();
    const { users } = await this.identities(target);
    const [accessKey = '', secretKey = ''] = await this.#keys(given);
    const add = (): Promise<void> => this.#add(users, target, accessKey, secretKey);
    await this.revoking(target, add, { only: () => users.mayExist(accessKey) });
  }

  async #add(users: Users, target: string, accessKey: string, secretKey: string): Promise<void> {
    const status = await users.add(accessKey, secretKey, this.peerWait).catch(failWith('Unable to add the user.'));
    this.say(
      { status: 'success', accessKey, secretKey: masked(secretKey), userStatus: status ?? 'enabled' },
      `Added user \`${accessKey}\` successfully.${status === 'disabled' ? ' The user is still disabled.' : ''}`,
    );
    const keys = await users.visibleSshKeys(accessKey);
    if (keys.length > 0)
      this.warnOf(
        [
          `\`${accessKey}\` still has ${plural(keys.length, 'SSH key')} for SFTP. To revoke that access too, run:`,
          ...keys.map(({ fingerprint }) => shell`  mts admin user sshkey remove ${target} ${accessKey} ${fingerprint}`),
        ].join('\n'),
      );
  }

  async #keys(given: readonly string[]): Promise<readonly string[]> {
    const secret = await givenSecret({ ...this.flags, 'secret-key': given[1] });
    const questions = [ACCESS_KEY_PROMPT, SECRET_KEY_PROMPT].slice(given.length, secret === undefined ? 2 : 1);
    return [...given.slice(0, 1), ...(await prompt(questions)), ...(secret === undefined ? [] : [secret])];
  }
}
