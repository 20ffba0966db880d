import { inspectFormats, type FormatReport } from '../../src/cli/offline/index.js';
import { AdminCommand, defaultAlias, EXIT, formatFlags, sourceAccess } from '../../src/cli/framework/index.js';
import { formatReportObject, formatReportText } from '../../src/cli/views/index.js';

export default class FormatInspect extends AdminCommand<typeof FormatInspect> {
  static override summary = 'Inspect the format.json of drives: deployment, pool, erasure set and position.';
  static override description =
    'Reads and compares the format.json of each drive. Reports the deployment, pool, erasure set and position of ' +
    'each drive, whether the drives agree, and which drives are missing, duplicated, foreign or damaged. The ' +
    'command is read-only and needs no server for directories.\n' +
    'Specify a local directory, a remote directory (user@host:/path or ssh://user@host:22/path), or a running ' +
    'server (ALIAS or http://host:9000), which reports all of its drives.\n' +
    'For a server without an alias, credentials are read from MINIO_ROOT_USER and MINIO_ROOT_PASSWORD, or else from ' +
    "the environment file of this node's service. An SSH " +
    'password is read from MTS_SSH_PASSWORD.\n' +
    'Exit status: 0 all drives agree and none is missing, 1 otherwise.';
  static override args = {
    drive: defaultAlias(
      ['timeout'],
      'directory, user@host:/path, ALIAS or URL; /data{1...4} expands to four drives',
      'optional list',
    ),
  };
  static override flags = formatFlags;
  static override examples = [
    {
      description: 'Check the four drives of a server.',
      command: '<%= config.bin %> format inspect /mnt/drive{1...4}',
    },
    {
      description: 'Find the position of one drive in its deployment.',
      command: '<%= config.bin %> format inspect --json /mnt/found',
    },
    {
      description: 'Compare a drive with those of a running server.',
      command: '<%= config.bin %> format inspect /mnt/found myminio',
    },
    {
      description: 'Compare drives on three machines over SSH.',
      command: '<%= config.bin %> format inspect root@192.168.2.{151...153}:/minio-export1',
    },
  ];

  async run(): Promise<void> {
    const report = await this.#inspect(await this.given());
    this.say(
      formatReportObject(report),
      this.flags.json ? undefined : await formatReportText(report, this.paint, this.terminal.columns),
    );
    if (!report.isWhole) this.exit(EXIT.failed);
  }

  /**
   * Reads the format.json files at `locations`. If the only location is the alias of this machine's mts service and no
   * node responds, reads the service's local drives instead.
   */
  async #inspect(locations: readonly string[]): Promise<FormatReport> {
    const report = await inspectFormats(locations, sourceAccess(this, this.flags));
    const alias = locations.length === 1 ? this.session.aliases.find(locations[0] ?? '') : undefined;
    const folders = (alias && this.session.serviceOf(alias)?.folders) ?? [];
    if (folders.length === 0 || report.pools.length > 0) return report;
    this.warnOf(`Only the drives of this machine are shown: ${report.drives[0]?.remark}.`);
    return inspectFormats(folders);
  }
}
