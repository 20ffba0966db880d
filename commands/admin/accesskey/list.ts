import {
  AdminCommand,
  argument,
  defaultAlias,
  EXIT_HELP,
  failWith,
  keyChoice,
  keyListFlags,
} from '../../../src/cli/framework/index.js';
import { byName, keysOfUserBlock, keysOfUserObject } from '../../../src/cli/views/index.js';

export default class AdminAccesskeyList extends AdminCommand<typeof AdminAccesskeyList> {
  static override summary = 'List access keys (service accounts) by user.';
  static override description = `Lists the access keys of all users, or only your own if you lack permission to list other users. ${EXIT_HELP}`;
  static override hiddenAliases = ['admin:accesskey:ls'];
  static override args = {
    target: defaultAlias(['all', 'self', 'users-only', 'temp-only', 'svcacc-only']),
    user: argument('list access keys of these users only', 'optional list'),
  };
  static override flags = keyListFlags;
  static override examples = [
    { description: 'List all access keys.', command: '<%= config.bin %> admin accesskey list local' },
    { description: 'List the access keys of one user.', command: '<%= config.bin %> admin accesskey list local alice' },
  ];

  async run(): Promise<void> {
    const [target = '', ...names] = await this.given();
    const { accessKeys } = await this.identities(target);
    const keys = await accessKeys.list(...keyChoice(names, this.flags)).catch(failWith('Unable to list access keys.'));
    for (const [user, ofUser] of Object.entries(keys).sort(byName))
      this.say(keysOfUserObject(user, ofUser), keysOfUserBlock('User', user, ofUser, Date.now()));
    this.sayIfEmpty('No access keys.');
  }
}
