import { Flags } from '@oclif/core';
import { plural, sanitize, UsageError } from '../../../src/shared/base/index.js';
import { siteRemovalRefusal, type PeerReach } from '../../../src/shared/client/index.js';
import {
  AdminCommand,
  argument,
  confirmByFlag,
  EXIT_HELP,
  failWith,
  saySitesResult,
  siteAdmin,
} from '../../../src/cli/framework/index.js';
import { loadReplicationView } from '../../../src/cli/views/index.js';

/**
 * The time limit for reading the replication backlog. An unreachable site delays the response, and the command must
 * still be able to remove that site.
 */
const STATUS_LIMIT_MS = 10_000;
const SHOWN_COUNT = 5;

export default class AdminReplicateRemove extends AdminCommand<typeof AdminReplicateRemove> {
  static override summary = 'Remove sites from a site replication.';
  static override description =
    'A removed site keeps its buckets, objects and users. It does not have to be online. Changes that it has ' +
    `not received are no longer sent. If the site is online and has such changes, the command warns, and asks on a terminal. ${EXIT_HELP}`;
  static override hiddenAliases = ['admin:replicate:rm'];
  static override args = { alias: argument('ALIAS'), sites: argument('names of the sites to remove', 'optional list') };
  static override flags = {
    all: Flags.boolean({ description: 'end site replication on all sites' }),
    force: Flags.boolean({ description: 'confirm the removal' }),
  };
  static override examples = [
    { description: 'Remove a site.', command: '<%= config.bin %> admin replicate remove berlin paris --force' },
    { description: 'End site replication.', command: '<%= config.bin %> admin replicate remove berlin --all --force' },
  ];

  async run(): Promise<void> {
    const [alias = '', ...names] = await this.given();
    const { all, force } = this.flags;
    if (all === names.length > 0) throw new UsageError('Specify the names of the sites to remove, or --all.');
    confirmByFlag(force, 'Removing sites requires --force.');
    const admin = await siteAdmin(this, alias);
    if (!all) await this.#checkPeersOfMinio(await admin.peersOfMinio(this.signal), names);
    const status = await admin.sitesBacklog(AbortSignal.timeout(STATUS_LIMIT_MS)).catch(() => undefined);
    this.signal.throwIfAborted();
    const unfinished = status === undefined ? [] : (await loadReplicationView()).unfinishedChanges(status, names);
    if (unfinished.length > SHOWN_COUNT)
      unfinished.push(plural(unfinished.splice(SHOWN_COUNT).length, 'further problem'));
    if (unfinished.length > 0)
      await this.warnOrAsk(
        sanitize(`Replication is unfinished: ${unfinished.join('; ')}. These changes are not sent after the removal.`),
        'Remove the sites anyway?',
        'Nothing was removed.',
      );
    const result = await admin.removeSites(names, all).catch(failWith('Unable to remove sites from replication.'));
    saySitesResult(this, result, result.status.endsWith('successfully.'));
  }

  /**
   * On MinIO, refuses the removal if both a remaining site and a site to be removed are offline. MinIO does not retry
   * the removal, so the remaining site would never learn of it and would keep accepting changes from the removed site.
   * An mts server makes this check itself, and `peers` is empty for it.
   *
   * If MinIO has not said which sites are offline (`offline` is undefined), this only warns or prompts. An unreachable
   * site can be the reason that MinIO did not respond, and it must still be possible to remove that site.
   */
  async #checkPeersOfMinio({ peers, offline, obstacle }: PeerReach, names: readonly string[]): Promise<void> {
    const refusal = siteRemovalRefusal(names, offline ?? peers);
    if (refusal === undefined) return;
    if (offline !== undefined) throw new UsageError(sanitize(`${refusal}.`));
    await this.warnOrAsk(
      sanitize(`MinIO does not repeat the removal for a remaining site that is offline, and ${obstacle}.`),
      'Are the remaining sites online?',
      'Nothing was removed.',
    );
  }
}
