import { UsageError } from '../../../../src/shared/base/index.js';
import { loadDocumentFile } from '../../../../src/cli/operations/index.js';
import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';

/**
 * Matches `TYPE BASE64 [COMMENT]`. The binary key starts with the length of its type name as a 32-bit number, whose
 * three leading zero bytes are `AAAA` in Base64.
 */
const PUBLIC_KEY = /^[\w@.-]+\s+AAAA[\w+/]+=*(?:\s|$)/;

export default class AdminUserSshkeyAdd extends AdminCommand<typeof AdminUserSshkeyAdd> {
  static override summary = 'Add an SSH public key with which a user logs in to SFTP.';
  static override description =
    'The key stays valid when the secret key changes. MinIO does not support SSH keys. The command needs ' +
    `admin:CreateUser, and is refused for a user who has more permissions than you can grant. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)'),
    file: argument('a .pub or authorized_keys file; use - for standard input'),
  };
  static override examples = [
    { description: 'Add a key.', command: '<%= config.bin %> admin user sshkey add local alice id_ed25519.pub' },
  ];

  async run(): Promise<void> {
    const [target = '', user = '', file = ''] = await this.given();
    const { readDocumentFile } = await loadDocumentFile();
    const lines = await readDocumentFile(file, 'SSH public key', (text) => text.split(/\r\n?|\n/));
    const keys = [...lines.map((line) => line.trim()).entries()].filter(([, line]) => /^[^#]/.test(line));
    // Check all lines before sending any. The user may have named a private key by mistake, and no part of it may reach
    // the server.
    const [invalid] = keys.find(([, line]) => !PUBLIC_KEY.test(line)) ?? [];
    if (invalid !== undefined || keys.length === 0)
      throw new UsageError(
        invalid === undefined
          ? 'The file has no key.'
          : `No key was added, because line ${invalid + 1} is not an SSH public key as TYPE BASE64 [COMMENT], without options.`,
        'Specify a .pub or authorized_keys file; `ssh-keygen -i` converts other formats.',
      );
    const { users } = await this.identities(target);
    for (const [index, line] of keys) {
      const failure = `Unable to add the SSH key${keys.length > 1 ? ` of line ${index + 1}` : ''}.`;
      const key = await users.addSshKey(user, line).catch(failWith(failure));
      this.say({ status: 'success', accessKey: user, ...key }, `Added SSH key ${key.fingerprint} to user \`${user}\`.`);
    }
  }
}
