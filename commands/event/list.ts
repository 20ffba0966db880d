import { loadEvents } from '../../src/cli/operations/index.js';
import { argument, asWholeBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class EventList extends MtsCommand<typeof EventList> {
  static override summary = 'List bucket notification rules.';
  static override description = EXIT_HELP;
  static override hiddenAliases = ['event:ls'];
  static override args = {
    target: argument('ALIAS/BUCKET'),
    arn: argument('list only rules for this target ARN', 'optional'),
  };
  static override examples = [
    { description: 'List the notification rules of a bucket.', command: '<%= config.bin %> event list local/photos' },
  ];

  async run(): Promise<void> {
    const [target = '', wanted = ''] = await this.given();
    const { s3, bucket } = asWholeBucket(this.location(target));
    const { eventRules } = await loadEvents();
    const rules = await eventRules(s3, bucket).catch(failWith('Unable to list notifications on the specified bucket.'));
    for (const { id, events, prefix, suffix, arn } of rules) {
      if (wanted !== '' && arn !== wanted) continue;
      const filter = Object.entries({ prefix, suffix }).flatMap(([name, value]) =>
        value === '' ? [] : [`${name}="${value}"`],
      );
      this.say(
        { status: 'success', id, event: events, prefix, suffix, arn },
        `${arn}   ${events.join(',')}   Filter: ${filter.join(' ')}`,
      );
    }
    this.sayIfEmpty('No bucket notifications.');
  }
}
