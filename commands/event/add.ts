import { Flags } from '@oclif/core';
import { loadEvents } from '../../src/cli/operations/index.js';
import {
  argument,
  asWholeBucket,
  EXIT_HELP,
  failWith,
  MtsCommand,
  targetRuleFlags,
} from '../../src/cli/framework/index.js';

export default class EventAdd extends MtsCommand<typeof EventAdd> {
  static override summary = 'Add a bucket notification rule.';
  static override description =
    'Configure notification targets with `mts admin config set`. `mts admin info` lists their ARNs. ' + `${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS/BUCKET'),
    arn: argument('target ARN, e.g. arn:minio:sqs::primary:webhook for notify_webhook:primary'),
  };
  static override flags = {
    ...targetRuleFlags,
    'ignore-existing': Flags.boolean({ char: 'p', description: 'succeed if the rule already exists' }),
  };
  static override examples = [
    {
      description: 'Notify a webhook when a .jpg object is uploaded.',
      command: '<%= config.bin %> event add local/photos arn:minio:sqs::primary:webhook --event put --suffix .jpg',
    },
  ];

  async run(): Promise<void> {
    const [target = '', arn = ''] = await this.given();
    const { event, prefix, suffix, 'ignore-existing': mayExist } = this.flags;
    const { s3, bucket } = asWholeBucket(this.location(target, 'target'));
    const { addEventRule, ruleEvents } = await loadEvents();
    await addEventRule(s3, bucket, { arn, events: ruleEvents(event), prefix, suffix }, { mayExist }).catch(
      failWith('Unable to enable notification on the specified bucket.'),
    );
    this.say({ arn, event: event.split(','), prefix, suffix, status: 'success' }, `Successfully added ${arn}`);
  }
}
