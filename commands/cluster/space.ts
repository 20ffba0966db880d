import { Flags } from '@oclif/core';
import { parseDurationMs, shell, toError, UsageError } from '../../src/shared/base/index.js';
import { isUnknownAdminCall } from '../../src/shared/client/index.js';
import type { Forecast } from '../../src/shared/health/status/history/forecast.js';
import type { ReclaimResult, SpaceReport } from '../../src/shared/space/index.js';
import { loadCluster } from '../../src/cli/operations/index.js';
import {
  AdminCommand,
  defaultAlias,
  EXIT_HELP,
  Failure,
  needsYes,
  type AdminTarget,
} from '../../src/cli/framework/index.js';
import { loadSpaceView } from '../../src/cli/views/index.js';

const DEFAULT_AGE = '1h';

export default class ClusterSpace extends AdminCommand<typeof ClusterSpace> {
  static override summary = 'Show what uses the disk space and when it will be full, and reclaim what is unused.';
  static override description =
    "For an alias, shows the scanner's last count. For drive directories, also those of a running MinIO, counts " +
    'now and writes nothing. The command fails if a drive is not counted.\n\n' +
    "--reclaim shows a preview and prompts for confirmation. It then removes MinIO's leftovers and caches, and moves " +
    'orphaned data to the quarantine. It never removes a version or an open upload.\n\n' +
    'The report needs admin:DataUsageInfo, and --reclaim needs admin:Heal.\n\n' +
    EXIT_HELP;
  static override args = { target: defaultAlias([], 'ALIAS, or drive directories', 'optional list') };
  static override flags = {
    reclaim: Flags.boolean({ description: 'remove unused files, and quarantine orphaned data' }),
    'older-than': Flags.string({
      description: `reclaim only files that were last modified longer ago than this (default: ${DEFAULT_AGE})`,
      dependsOn: ['reclaim'],
    }),
    'dry-run': Flags.boolean({ description: 'show only the preview', dependsOn: ['reclaim'] }),
    yes: Flags.boolean({ char: 'y', description: 'skip the confirmation prompt', dependsOn: ['reclaim'] }),
  };
  static override examples = [
    { description: 'Show what uses the space of a cluster.', command: '<%= config.bin %> cluster space local' },
    { description: "Count a node's drives.", command: '<%= config.bin %> cluster space /mnt/drive{1...4}' },
    { description: 'Preview what can be freed.', command: '<%= config.bin %> cluster space --reclaim --dry-run local' },
  ];

  async run(): Promise<void> {
    const targets = await this.givenNonEmpty(1, Infinity);
    const [text = ''] = targets;
    if (targets.length > 1 || this.location(text).kind !== 'remote') {
      if (this.flags.reclaim)
        throw new UsageError(
          '--reclaim needs one alias, because only a server can prove that data is unused.',
          'Start mts on the drives, also if they are full, and name its alias.',
        );
      const { loadSpace } = await import('../../src/cli/offline/index.js');
      return this.#show(await (await loadSpace()).localSpace(targets, this.signal), undefined);
    }
    const target = await this.target(text);
    if (target.path !== '') throw new UsageError(`\`${text}\` is not an alias.`, 'Name only the alias of the cluster.');
    if (this.flags.reclaim) return this.#reclaim(target);
    const [report, forecast] = await Promise.all([
      target.admin.space(this.signal).catch(failing(target, 'Unable to get the disk space.')),
      // Show the report even if the forecast fails. Only the forecast needs admin:ServerInfo.
      this.#forecast(target).catch(toError),
    ]);
    return this.#show(report, target.alias, forecast);
  }

  async #forecast({ admin }: AdminTarget): Promise<Forecast | undefined> {
    const [{ clusterState }, info] = await Promise.all([loadCluster(), admin.info(this.signal)]);
    return clusterState({ info, nowMs: Date.now() }).forecast;
  }

  async #show(report: SpaceReport, alias: string | undefined, forecast?: Forecast | Error): Promise<void> {
    const { spaceText, forecastText } = await loadSpaceView();
    const isComplete = report.uncounted.length === 0 && report.counted?.unreadable === 0;
    this.say(
      {
        status: isComplete ? 'success' : 'error',
        ...report,
        forecast: forecast instanceof Error ? undefined : forecast,
      },
      [spaceText(report, alias), ...(forecast === undefined ? [] : [forecastText(forecast)])].join('\n\n'),
    );
    if (!isComplete) process.exitCode = this.failureCode;
  }

  async #reclaim(target: AdminTarget): Promise<void> {
    const age = this.flags['older-than'] ?? DEFAULT_AGE;
    const olderThanMs = parseDurationMs(age) ?? -1;
    if (olderThanMs < 0)
      throw new UsageError(`--older-than ${age} is not a duration.`, 'Use a value such as 30m or 7d.');
    const failed = failing(target, 'Unable to reclaim space.');
    const preview = await target.admin.previewReclaim(olderThanMs, this.signal).catch(failed);
    await this.#report(preview.result, true);
    const { leftovers, caches, orphans } = preview.result;
    if (this.flags['dry-run']) return this.#note('Nothing was changed: this was a dry run.');
    if (leftovers.inodes + caches.inodes + orphans.count === 0) return this.#note('Nothing can be reclaimed.');
    const confirmed = await this.confirm(preview, {
      question: 'Reclaim this space?',
      declined: 'Nothing was changed.',
      unasked: needsYes('Nothing was changed.'),
    });
    const result = await target.admin.reclaimSpace(confirmed, this.signal).catch(failed);
    await this.#report(result, false);
    if (result.orphaned.inodes > 0)
      this.#note(shell`Quarantined data keeps its space until you run: mts admin quarantine empty ${target.alias}`);
  }

  async #report(result: ReclaimResult, dryRun: boolean): Promise<void> {
    const { reclaimText } = await loadSpaceView();
    const status = result.failures.count === 0 ? 'success' : 'error';
    this.say(
      { status, dryRun, ...result, shown: undefined },
      reclaimText(result, dryRun) || 'No unused files were found.',
    );
    for (const reason of result.failures.examples) this.itemFailed('Unable to reclaim everything.', new Error(reason));
  }

  #note(text: string): void {
    if (!this.flags.json) this.print(text);
  }
}

function failing({ alias }: AdminTarget, what: string): (error: unknown) => never {
  return (error) => {
    if (!isUnknownAdminCall(error)) throw new Failure(what, error);
    throw new UsageError(
      `\`${alias}\` runs MinIO. Its API does not report block overhead, leftovers, caches, orphaned ` +
        'data or all open uploads, and cannot reclaim them.',
      'Run "mts cluster space DRIVE..." on each node. It only reads, so the server can keep running.',
    );
  };
}
