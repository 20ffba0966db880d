import { UsageError } from '../../../src/shared/base/index.js';
import { loadLifecycle } from '../../../src/cli/operations/index.js';
import {
  asBucket,
  bucketArgument,
  EXIT_HELP,
  failWith,
  MtsCommand,
  refuseEmptyFlags,
  ruleFlags,
  ruleOptions,
} from '../../../src/cli/framework/index.js';

export default class IlmRuleAdd extends MtsCommand<typeof IlmRuleAdd> {
  static override summary = 'Add a lifecycle rule to a bucket.';
  static override description =
    'The rule applies to objects that match all of its filters. Without filters, it applies to the entire ' +
    `bucket. ${EXIT_HELP}`;
  static override hiddenAliases = ['ilm:add'];
  static override args = { target: bucketArgument };
  static override flags = ruleFlags;
  static override examples = [
    {
      description: 'Expire logs after 90 days.',
      command: '<%= config.bin %> ilm rule add local/site --prefix logs/ --expire-days 90',
    },
    {
      description: 'Expire noncurrent versions after 30 days, but keep the newest three.',
      command: '<%= config.bin %> ilm rule add local/site --noncurrent-expire-days 30 --noncurrent-expire-newer 3',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    refuseEmptyFlags(this.flags, ['prefix', 'tags']);
    const { s3, bucket, key } = asBucket(this.location(target, 'target'));
    const { getLifecycle, putLifecycle, newRule } = await loadLifecycle();
    const options = ruleOptions(this.flags, key);
    // A limit of 0 is stored as no limit, so the rule would apply to all objects.
    if (options.sizeBelow === 0) throw new UsageError('--size-lt 0 matches no object.', 'Specify a larger size.');
    const rule = newRule(options);
    const { rules } = await getLifecycle(s3, bucket).catch(failWith(`Unable to fetch lifecycle rules for ${target}.`));
    await putLifecycle(s3, bucket, { rules: [...rules, rule] }).catch(failWith('Unable to add this lifecycle rule.'));
    this.say(
      { status: 'success', target, id: rule.id },
      `Lifecycle configuration rule added with ID \`${rule.id}\` to ${target}.`,
    );
  }
}
