import { Flags } from '@oclif/core';
import { shell, UsageError } from '../../../src/shared/base/index.js';
import { AdminCommand, argument, EXIT_HELP, failWith, needsYes, siteAdmin } from '../../../src/cli/framework/index.js';
import { loadReplicationView } from '../../../src/cli/views/index.js';

export default class AdminReplicatePromote extends AdminCommand<typeof AdminReplicatePromote> {
  static override summary = 'Make a site the primary of a site replication.';
  static override description =
    'The primary owns identities, buckets and bucket settings, and the other sites copy it. Without --force, nothing ' +
    'is lost: the current primary must be online, or all sites must be online and equal. A MinIO primary is ' +
    `replaced by removing it. ${EXIT_HELP}`;
  static override args = { alias: argument('ALIAS') };
  static override flags = {
    force: Flags.boolean({ description: 'promote the site although another one is offline or differs' }),
    'dry-run': Flags.boolean({ description: 'only show the plan' }),
    yes: Flags.boolean({ char: 'y', description: 'confirm a forced promotion' }),
  };
  static override examples = [
    { description: 'Move the primary.', command: '<%= config.bin %> admin replicate promote paris' },
    {
      description: 'Fail over after the primary was lost.',
      command: '<%= config.bin %> admin replicate promote paris --force',
    },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const admin = await siteAdmin(this, alias);
    const { force, json, 'dry-run': isDryRun } = this.flags;
    const failed = failWith('Unable to promote the site.');
    const planned = await admin.planPromotion().catch(failed);
    if (isDryRun || (planned.needsForce && !json))
      this.say({ status: 'success', plan: planned }, (await loadReplicationView()).promotionPlanText(planned));
    if (isDryRun) return;
    if (planned.needsForce && !force)
      throw new UsageError(
        'Nothing was changed, because a site is offline or differs, so its changes could be undone.',
        shell`To accept that, run: mts admin replicate promote ${alias} --force`,
      );
    const confirmed = await this.confirm(planned, {
      question: planned.needsForce ? 'Promote the site?' : undefined,
      declined: 'Nothing was changed',
      unasked: needsYes('Nothing was changed, because a forced promotion can undo changes.'),
      recheck: { read: () => admin.planPromotion().catch(failed), shown: (plan) => plan },
    });
    const plan = await admin.promote(confirmed).catch(failed);
    this.say({ status: 'success', plan }, `Site ${plan.primary} is the primary, in term ${plan.term}.`);
  }
}
