import { Flags } from '@oclif/core';
import { monotonicMs, UsageError } from '../../src/shared/base/index.js';
import { isS3Error, type Admin } from '../../src/shared/client/index.js';
import { loadCluster } from '../../src/cli/operations/index.js';
import {
  AdminCommand,
  defaultAlias,
  EXIT,
  EXIT_HELP,
  Failure,
  failWith,
  loadParityUpgrade,
  statusFailure,
  type AdminTarget,
} from '../../src/cli/framework/index.js';
import { hasUnicode, loadHealStatusView, loadHealView } from '../../src/cli/views/index.js';

/** The minimum interval between two redraws of the progress lines. */
const REDRAW_MS = 125;

type HealView = Awaited<ReturnType<typeof loadHealView>>;

export default class AdminHeal extends AdminCommand<typeof AdminHeal> {
  static override aliases = ['heal'];
  static override summary = 'Heal objects, or show the status of background healing.';
  static override description =
    'With only an alias, shows what is being healed, the time left, and what prevents healing. It fails if a drive is offline or ' +
    'cannot be healed, or if a version is lost. With -r, checks every object under the path and rebuilds missing data; ' +
    '--scan deep also finds corrupted data. Without -r, heals only the bucket or object that the path names. If a heal of the same path is ' +
    'already running, the command attaches to it. Offline drives are skipped. Press Ctrl-C to stop the heal. The command fails if the heal ends early, or if another client received some of its results.\n' +
    `${EXIT_HELP}`;
  static override args = { target: defaultAlias([], 'ALIAS[/BUCKET[/PREFIX]]') };
  static override flags = {
    recursive: Flags.boolean({ char: 'r', description: 'heal recursively; with only an alias, heal all buckets' }),
    'dry-run': Flags.boolean({ char: 'n', description: 'report what would be healed without changing anything' }),
    scan: Flags.string({
      options: ['normal', 'deep'],
      default: 'normal',
      description: 'scan mode; deep verifies all data against its bitrot checksums',
    }),
    remove: Flags.boolean({ description: 'move unrecoverable versions to the quarantine immediately' }),
    force: Flags.boolean({
      aliases: ['force-start'],
      description: 'stop any running heal of this path and start a new one',
    }),
    'force-stop': Flags.boolean({ description: 'stop the running heal of this path' }),
    pool: Flags.integer({ description: 'heal only this pool (numbered from 1)', min: 1 }),
    set: Flags.integer({ description: 'heal only this erasure set of the pool (numbered from 1)', min: 1 }),
    verbose: Flags.boolean({ char: 'v', description: 'also list healthy objects' }),
    'upgrade-parity': Flags.boolean({
      description:
        'rewrite all versions under the path that have less than the STANDARD parity, except REDUCED_REDUNDANCY ones, and wait for that background job, which continues after Ctrl-C; each set needs space for two more copies of up to eight versions; not supported by MinIO',
    }),
    'all-drives': Flags.boolean({ char: 'a', hidden: true }),
    rewrite: Flags.boolean({ hidden: true }),
    'storage-class': Flags.string({ hidden: true }),
  };
  static override examples = [
    { description: 'Show which drives are healing.', command: '<%= config.bin %> heal local' },
    { description: 'Preview the heal of a bucket.', command: '<%= config.bin %> heal -r --dry-run local/photos' },
    {
      description: 'Verify and heal all data with a deep scan.',
      command: '<%= config.bin %> heal -r --scan deep local',
    },
  ];

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const { flags } = this;
    const target = await this.target(text, flags.remove ? 'target' : 'look');
    if (flags['upgrade-parity']) {
      const output = { signal: this.signal, say: this.say.bind(this), note: this.note.bind(this) };
      return (await loadParityUpgrade()).upgradeParity(target, flags, output);
    }
    if (flags.set !== undefined && flags.pool === undefined)
      throw new UsageError('--set requires --pool.', 'Erasure sets are numbered within their pool.');
    if (flags['force-stop']) return this.#stop(target);
    if (target.path !== '' || flags.recursive) return this.#heal(target);
    if (flags['dry-run'] || flags.remove || flags.scan === 'deep' || flags.pool !== undefined)
      throw new UsageError(
        'With only an alias, no heal is started, so --dry-run, --remove, --scan and --pool do not apply.',
        'Add --recursive to heal all buckets.',
      );
    await this.#background(target);
  }

  async #stop({ admin, alias, path }: AdminTarget): Promise<void> {
    await admin.stopHeal(path).catch((error: unknown) => {
      throw new Failure('Unable to stop healing.', error);
    });
    this.say(
      { status: 'success', serverURL: alias, stopped: path },
      `Stopped the heal of \`${[alias, path].filter((part) => part !== '').join('/')}\`.`,
    );
  }

  async #background({ admin, alias }: AdminTarget): Promise<void> {
    const [{ clusterState }, view] = [await loadCluster(), await loadHealStatusView()];
    const style = { alias, width: this.terminal.columns, paint: this.paint, hasUnicode: hasUnicode() };
    const requested = admin.info(this.signal);
    const [info, background] = await Promise.all([requested, admin.backgroundHeal(this.signal)]).catch(
      async (error: unknown) => {
        // MinIO fails the heal status request with an internal error if other nodes are offline, and does not name
        // them. Print the affected drives from the server information before failing, so that the user sees the cause.
        const known = await requested.then((info) => clusterState({ info, nowMs: Date.now() })).catch(() => undefined);
        if (known !== undefined && !this.flags.json && view.unhealableDrives(known).length > 0)
          this.print(view.backgroundHealText(known, { itemsHealed: 0, bytesHealed: 0 }, style));
        throw statusFailure('Unable to get background heal status.', error);
      },
    );
    const mrf = Object.values(background.mrf ?? {});
    const total = (of: (entry: (typeof mrf)[number]) => number | undefined): number =>
      mrf.reduce((sum, entry) => sum + (of(entry) ?? 0), 0);
    const passing = {
      itemsHealed: total((entry) => entry.items_healed),
      bytesHealed: total((entry) => entry.bytes_healed),
    };
    const state = clusterState({ info, background, nowMs: Date.now() });
    this.say(
      { status: 'success', HealInfo: background, ...(state.unreadable && { losses: state.losses }) },
      view.backgroundHealText(state, passing, style),
    );
    if (view.unhealableDrives(state).length > 0 || state.unreadable !== undefined) process.exitCode = EXIT.failed;
  }

  async #heal({ admin, alias, path }: AdminTarget): Promise<void> {
    const { flags } = this;
    const [{ runHeal, lossesAt, readLosses }, view] = [await loadCluster(), await loadHealView()];
    const location = {
      ...(flags.pool !== undefined && { pool: flags.pool - 1 }),
      ...(flags.set !== undefined && { set: flags.set - 1 }),
    };
    const settings = {
      recursive: flags.recursive,
      dryRun: flags['dry-run'],
      remove: flags.remove,
      scanMode: flags.scan === 'deep' ? 2 : 1,
      ...location,
    } as const;
    const startedMs = monotonicMs();
    const run = await runHeal(admin, path, settings, { force: flags.force, signal: this.signal }).catch(
      (error: unknown) => {
        if (isS3Error(error, 'XMinioAdminVersionMismatch'))
          throw new Failure(
            'Unable to start healing.',
            new Error('The server has a single drive, so there is no redundant data to heal from.'),
          );
        throw new Failure('Unable to start healing.', error);
      },
    );
    const forget = this.onInterrupt(() =>
      admin.stopHeal(path).then(
        () => undefined,
        () => undefined,
      ),
    );
    const live = new LiveHeal(
      view,
      this.terminal.isTty && !flags.json && !flags.quiet,
      await objectsTotal(admin, path),
      this.paint,
      startedMs,
    );
    let isMts = false;
    const next = () => run.items.next().catch(failWith('Unable to follow the heal, so it may be incomplete.'));
    let step = await next();
    for (; step.done !== true; step = await next()) {
      for (const item of step.value) {
        live.tally.add(item);
        isMts ||= item.mts !== undefined;
        if (flags.json) this.say(view.healItemObject(item), undefined);
        else if (flags.verbose || !view.wasHealthy(item)) this.#line(live, view.healItemLine(item, this.paint));
        await this.outputReady();
      }
      live.draw();
    }
    forget();
    live.clear();
    const durationMs = monotonicMs() - startedMs;
    const { detail } = step.value;
    // Add the versions that the server already lists as lost. A normal scan reads no object data, so it would report a
    // version that bitrot has destroyed as healthy.
    if (isMts && flags.recursive && flags.scan === 'normal' && flags.pool === undefined && detail === '') {
      const listed = await readLosses(admin, 'lost').catch(failWith('Unable to check the list of lost versions.'));
      live.tally.lost = Math.max(live.tally.lost, lossesAt(path, listed).length);
    }
    this.say(
      view.healSummaryObject(live.tally, durationMs, detail, flags['dry-run']),
      view.healSummary(live.tally, {
        durationMs,
        isDryRun: flags['dry-run'],
        detail,
        paint: this.paint,
        isTty: this.terminal.isTty,
      }),
    );
    if (detail !== '' || !live.tally.isSuccess(flags['dry-run'])) process.exitCode = EXIT.failed;
    else if (live.tally.objects === 0 && path !== '' && !flags.quiet) {
      const message = flags.recursive
        ? `No object was found at or below \`${alias}/${path}\`.`
        : 'No object was checked. Add -r to heal the objects below this path.';
      this.note({ type: 'info', message }, `mts: ${message}`);
    }
  }

  #line(live: LiveHeal, line: string): void {
    live.clear();
    this.print(line);
  }
}

/** The number of objects to check, if it is known; used for the percentage. */
async function objectsTotal(admin: Admin, path: string): Promise<number | undefined> {
  const usage = await admin.dataUsage().catch(() => undefined);
  const [bucket = '', ...prefix] = path.split('/');
  if (prefix.join('/') !== '') return undefined;
  const total = bucket === '' ? usage?.objectsCount : usage?.bucketsUsageInfo?.[bucket]?.objectsCount;
  return total === 0 ? undefined : total;
}

/** The two progress lines at the bottom of a terminal. */
class LiveHeal {
  readonly tally: InstanceType<HealView['HealTally']>;
  #frame = 0;
  #drawnAtMs = 0;
  #lines = 0;

  constructor(
    private readonly view: HealView,
    private readonly isShown: boolean,
    private readonly objectsTotal: number | undefined,
    private readonly paint: AdminHeal['paint'],
    private readonly startedMs: number,
  ) {
    this.tally = new view.HealTally();
  }

  draw(): void {
    const nowMs = monotonicMs();
    if (!this.isShown || nowMs - this.#drawnAtMs < REDRAW_MS) return;
    this.#drawnAtMs = nowMs;
    const elapsedMs = nowMs - this.startedMs;
    const info = {
      elapsedMs,
      bytesPerSecond: (this.tally.bytes * 1000) / Math.max(1, elapsedMs),
      objectsTotal: this.objectsTotal,
      width: process.stdout.columns || 80,
      frame: this.#frame++,
    };
    const lines = [
      this.view.healProgressLine(this.tally, info),
      this.view.healDrivesLine(this.tally, this.paint),
    ].filter((line) => line !== '');
    this.clear();
    process.stdout.write(`${lines.join('\n')}\n`);
    this.#lines = lines.length;
  }

  clear(): void {
    if (this.#lines > 0) process.stdout.write(`\u001b[${this.#lines}A\u001b[J`);
    this.#lines = 0;
  }
}
