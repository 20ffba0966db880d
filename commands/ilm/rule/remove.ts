import { Flags } from '@oclif/core';
import { UsageError } from '../../../src/shared/base/index.js';
import { loadLifecycle } from '../../../src/cli/operations/index.js';
import {
  asBucket,
  asWholeBucket,
  bucketArgument,
  EXIT_HELP,
  failWith,
  MtsCommand,
  confirmByFlag,
} from '../../../src/cli/framework/index.js';

export default class IlmRuleRemove extends MtsCommand<typeof IlmRuleRemove> {
  static override summary = 'Remove lifecycle rules from a bucket.';
  static override description = `Objects that have not yet expired are kept. ${EXIT_HELP}`;
  static override hiddenAliases = ['ilm:rule:rm', 'ilm:remove', 'ilm:rm'];
  static override args = { target: bucketArgument };
  static override flags = {
    id: Flags.string({ description: 'rule ID, as shown by `ilm rule list`' }),
    all: Flags.boolean({ description: 'remove all rules; requires --force' }),
    force: Flags.boolean({ description: 'confirm --all' }),
  };
  static override examples = [
    {
      description: 'Remove one rule.',
      command: '<%= config.bin %> ilm rule remove local/site --id dcm6fspksdudg57nqrgg',
    },
    { description: 'Remove all rules.', command: '<%= config.bin %> ilm rule remove local/site --all --force' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { id = '', all, force } = this.flags;
    const { s3, bucket } = (all ? asWholeBucket : asBucket)(this.location(target, 'target'));
    confirmByFlag(all === force, '--all and --force must be used together.');
    if (all === (id !== '')) throw new UsageError('Specify one rule with --id, or all rules with --all --force.');
    const { getLifecycle, putLifecycle } = await loadLifecycle();
    const { rules } = await getLifecycle(s3, bucket).catch(failWith(`Unable to fetch lifecycle rules for ${target}.`));
    const kept = all ? [] : rules.filter((rule) => rule.id !== id);
    if (kept.length === rules.length)
      throw new UsageError(
        all ? `${target} has no lifecycle rules.` : `Lifecycle rule \`${id}\` does not exist.`,
        `See \`mts ilm rule list ${target}\`.`,
      );
    await putLifecycle(s3, bucket, { rules: kept }).catch(failWith('Unable to set lifecycle rules.'));
    this.say(
      { status: 'success', id, target, all },
      all ? `Rules for \`${target}\` removed.` : `Rule ID \`${id}\` from target ${target} removed.`,
    );
  }
}
