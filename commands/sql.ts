import { Flags } from '@oclif/core';
import { UsageError } from '../src/shared/base/index.js';
import { list, loadSelect, loadTransfers, relativeName, type RemoteLocation } from '../src/cli/operations/index.js';
import { standardOutput } from '../src/shared/platform/index.js';
import { EXIT_HELP, Failure, filterFlags, ObjectCommand, targetArguments } from '../src/cli/framework/index.js';

export default class Sql extends ObjectCommand<typeof Sql> {
  static override summary = 'Run SQL queries on CSV, JSON and Parquet objects with S3 Select.';
  static override description = `The server scans each object and returns only the result. The format and compression follow from the name: \`.csv\`, \`.tsv\`, \`.json\`, \`.jsonl\` or \`.parquet\`, optionally followed by \`.gz\` or \`.bz2\`. Other objects are read as CSV. Without --csv-input, the first line of a CSV file is its header, and semicolons, tabs and vertical bars are detected as delimiters.

Format options are written like \`fh=USE,fd=;,rd=\\n\`: file header (fh: USE, IGNORE or NONE), field delimiter (fd), record delimiter (rd), quote character (qc), quote escape character (qec), comment prefix (cc), and for output, quote fields (qf: ASNEEDED or ALWAYS). ${EXIT_HELP}`;
  static override args = targetArguments();
  static override flags = {
    query: Flags.string({ char: 'e', description: 'the SQL query', default: 'select * from s3object' }),
    recursive: Flags.boolean({
      char: 'r',
      description: 'query all objects under the prefix, except images, documents and archives',
    }),
    'csv-input': Flags.string({ description: 'read the objects as CSV with these options (fh defaults to NONE)' }),
    'json-input': Flags.string({ description: 'read the objects as JSON, with type=lines or type=document' }),
    'csv-output': Flags.string({ description: 'print CSV with these options' }),
    'csv-output-header': Flags.string({
      description: 'print this header line first; if empty, the header of the CSV file (for "select *")',
    }),
    'json-output': Flags.string({ description: 'print JSON with these options (rd)' }),
    compression: Flags.string({ description: 'compression of the objects: NONE, GZIP or BZIP2' }),
    ...filterFlags,
  };
  static override examples = [
    {
      description: 'List the customers with large orders.',
      command: `<%= config.bin %> sql -e "select o.name from s3object o where o.total > 1000" local/shop/orders.csv`,
    },
    {
      description: 'Count the records in each log of one day.',
      command: '<%= config.bin %> sql -r -e "select count(*) from s3object" local/logs/2026-01-31/',
    },
  ];

  protected override readonly filterUse = 'look';

  async run(): Promise<void> {
    const { flags } = this;
    const targets = await this.given();
    const { hasOwnHeader, selectRows } = await loadSelect();
    const { parseRateLimit, throttled, writerOf } = await loadTransfers();
    const limit = parseRateLimit(flags['limit-download'], '--limit-download');
    let header = flags['csv-output-header'];
    if (header !== undefined && (flags['json-output'] !== undefined || flags.json))
      throw new UsageError('--csv-output-header cannot be used with JSON output.');
    const options = {
      query: flags.query,
      csvInput: flags['csv-input'],
      jsonInput: flags['json-input'],
      csvOutput: flags['csv-output'] ?? (header ? '' : undefined),
      jsonOutput: flags['json-output'],
      compression: flags.compression,
      isJson: flags.json,
      signal: this.signal,
    };
    for (const target of targets) {
      let name = target;
      try {
        for await (const location of this.#objects(target)) {
          if (flags.recursive) name = [target.split('/')[0], location.bucket, location.key].join('/');
          if (header === '' && !hasOwnHeader(location.key, options)) {
            this.#warn('No header is printed: an empty --csv-output-header needs "select *" on a CSV file.');
            header = undefined;
          }
          for await (const piece of throttled(selectRows(location, { ...options, header }), limit, this.signal))
            await writerOf(standardOutput())(piece);
          header = undefined;
          name = target;
        }
      } catch (error) {
        if (error instanceof UsageError) throw error;
        throw new Failure(`Unable to run sql on \`${name}\`.`, error);
      }
    }
  }

  async *#objects(target: string): AsyncGenerator<RemoteLocation> {
    const location = this.location(target);
    if (location.kind === 'local')
      throw new UsageError(`\`${target}\` is a local path.`, 'Queries run on a server: give ALIAS/BUCKET/KEY.');
    const filter = await this.recursiveFilter();
    if (!this.flags.recursive) {
      if (location.key === '')
        throw new UsageError(`\`${target}\` is not an object.`, 'Give ALIAS/BUCKET/KEY, or add --recursive.');
      yield location;
      return;
    }
    const { mayHoldRecords } = await loadSelect();
    const skipped = { count: 0, example: '' };
    for await (const { type, bucket, key } of list(location, { isRecursive: true, signal: this.signal })) {
      if (type !== 'file' || filter?.selects(relativeName(location, bucket, key)) === false) continue;
      if (mayHoldRecords(key)) yield { ...location, bucket, key };
      else if (skipped.count++ === 0) skipped.example = key;
    }
    const more = skipped.count > 1 ? ` and ${skipped.count - 1} more` : '';
    if (skipped.count > 0) this.#warn(`Skipped ${JSON.stringify(skipped.example)}${more}: not CSV, JSON or Parquet.`);
  }

  #warn(message: string): void {
    if (!this.flags.quiet) process.stderr.write(`mts: ${message}\n`);
  }
}
