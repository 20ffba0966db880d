import { setTimeout as sleep } from 'node:timers/promises';
import { Flags } from '@oclif/core';
import { errorMessage, escapeControls, shell, UsageError } from '../../src/shared/base/index.js';
import { isS3Error, isUnknownAdminCall } from '../../src/shared/client/index.js';
import {
  EVENT_KINDS,
  EVENTS_MAX,
  type HistoryEvent,
  type HistoryQuery,
  type HistoryResponse,
} from '../../src/shared/history/index.js';
import { loadCluster, parseCutoff } from '../../src/cli/operations/index.js';
import { AdminCommand, defaultAlias, EXIT, Failure } from '../../src/cli/framework/index.js';
import { formatTime, loadEventsView } from '../../src/cli/views/index.js';

const DAY_MS = 86_400_000;
const WATCH_EVERY_MS = 2000;
/** The time limit for each poll of --watch. Without it, an unresponsive node would block the output for minutes. */
const WATCH_LIMIT_MS = 30_000;
/**
 * Each poll of --watch requests events from this far back, so that it also gets the events of a node that was
 * unreachable for a while.
 */
const WATCH_BACK_MS = DAY_MS;

export default class ClusterEvents extends AdminCommand<typeof ClusterEvents> {
  static override summary = 'Show what happened: problems, restarts, jobs, administrative changes and deletions.';
  static override description =
    'Prints one line for each event, oldest first, in local time. The nodes keep about 90 days. The history is not ' +
    'an audit log: it has no reads or uploads, and sums up deletions. It needs the permission admin:ConsoleLog. ' +
    'MinIO keeps no history.\n\n' +
    'Exit code: 0 on success, 1 on an error or if the entries of a node are missing.';
  static override args = {
    target: defaultAlias(
      ['since', 'until', 'kind', 'user', 'bucket', 'watch'],
      'ALIAS, or drive directories with --local',
      'optional list',
    ),
  };
  static override flags = {
    since: Flags.string({
      description:
        'start at this age or time, such as 12h, 7d or "2027-01-04 22:00" (default: one day; with --user or --bucket, everything)',
    }),
    until: Flags.string({ description: 'end at this age or time (default: now)' }),
    kind: Flags.option({ options: EVENT_KINDS, multiple: true, multipleNonGreedy: true, delimiter: ',' })({
      description: 'show only these kinds; objects are deletions',
    }),
    user: Flags.string({ description: 'show only what this user or access key did, and changes to this user' }),
    bucket: Flags.string({ description: 'show only events that may concern this BUCKET or BUCKET/PREFIX' }),
    watch: Flags.boolean({ char: 'w', description: 'keep printing new events until you press Ctrl-C' }),
    local: Flags.boolean({ description: 'read the given drive directories without a server' }),
  };
  static override examples = [
    { description: 'Why were uploads slow at night?', command: '<%= config.bin %> cluster events local' },
    {
      description: 'Who deleted invoices/2024?',
      command: '<%= config.bin %> cluster events --bucket invoices/2024/ local',
    },
    {
      description: 'Who made the bucket photos public?',
      command: '<%= config.bin %> cluster events --kind admin --bucket photos local',
    },
    { description: 'When will we be full?', command: '<%= config.bin %> cluster space local' },
    {
      description: 'What happened before this server failed?',
      command: '<%= config.bin %> cluster events --since 7d --local /mnt/drive{1...4}',
    },
  ];

  async run(): Promise<void> {
    const targets = await this.givenNonEmpty(1, this.flags.local ? Infinity : 1);
    const [target = ''] = targets;
    const query = this.#query(Date.now());
    const read = async (wanted: HistoryQuery): Promise<HistoryResponse> =>
      this.flags.local
        ? (await import('../../src/cli/offline/index.js')).localHistory(targets, wanted)
        : this.#fetch(target, wanted, this.signal);
    const response = await read(query);
    if (response.isTruncated)
      this.warnOf(`Only the newest ${EVENTS_MAX} events were read. Use --until or a filter to see older ones.`);
    if (this.flags.watch) return this.#watch(target, query, response);
    await this.#show(response.events);
    const { gapText, crashesText } = await loadEventsView();
    // A node that crashes can lose the events of its last seconds, which may include the one that the user is looking
    // for. These filters hide the events that report crashes, so read those separately and warn about them.
    if (query.user !== undefined || query.bucket !== undefined || query.kinds?.includes('node') === false) {
      const { events } = await read({ sinceMs: query.sinceMs, untilMs: query.untilMs, kinds: ['node'] });
      const crashes = events.filter((event) => event.kind === 'node' && event.action === 'unclean-end');
      if (crashes.length > 0) this.warnOf(crashesText(crashes.length));
    }
    for (const gap of response.unreachable) this.warnOf(gapText(gap));
    if (response.unreachable.length > 0) process.exitCode = EXIT.failed;
    const none = `No matching events${query.bucket === undefined ? '' : ` for the bucket \`${query.bucket}\``}`;
    this.sayIfEmpty(
      query.sinceMs === undefined
        ? `${none}.`
        : `${none} since ${formatTime(new Date(query.sinceMs))}. Use --since to look further back.`,
    );
  }

  #query(nowMs: number): HistoryQuery {
    const { since, until, kind: kinds, user, bucket: path, watch, local } = this.flags;
    if (watch && (local || until !== undefined))
      throw new UsageError('--watch follows a running server.', 'Use it without --local and --until.');
    const bucket = path?.split('/')[0];
    if (user === '' || bucket === '')
      throw new UsageError(`--${user === '' ? 'user' : 'bucket'} names nothing.`, 'Check for an unset shell variable.');
    const untilMs = until === undefined ? undefined : parseCutoff(until, '--until', nowMs).getTime();
    // The default period is one day, but unlimited with --user or --bucket, because an operator who searches for a
    // user or bucket rarely knows the day.
    const defaultMs = user === undefined && bucket === undefined ? (untilMs ?? nowMs) - DAY_MS : undefined;
    const sinceMs = since === undefined ? defaultMs : parseCutoff(since, '--since', nowMs).getTime();
    if (sinceMs !== undefined && sinceMs > (untilMs ?? nowMs))
      throw new UsageError(
        `--since is later than ${until === undefined ? 'now' : '--until'}.`,
        'A duration counts back from now, as in --since 12h --until 6h.',
      );
    return { sinceMs: sinceMs && Math.max(0, sinceMs), untilMs: untilMs && Math.max(0, untilMs), kinds, user, bucket };
  }

  async #fetch(target: string, query: HistoryQuery, signal: AbortSignal): Promise<HistoryResponse> {
    const { admin, alias, path } = await this.target(target);
    if (path !== '')
      throw new UsageError(
        `\`${target}\` is not an alias.`,
        `Use \`${shell`mts cluster events --bucket ${path} ${alias}`}\`.`,
      );
    return admin.history(query, signal).catch((error: unknown) => {
      if (isS3Error(error, 'AccessDenied'))
        throw new Failure('Unable to get the history, which needs the permission admin:ConsoleLog.', error);
      if (!isUnknownAdminCall(error)) throw new Failure('Unable to get the history.', error);
      throw new UsageError(
        `\`${alias}\` has no history, because it runs MinIO or an older mts.`,
        `\`${shell`mts admin logs ${alias}`}\` shows its recent log entries.`,
      );
    });
  }

  async #show(events: readonly HistoryEvent[]): Promise<void> {
    const [{ mayConcern }, { eventLine, eventObject }] = await Promise.all([loadCluster(), loadEventsView()]);
    const prefix = this.flags.bucket?.replace(/^[^/]*\/?/, '') ?? '';
    for (const event of events.filter((one) => mayConcern(one, prefix))) {
      if (this.flags.json) this.document(eventObject(event));
      else this.print(eventLine(event, this.paint, prefix));
      await this.outputReady();
    }
    this.flushOutput();
  }

  /** Keeps printing new events. It polls, because a stream would miss the events that occur while it reconnects. */
  async #watch(target: string, query: HistoryQuery, first: HistoryResponse): Promise<void> {
    const [{ ShownEvents }, { gapText }] = await Promise.all([loadCluster(), loadEventsView()]);
    const shown = new ShownEvents();
    let warned = new Set<string>();
    /**
     * Prints only the warnings whose topic was not in the previous call, so that a lasting problem is reported once.
     * The topic is the name of an unreachable node, or '' for a failed poll.
     */
    const warn = (warnings: readonly (readonly [topic: string, text: string])[]): void => {
      for (const [topic, text] of warnings) if (!warned.has(topic)) this.warnOf(text);
      warned = new Set(warnings.map(([topic]) => topic));
    };
    let sinceMs = query.sinceMs ?? 0;
    let response: HistoryResponse | undefined = first;
    for (;;) {
      if (response !== undefined) {
        await this.#show(shown.takeNews(response.events));
        warn(response.unreachable.map((gap) => [gap.node, gapText(gap)]));
        sinceMs = Math.max(sinceMs, response.nowMs - WATCH_BACK_MS);
        shown.forgetBefore(sinceMs - WATCH_BACK_MS);
      }
      await sleep(WATCH_EVERY_MS, undefined, { signal: this.signal });
      const signal = AbortSignal.any([this.signal, AbortSignal.timeout(WATCH_LIMIT_MS)]);
      response = await this.#fetch(target, { ...query, sinceMs }, signal).catch(async (error: unknown) => {
        this.signal.throwIfAborted();
        const reason = errorMessage(error instanceof Failure ? error.cause : error);
        warn([['', `The history is unavailable; retrying. ${escapeControls(reason)}`]]);
        await this.chooseNode(this.server(target).alias);
        return undefined;
      });
    }
  }
}
