import { UsageError } from '../../src/shared/base/index.js';
import { loadBatchFiles } from '../../src/cli/operations/index.js';
import { argument, EXIT_HELP, MtsCommand } from '../../src/cli/framework/index.js';

export default class BatchGenerate extends MtsCommand<typeof BatchGenerate> {
  static override summary = 'Print a template for a batch job.';
  static override description = `Edit the YAML, then run it with \`batch start\`. The server is not contacted. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    type: argument('replicate, keyrotate or expire; list prints these types'),
  };
  static override examples = [
    { description: 'Write a template to a file.', command: '<%= config.bin %> batch generate local expire > job.yaml' },
  ];

  async run(): Promise<void> {
    const [, type = ''] = await this.given();
    const { TEMPLATES } = await loadBatchFiles();
    const types = [...TEMPLATES.keys()];
    if (type === 'list') return this.say(types, types.join('\n'));
    const template = TEMPLATES.get(type);
    if (template === undefined)
      throw new UsageError(`Unknown job type \`${type}\`.`, `Use one of ${types.join(', ')}.`);
    this.say({ status: 'success', type, template }, template.trimEnd());
  }
}
