import { Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
import { loadEvents } from '../../src/cli/operations/index.js';
import {
  argument,
  asWholeBucket,
  EXIT_HELP,
  failWith,
  MtsCommand,
  targetRuleFlags,
  confirmByFlag,
} from '../../src/cli/framework/index.js';

export default class EventRemove extends MtsCommand<typeof EventRemove> {
  static override summary = 'Remove a bucket notification rule.';
  static override description = `Removes the rule whose events, prefix and suffix match exactly. ${EXIT_HELP}`;
  static override hiddenAliases = ['event:rm'];
  static override args = {
    target: argument('ALIAS/BUCKET'),
    arn: argument('target ARN, as shown by `event list`', 'optional'),
  };
  static override flags = {
    ...targetRuleFlags,
    force: Flags.boolean({ description: 'remove all rules of the bucket if no ARN is given' }),
  };
  static override examples = [
    {
      description: 'Remove a rule.',
      command: '<%= config.bin %> event remove local/photos arn:minio:sqs::primary:webhook --event put --suffix .jpg',
    },
    {
      description: 'Remove all notification rules of a bucket.',
      command: '<%= config.bin %> event remove local/photos --force',
    },
  ];

  async run(): Promise<void> {
    const [target = '', arn] = await this.given();
    const { event, prefix, suffix, force } = this.flags;
    if (arn === '') throw new UsageError('The ARN argument is empty.', 'Check for an unset shell variable.');
    if (arn === undefined && (['event', 'prefix', 'suffix'] as const).some((name) => this.hasFlag(name)))
      throw new UsageError('--event, --prefix and --suffix require an ARN.', 'Without one, all rules are removed.');
    if (arn === undefined) confirmByFlag(force, '--force flag needs to be passed to remove all bucket notifications.');
    const { s3, bucket } = asWholeBucket(this.location(target, 'target'));
    const { removeEventRule, removeEventRules, ruleEvents } = await loadEvents();
    const removed =
      arn === undefined
        ? removeEventRules(s3, bucket)
        : removeEventRule(s3, bucket, { arn, events: ruleEvents(event), prefix, suffix });
    await removed.catch(failWith('Unable to disable notification on the specified bucket.'));
    this.say({ arn: arn ?? '', status: 'success' }, `Successfully removed ${arn ?? ''}`);
  }
}
