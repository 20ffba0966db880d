import { Flags } from '@oclif/core';
import { UsageError } from '../../../src/shared/base/index.js';
import { loadLifecycle } from '../../../src/cli/operations/index.js';
import {
  asBucket,
  bucketArgument,
  EXIT_HELP,
  failWith,
  MtsCommand,
  ruleFlags,
  ruleOptions,
} from '../../../src/cli/framework/index.js';

export default class IlmRuleEdit extends MtsCommand<typeof IlmRuleEdit> {
  static override summary = 'Edit a bucket lifecycle rule.';
  static override description = `Properties that you do not specify are unchanged. ${EXIT_HELP}`;
  static override hiddenAliases = ['ilm:edit'];
  static override args = { target: bucketArgument };
  static override flags = {
    id: Flags.string({ required: true, description: 'rule ID, as shown by `ilm rule list`' }),
    enable: Flags.boolean({ description: 'enable the rule' }),
    disable: Flags.boolean({ description: 'disable the rule without removing it' }),
    ...ruleFlags,
  };
  static override examples = [
    {
      description: 'Change a rule to expire objects after 365 days.',
      command: '<%= config.bin %> ilm rule edit local/site --id dcm6fspksdudg57nqrgg --expire-days 365',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket, key } = asBucket(this.location(target, 'target'));
    const { id, enable, disable } = this.flags;
    if (enable && disable) throw new UsageError('--enable and --disable are mutually exclusive.');
    const toggle = (name: 'expire-delete-marker' | 'expire-all-object-versions'): boolean | undefined =>
      this.hasFlag(name) ? this.flags[name] : undefined;
    const options = {
      ...ruleOptions(this.flags, key),
      isEnabled: enable || disable ? enable : undefined,
      expireDeleteMarker: toggle('expire-delete-marker'),
      expireAllVersions: toggle('expire-all-object-versions'),
    };
    const { getLifecycle, putLifecycle, changedRule } = await loadLifecycle();
    const { rules } = await getLifecycle(s3, bucket).catch(failWith(`Unable to fetch lifecycle rules for ${target}.`));
    if (!rules.some((rule) => rule.id === id))
      throw new UsageError(`Lifecycle rule \`${id}\` does not exist.`, `See \`mts ilm rule list ${target}\`.`);
    const changed = rules.map((rule) => (rule.id === id ? changedRule(rule, options) : rule));
    await putLifecycle(s3, bucket, { rules: changed }).catch(failWith('Unable to set new lifecycle rules.'));
    this.say(
      { status: 'success', target, id },
      `Lifecycle configuration rule with ID \`${id}\` modified  to ${target}.`,
    );
  }
}
