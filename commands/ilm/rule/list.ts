import { Flags } from '@oclif/core';
import { UsageError } from '../../../src/shared/base/index.js';
import { loadLifecycle, type Lifecycle, type RemoteLocation } from '../../../src/cli/operations/index.js';
import { asBucket, bucketArgument, EXIT_HELP, failWith, MtsCommand } from '../../../src/cli/framework/index.js';
import { dueObject, dueText, ruleTables } from '../../../src/cli/views/index.js';

export default class IlmRuleList extends MtsCommand<typeof IlmRuleList> {
  static override summary = "List a bucket's lifecycle rules, or the versions that expire next.";
  static override description = `--due lists every object, and also reads object tags if a rule filters by tag. ${EXIT_HELP}`;
  static override hiddenAliases = ['ilm:rule:ls', 'ilm:list', 'ilm:ls'];
  static override args = { target: bucketArgument };
  static override flags = {
    due: Flags.boolean({ description: 'list the next 100 versions to expire, with the date and rule' }),
    expiry: Flags.boolean({ description: 'list only expiration rules' }),
    transition: Flags.boolean({ description: 'list only transition rules' }),
  };
  static override examples = [
    { description: 'List the lifecycle rules of a bucket.', command: '<%= config.bin %> ilm rule list local/site' },
    {
      description: 'List the versions that expire next.',
      command: '<%= config.bin %> ilm rule list --due local/site/logs/',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const location = asBucket(this.location(target));
    const { due, expiry, transition } = this.flags;
    if (expiry && transition) throw new UsageError('--expiry and --transition are mutually exclusive.');
    const { getLifecycle, lifecycleJson } = await loadLifecycle();
    const { updatedAt, ...lifecycle } = await getLifecycle(location.s3, location.bucket).catch(
      failWith('Unable to get lifecycle.'),
    );
    if (lifecycle.rules.length === 0)
      throw new UsageError(`${target} has no lifecycle rules.`, 'Add one with `mts ilm rule add`.');
    if (due) return this.#showDue(location, lifecycle);
    const rules = lifecycle.rules.filter(
      (rule) =>
        (!expiry || rule.expiration !== undefined || rule.noncurrent !== undefined) &&
        (!transition || rule.transitions.length + rule.noncurrentTransitions.length > 0),
    );
    if (rules.length === 0 && this.sayIfEmpty('No such lifecycle rules.')) return;
    if (this.flags.json) this.document({ status: 'success', target, config: lifecycleJson({ rules }), updatedAt });
    else this.print(ruleTables({ rules }, Date.now()));
  }

  async #showDue(location: RemoteLocation, { rules }: Lifecycle): Promise<void> {
    const { dueExpirations } = await loadLifecycle();
    const due = await dueExpirations(location, rules, this.signal).catch(
      failWith('Unable to determine which versions expire next.'),
    );
    if (this.flags.json) for (const one of due.first) this.document(dueObject(one));
    else this.print(await dueText(due));
  }
}
