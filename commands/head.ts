import { createGunzip } from 'node:zlib';
import { Flags } from '@oclif/core';
import { FirstLines, loadTransfers } from '../src/cli/operations/index.js';
import { standardOutput } from '../src/shared/platform/index.js';
import {
  contentReader,
  EXIT_HELP,
  Failure,
  networkFlags,
  ObjectCommand,
  readKeyFlags,
  targetArguments,
} from '../src/cli/framework/index.js';

/** Thrown once the requested lines are shown, so that the rest of the object or file is not read. */
const ENOUGH = new Error('All lines were shown.');

export default class Head extends ObjectCommand<typeof Head> {
  static override summary = 'Show the first lines of objects and files.';
  static override description = `gzip-compressed content is decompressed automatically. Without a target, reads standard input. ${EXIT_HELP}`;
  static override args = targetArguments('optional list');
  static override flags = {
    lines: Flags.integer({ char: 'n', description: 'number of lines to show', default: 10, min: 0 }),
    rewind: Flags.string({ description: 'use the state at this point in time, e.g. 7d10h or 2026.01.31' }),
    'version-id': Flags.string({ aliases: ['vid'], description: 'read this object version' }),
    ...readKeyFlags,
    ...networkFlags,
  };
  static override examples = [
    { description: 'Show the first ten lines.', command: '<%= config.bin %> head local/logs/app.log' },
    {
      description: 'Show the first line of a compressed CSV file.',
      command: '<%= config.bin %> head -n 1 local/data/table.csv.gz',
    },
  ];

  protected override readonly usesEncryption = true;

  async run(): Promise<void> {
    const targets = await this.given();
    const { writerOf } = await loadTransfers();
    const read = await contentReader(this, this.flags);
    const output = writerOf(standardOutput());
    for (const target of targets.length === 0 ? ['-'] : targets) {
      const lines = new FirstLines(this.flags.lines);
      const show = async (chunk: Uint8Array): Promise<void> => {
        await output(lines.take(chunk));
        if (lines.isDone) throw ENOUGH;
      };
      try {
        await (target.endsWith('.gz')
          ? decompressed(target, (write) => read(target, write), show)
          : read(target, show));
      } catch (error) {
        if (!lines.isDone) throw error;
      }
    }
  }
}

type Write = (chunk: Uint8Array) => Promise<void>;

/** Passes what `read` delivers through gunzip to `show`. */
async function decompressed(target: string, read: (write: Write) => Promise<void>, show: Write): Promise<void> {
  const { writerOf } = await loadTransfers();
  const gunzip = createGunzip();
  const showing = (async (): Promise<void> => {
    for await (const chunk of gunzip as AsyncIterable<Buffer>) await show(chunk);
  })();
  // Race with `showing`, because gunzip never confirms a write once decompression has failed.
  const reading = read((chunk) => Promise.race([writerOf(gunzip)(chunk), showing]));
  await Promise.all([
    showing.catch((error: unknown) => Promise.reject(new Failure(`Unable to read from \`${target}\`.`, error))),
    reading.then(() => gunzip.end()),
  ]);
}
