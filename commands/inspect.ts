import { inspectMetadata, inspectObject } from '../src/cli/offline/index.js';
import { argument, EXIT, MtsCommand } from '../src/cli/framework/index.js';
import {
  metadataReportObject,
  metadataReportText,
  objectReportObject,
  objectReportText,
} from '../src/cli/views/index.js';

export default class Inspect extends MtsCommand<typeof Inspect> {
  static override summary = "Inspect an object's on-disk metadata (xl.meta) or another metadata file.";
  static override description =
    'Decodes an xl.meta file and shows every version with its location, parts, metadata and checksums. Inline ' +
    'data is verified against its bitrot checksums, and part files are checked by size. For releases before ' +
    '2021, decodes xl.json.\n' +
    'Other metadata files from any release are shown field by field: format.json, fs.json, uploads.json, ' +
    'part.N.meta, .healing.bin, .usage.json, .metadata.bin, pool.bin, and user and policy files. The last four ' +
    'are stored as objects; extract them first, for example with `mts rescue cat DRIVE... ' +
    '.minio.sys/buckets/NAME/.metadata.bin`.\n' +
    'Secrets are redacted. The command is read-only and needs no server.\n' +
    'Exit status: 0 no problems found, 1 otherwise.';
  static override args = {
    object: argument("metadata file, or an object's directory on a drive", 'list'),
  };
  static override examples = [
    {
      description: 'Inspect an object on one drive.',
      command: '<%= config.bin %> inspect /mnt/drive1/photos/2026/cat.jpg',
    },
    {
      description: "List an object's version IDs.",
      command: '<%= config.bin %> inspect --json /mnt/drive1/photos/2026/cat.jpg/xl.meta | jq -r .versions[].versionId',
    },
    {
      description: 'Show the healing progress of a drive.',
      command: '<%= config.bin %> inspect /mnt/drive1/.minio.sys/buckets/.healing.bin',
    },
  ];

  async run(): Promise<void> {
    let isSound = true;
    for (const path of await this.given()) {
      try {
        const metadata = await inspectMetadata(path);
        if (metadata !== undefined) {
          this.say(
            metadataReportObject(metadata),
            this.flags.json ? undefined : await metadataReportText(metadata, this.paint),
          );
          continue;
        }
        const report = await inspectObject(path);
        isSound &&= report.isSound;
        this.say(objectReportObject(report), this.flags.json ? undefined : await objectReportText(report, this.paint));
      } catch (error) {
        this.itemFailed(`Unable to inspect \`${path}\`.`, error);
      }
    }
    if (!isSound) this.exit(EXIT.failed);
  }
}
