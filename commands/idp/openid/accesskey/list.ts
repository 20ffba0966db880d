import { Flags } from '@oclif/core';
import {
  AdminCommand,
  argument,
  defaultAlias,
  EXIT_HELP,
  failWith,
  keyChoice,
  keyListFlags,
} from '../../../../src/cli/framework/index.js';
import { openIdKeysBlock } from '../../../../src/cli/views/index.js';

export default class IdpOpenidAccesskeyList extends AdminCommand<typeof IdpOpenidAccesskeyList> {
  static override summary = 'List the access keys of OpenID users.';
  static override description = `Lists the access keys of all users, or only your own if you lack permission to list other users. ${EXIT_HELP}`;
  static override hiddenAliases = ['idp:openid:accesskey:ls'];
  static override args = {
    target: defaultAlias(
      ['all', 'self', 'users-only', 'temp-only', 'svcacc-only', 'all-configs'],
      'ALIAS, or ALIAS:NAME for one configuration',
    ),
    user: argument('list access keys of these users only', 'optional list'),
  };
  static override flags = {
    ...keyListFlags,
    'all-configs': Flags.boolean({ description: 'include all OpenID configurations' }),
  };
  static override examples = [
    { description: 'List all access keys.', command: '<%= config.bin %> idp openid accesskey list local' },
  ];

  async run(): Promise<void> {
    const [target = '', ...names] = await this.given();
    const [alias = '', configName] = target.split(':');
    const { accessKeys } = await this.identities(alias);
    const allConfigs = this.flags['all-configs'] ? 'true' : undefined;
    const configurations = await accessKeys
      .listOpenId(...keyChoice(names, this.flags), { configName, allConfigs })
      .catch(failWith('Unable to list access keys.'));
    for (const keys of configurations) this.say({ status: 'success', ...keys }, openIdKeysBlock(keys, Date.now()));
    this.sayIfEmpty('No access keys.');
  }
}
