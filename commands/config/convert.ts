import { loadOldConfig } from '../../src/cli/operations/index.js';
import { argument, MtsCommand } from '../../src/cli/framework/index.js';

export default class ConfigConvert extends MtsCommand<typeof ConfigConvert> {
  static override summary = 'Convert a legacy MinIO config.json to the current configuration format.';
  static override description =
    'Reads config.json versions 1 to 33 (2015 to 2019). Pass the output to `mts admin config import` on an mts ' +
    'or MinIO server. Settings that are now available only as environment variables, such as the root ' +
    'credentials, and settings that no longer exist are printed as comments (lines that begin with #). The ' +
    'output includes secrets.\n\n' +
    '`mts server --config-dir` reads the same file directly.\n\n' +
    'Exit status: 0 converted, 1 failed or some fields are invalid (these are listed on stderr and omitted).';
  static override args = { file: argument('path to config.json or to its directory') };
  static override examples = [
    { description: 'Show the converted configuration.', command: '<%= config.bin %> config convert ~/.minio' },
    {
      description: 'Import the converted configuration into a server.',
      command: '<%= config.bin %> config convert ~/.minio/config.json | <%= config.bin %> admin config import local',
    },
  ];

  async run(): Promise<void> {
    const [location = ''] = await this.given();
    const { readOldConfig } = await loadOldConfig();
    const { version, environment, lines, dropped, faults } = readOldConfig(location);
    const comments = [
      ...Object.entries(environment).map(([name, value]) => `# ${name}=${value}`),
      ...dropped.map((sentence) => `# ${sentence}`),
    ];
    this.say(
      { status: 'success', version, environment, settings: lines, dropped, faults },
      [...comments, ...lines].join('\n'),
    );
    for (const fault of faults) this.itemFailed(fault);
  }
}
