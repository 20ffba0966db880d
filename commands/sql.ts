import { Flags } from '@oclif/core';
import { UsageError } from '../src/base/index.js';
import { list, loadSelect, type RemotePlace } from '../src/operations/index.js';
import { EXIT_HELP, Failure, MtsCommand, targetArguments } from '../src/view/index.js';

export default class Sql extends MtsCommand<typeof Sql> {
  static override summary = 'Select rows of CSV, JSON and Parquet objects by SQL.';
  static override description = `The server reads the object and sends only what fits. What an object is, its name says: \`.csv\`, \`.json\`, \`.parquet\`, also with \`.gz\`. Options of formats are written \`rd=\\n,fd=;,fh=USE\`: record delimiter, field delimiter, file header (USE, IGNORE, NONE), quote (qc) and its escape (qec), comments (cc). ${EXIT_HELP}`;
  static override args = targetArguments;
  static override flags = {
    query: Flags.string({ char: 'e', description: 'the expression', default: 'select * from s3object' }),
    recursive: Flags.boolean({ char: 'r', description: 'all objects below the target' }),
    'csv-input': Flags.string({ description: 'the objects are CSV, with these options' }),
    'json-input': Flags.string({ description: 'the objects are JSON' }),
    'csv-output': Flags.string({ description: 'rows as CSV, with these options' }),
    'csv-output-header': Flags.string({ description: 'a first line with names of columns' }),
    'json-output': Flags.string({ description: 'rows as JSON' }),
    compression: Flags.string({ description: 'of the objects: NONE, GZIP, BZIP2' }),
  };
  static override examples = [
    {
      description: 'Whose orders were large?',
      command: `<%= config.bin %> sql -e "select o.name from s3object o where o.total > 1000" local/shop/orders.csv`,
    },
    {
      description: 'Count the lines of all logs of a day.',
      command: '<%= config.bin %> sql -r -e "select count(*) from s3object" local/logs/2026-01-31/',
    },
  ];

  async run(): Promise<void> {
    const { flags } = this;
    const targets = await this.given(1);
    const { selectRows } = await loadSelect();
    if (flags['csv-output-header'] !== undefined && (flags['json-output'] !== undefined || flags.json))
      throw new UsageError('--csv-output-header is for CSV.');
    let hasHeader = false;
    for (const target of targets) {
      try {
        for await (const place of this.#objects(target)) {
          const rows = selectRows(place, {
            query: flags.query,
            csvInput: flags['csv-input'],
            jsonInput: flags['json-input'],
            csvOutput: flags['csv-output'],
            jsonOutput: flags['json-output'],
            compression: flags.compression,
            isJson: flags.json,
            signal: this.signal,
          });
          for await (const piece of rows) {
            if (!hasHeader && flags['csv-output-header']) process.stdout.write(`${flags['csv-output-header']}\n`);
            hasHeader = true;
            process.stdout.write(piece);
          }
        }
      } catch (error) {
        if (error instanceof UsageError) throw error;
        throw new Failure(`Unable to run sql on \`${target}\`.`, error);
      }
    }
  }

  async *#objects(target: string): AsyncGenerator<RemotePlace> {
    const place = this.place(target);
    if (place.kind === 'local')
      throw new UsageError(`\`${target}\` is no place on a server.`, 'Only objects can be selected from.');
    if (!this.flags.recursive) yield place;
    else
      for await (const { type, bucket, key } of list(place, { isRecursive: true, signal: this.signal }))
        if (type === 'file') yield { ...place, bucket, key };
  }
}
