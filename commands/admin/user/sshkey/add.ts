import { UsageError } from '../../../../src/shared/base/index.js';
import { loadDocumentFile } from '../../../../src/cli/operations/index.js';
import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';

export default class AdminUserSshkeyAdd extends AdminCommand<typeof AdminUserSshkeyAdd> {
  static override summary = 'Add an SSH public key with which a user logs in to SFTP.';
  static override description = `The key stays valid when the secret key changes. MinIO does not support SSH keys. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    user: argument('user name (access key)'),
    file: argument('file with one public key in OpenSSH format; use - for standard input'),
  };
  static override examples = [
    { description: 'Add a key.', command: '<%= config.bin %> admin user sshkey add local alice id_ed25519.pub' },
  ];

  async run(): Promise<void> {
    const [target = '', user = '', file = ''] = await this.given();
    const { readDocumentFile } = await loadDocumentFile();
    const line = await readDocumentFile(file, 'SSH public key', (text) => text.trim());
    // A private key has several lines, and must not be sent.
    if (line.includes('\n'))
      throw new UsageError(
        'An SSH public key must be one line.',
        'Specify a .pub file; `ssh-keygen -i` converts other formats.',
      );
    const { users } = await this.identities(target);
    const key = await users.addSshKey(user, line).catch(failWith('Unable to add the SSH key.'));
    this.say({ status: 'success', accessKey: user, ...key }, `Added SSH key ${key.fingerprint} to user \`${user}\`.`);
  }
}
