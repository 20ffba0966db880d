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

export default class AdminRootAdopt extends AdminCommand<typeof AdminRootAdopt> {
  static override summary = 'Recover data encrypted with previous root credentials after a credential rotation.';
  static override description =
    'Use this command if the server was started with new root credentials but without MINIO_ROOT_USER_OLD and ' +
    'MINIO_ROOT_PASSWORD_OLD. Settings, users and policies that were encrypted with the previous credentials ' +
    'become readable again, and access keys created under the previous root user name are transferred to the ' +
    `current root user. The command is idempotent. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS with the current root credentials'),
    user: argument('previous root access key', 'optional'),
    secret: argument('secret key; if omitted, it is prompted for or read from standard input', 'optional'),
  };
  static override flags = { 'secret-key-file': secretFlags['secret-key-file'] };
  static override examples = [
    {
      description: 'Recover after renaming the root user, with a prompt for the previous secret key.',
      command: '<%= config.bin %> admin root adopt local old-admin',
    },
  ];

  async run(): Promise<void> {
    const [target = '', user, typed] = await this.given();
    const { users } = await this.identities(target);
    const secret = await givenSecret({ ...this.flags, 'secret-key': typed });
    const questions = [
      ...(user === undefined ? [ACCESS_KEY_PROMPT] : []),
      ...(secret === undefined ? [SECRET_KEY_PROMPT] : []),
    ];
    const asked = await prompt(questions);
    const accessKey = user ?? asked.shift() ?? '';
    const adopted = await users
      .adoptRoot(accessKey, secret ?? asked.shift() ?? '')
      .catch(failWith('Unable to recover the data encrypted with the previous root credentials.'));
    this.say(
      { status: 'success', ...adopted },
      `Re-encrypted ${adopted.documents} documents and transferred ${adopted.accessKeys} access keys to the ` +
        'root user.',
    );
  }
}
