import { Flags } from '@oclif/core';
import { UsageError } from '../../../src/shared/base/index.js';
import {
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  saySitesResult,
  siteAdmin,
} from '../../../src/cli/framework/index.js';
import { loadReplicationView } from '../../../src/cli/views/index.js';
import { loadJoin, type S3 } from '../../../src/shared/client/index.js';

export default class AdminReplicateAdd extends AdminCommand<typeof AdminReplicateAdd> {
  static override summary = 'Set up site replication, or add sites to it.';
  static override description =
    'List all sites, the existing ones first. The sites reach each other at the URLs of these aliases, and take ' +
    'their names. The command first shows what each side gains and loses. A returning site can add object versions; ' +
    `in everything else it takes over the state of the members. The first site is the primary, unless one runs MinIO. ${EXIT_HELP}`;
  static override args = { aliases: argument('ALIAS1 ALIAS2 [ALIAS3...]', 'list') };
  static override flags = {
    'replicate-ilm-expiry': Flags.boolean({ description: 'also replicate lifecycle expiration rules' }),
    force: Flags.boolean({ description: 'merge sites that already have buckets' }),
    returning: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'ALIAS',
      description: 'a site that takes over the state of the others, if the sites cannot tell',
    }),
    'dry-run': Flags.boolean({ description: 'only show what each side gains and loses' }),
    yes: Flags.boolean({
      char: 'y',
      description: 'confirm a join that removes, replaces or locks something',
    }),
  };
  static override examples = [
    { description: 'Replicate two sites.', command: '<%= config.bin %> admin replicate add berlin paris' },
    {
      description: 'Preview the return of a removed site.',
      command: '<%= config.bin %> admin replicate add berlin paris --returning paris --dry-run',
    },
  ];

  async run(): Promise<void> {
    const clients = await Promise.all((await this.given(2)).map(async (alias) => (await siteAdmin(this, alias)).s3));
    for (const { name, sessionToken, credentialProvider } of clients.map(({ alias }) => alias)) {
      if (sessionToken !== undefined)
        throw new UsageError(`The alias ${name} has temporary credentials.`, 'Use those of an administrator.');
      if (credentialProvider !== undefined)
        throw new UsageError(`The alias ${name} has no stored credentials.`, "Use an administrator's access key.");
    }
    await this.#add(clients).catch(failWith('Unable to add sites for replication.'));
  }

  async #add(clients: readonly S3[]): Promise<void> {
    const {
      force,
      yes,
      json,
      returning = [],
      'dry-run': isDryRun,
      'replicate-ilm-expiry': replicateILMExpiry,
    } = this.flags;
    const [{ Join, siteAccess }, { joinPlanText }] = await Promise.all([loadJoin(), loadReplicationView()]);
    const join = await Join.of(clients, { returning, replicatesExpiry: replicateILMExpiry });
    const { adder, sides } = join;
    const planned = await join.plan({ isComplete: true });
    const { changes, removals } = planned;
    const plan = {
      members: sides.members.map(({ name }) => name),
      returning: sides.joiners.flatMap(({ name, isReturning }) => (isReturning ? [name] : [])),
      needsConfirmation: removals.length > 0,
      changes,
    };
    if (isDryRun || !json) this.say({ status: 'success', plan }, joinPlanText(sides, changes));
    if (isDryRun) return;
    if (!force) join.requireForce();
    const examples = removals.flatMap((removal) => removal.examples).join(', ');
    const confirmed = await this.confirm(planned, {
      question: plan.needsConfirmation ? 'Make these changes, and join the sites?' : undefined,
      declined: 'Nothing was changed',
      unasked: new Error(
        `Nothing was changed, because the join would remove, replace or lock something (${examples}). Review the plan, then confirm it with --yes`,
      ),
      recheck: { read: () => join.plan({ isComplete: true }), shown: (one) => (yes ? one.limits(yes) : one.removals) },
    });
    // Before the sites are joined, the new sites must take over the settings and identities of the existing members. If
    // `adder`, the site that receives the join request, runs mts, it sees to that itself. MinIO does not, so the
    // command does it here. `history` is undefined for a MinIO site.
    if (adder.history === undefined) await join.align(confirmed.limits(yes));
    const options = {
      replicateILMExpiry,
      force,
      returning,
      allowRemovals: plan.needsConfirmation,
      plan: confirmed,
      isUnattended: yes,
    };
    const result = { ...(await (await siteAdmin(this, adder.name)).addSites(clients.map(siteAccess), options)), plan };
    saySitesResult(this, result, result.success === true && !result.initialSyncErrorMessage);
  }
}
