import { errorMessage, UsageError } from '../../src/shared/base/index.js';
import { isUnknownAdminCall, type Admin } from '../../src/shared/client/index.js';
import type { HistoryEvent } from '../../src/shared/history/index.js';
import { loadCluster } from '../../src/cli/operations/index.js';
import {
  AdminCommand,
  argument,
  defaultAlias,
  DRIVE_NAME_HELP,
  EXIT_HELP,
  statusFailure,
} from '../../src/cli/framework/index.js';
import { hasUnicode, loadDriveView, loadEventsView } from '../../src/cli/views/index.js';

export default class DriveInfo extends AdminCommand<typeof DriveInfo> {
  static override summary = 'List drives with their state, use, latency, errors and serial numbers, the worst first.';
  static override description =
    "With a drive named, shows that drive's details, problems and history. A dash stands for a value that the server " +
    "does not report. MinIO reports no serial numbers or history, and counts errors since its node's start.\n\n" +
    EXIT_HELP;
  static override args = { target: defaultAlias(), drive: argument(DRIVE_NAME_HELP, 'optional') };
  static override examples = [
    { description: 'Find the slow disk.', command: '<%= config.bin %> drive info local' },
    { description: 'Show what happened to a drive.', command: '<%= config.bin %> drive info local store3:/mnt/disk2' },
  ];

  async run(): Promise<void> {
    const [target = '', name] = await this.givenNonEmpty();
    // Switch to another node if the alias's node is down. Without a drive name, `givenNonEmpty` has already done that.
    if (name !== undefined) await this.chooseNode(target);
    const { admin, alias, path } = await this.target(target);
    if (path !== '')
      throw new UsageError(`\`${target}\` is not an alias.`, 'Name the drive after the alias and a space.');
    const [{ readCluster, findDrive, listedDrives }, view] = await Promise.all([loadCluster(), loadDriveView()]);
    const state = await readCluster(admin, this.signal).catch((error: unknown) => {
      throw statusFailure('Unable to get the drives.', error);
    });
    const style = { alias, width: this.terminal.columns, paint: this.paint, hasUnicode: hasUnicode() };
    if (name === undefined) {
      const drives = view.worstFirst(listedDrives(state));
      if (this.flags.json) for (const drive of drives) this.document({ status: 'success', ...drive });
      else if (drives.length > 0)
        this.print(view.drivesText(drives, this.terminal.isTty ? style : { ...style, width: Infinity }));
      this.sayIfEmpty('The server reports no drives.');
      return;
    }
    const drive = findDrive(state, name);
    const [events, { eventLine, eventObject }] = await Promise.all([
      this.#history(admin, drive.endpoint),
      loadEventsView(),
    ]);
    const history = (events ?? []).map((event) => eventLine(event, this.paint));
    this.say(
      { status: 'success', ...drive, history: events?.map(eventObject) ?? null },
      [view.driveText(drive, state, style), ...(history.length === 0 ? [] : ['', 'History', ...history])].join('\n'),
    );
  }

  /**
   * Returns the drive's events, or undefined if the server keeps no event history or the request fails. The command
   * does not fail then, because the rest of its report is still useful.
   */
  async #history(admin: Admin, drive: string): Promise<readonly HistoryEvent[] | undefined> {
    try {
      const [{ events, unreachable }, { gapText }] = await Promise.all([
        admin.history({ drive }, this.signal),
        loadEventsView(),
      ]);
      for (const gap of unreachable) this.warnOf(gapText(gap));
      return events;
    } catch (error) {
      this.signal.throwIfAborted();
      if (!isUnknownAdminCall(error)) this.warnOf(`Unable to get the drive's history: ${errorMessage(error)}`);
      return undefined;
    }
  }
}
