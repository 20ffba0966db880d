import { writeFile } from 'node:fs/promises';
import { Flags } from '@oclif/core';
import { loadRescue, type ScanProblem } from '../../src/cli/offline/index.js';
import { argument, EXIT, ProgressCommand } from '../../src/cli/framework/index.js';
import { loadRescueView, type ShownScan } from '../../src/cli/views/index.js';

/** The maximum number of problems that the --html report lists. */
const PAGE_PROBLEMS_MAX = 1000;

export default class RescueScan extends ProgressCommand<typeof RescueScan> {
  static override summary = 'Scan offline drives and report which objects are recoverable.';
  static override description =
    "Reads every object on the drives and determines each drive's erasure set and position from the object " +
    'metadata, even without format.json. Reports each version as whole (healthy), degraded (readable but missing ' +
    'from some drives), lost, or a harmless leftover of an incomplete write. Specify all surviving drives, in ' +
    'any order.\n' +
    'The drives are not modified. No server is needed, and no server may be using the drives.\n' +
    'Without --deep, part files are checked by size only.\n' +
    'Exit status: 0 all versions are readable, 1 some versions are lost or a directory was not identified, 130 ' +
    'interrupted.';
  static override args = {
    drive: argument('drive directory; /data{1...4} expands to four drives', 'list'),
  };
  static override flags = {
    deep: Flags.boolean({ description: 'verify all data against its bitrot checksums' }),
    all: Flags.boolean({ char: 'a', description: 'list degraded versions and leftovers as well as lost versions' }),
    html: Flags.string({
      description: 'write an HTML report with a diagram of drives and objects to this file',
      helpValue: 'FILE',
    }),
  };
  static override examples = [
    { description: 'Report what is recoverable.', command: '<%= config.bin %> rescue scan /mnt/found{1...4}' },
    {
      description: 'Verify all data and write an HTML report.',
      command: '<%= config.bin %> rescue scan --deep --html report.html /mnt/a /mnt/b /mnt/c',
    },
    {
      description: 'List the names of all lost objects.',
      command:
        '<%= config.bin %> rescue scan --json /mnt/found{1...4} | jq -r \'select(.verdict == "lost") | .bucket + "/" + .key\'',
    },
  ];

  async run(): Promise<void> {
    const { openRescue, scanDrives } = await loadRescue();
    const view = await loadRescueView();
    const { flags } = this;
    const rescue = await openRescue(await this.given());
    try {
      const problems: ScanProblem[] = [];
      let problemCount = 0;
      const report = await scanDrives(rescue, {
        scan: flags.deep ? 'deep' : 'normal',
        signal: this.signal,
        onProblem: async (problem) => {
          if (problem.verdict !== 'leftover' && ++problemCount <= PAGE_PROBLEMS_MAX) problems.push(problem);
          if (flags.json) this.say({ status: 'success', type: 'version', ...problem }, undefined);
          else if (flags.all || problem.verdict === 'lost') this.print(view.rescueProblemLine(problem, this.paint));
          await this.outputReady();
        },
        onFailure: (path, error) =>
          this.itemFailed(
            `Unable to finish listing a directory on \`${path}\`; its objects are looked up by the names found ` +
              'on other drives.',
            error,
          ),
      });
      const { sets, strays, deploymentId } = rescue;
      const shown: ShownScan = { sets, strays, deploymentId, report };
      this.say(view.rescueScanObject(shown), flags.json ? undefined : await view.rescueScanText(shown, this.paint));
      if (flags.html !== undefined) {
        await writeFile(
          flags.html,
          view.rescuePage({
            ...shown,
            columns: report.damageMap.columns,
            problems,
            problemCount,
            createdAt: new Date(),
          }),
        );
      }
      if (report.objects.lost + report.system.lost + report.unreadableKeys + strays.length > 0)
        process.exitCode = EXIT.failed;
    } finally {
      await rescue.close();
    }
  }
}
