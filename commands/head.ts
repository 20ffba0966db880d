import type { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { Flags } from '@oclif/core';
import { FirstLines, openObject, parseRewind } from '../src/operations/index.js';
import { EXIT_HELP, Failure, MtsCommand, targetArguments, encryptionFrom, readKeyFlags } from '../src/view/index.js';

export default class Head extends MtsCommand<typeof Head> {
  static override summary = 'Show the first lines of objects and files.';
  static override description = `gzip-compressed content is decompressed automatically. Without a target, reads standard input. ${EXIT_HELP}`;
  static override args = targetArguments('optional list');
  static override flags = {
    lines: Flags.integer({ char: 'n', description: 'number of lines to show', default: 10, min: 0 }),
    rewind: Flags.string({ description: 'use the state at this point in time, e.g. 7d10h or 2026.01.31' }),
    'version-id': Flags.string({ aliases: ['vid'], description: 'read this object version' }),
    ...readKeyFlags,
  };
  static override examples = [
    { description: 'Show the first ten lines.', command: '<%= config.bin %> head local/logs/app.log' },
    {
      description: 'Show the first line of a compressed CSV file.',
      command: '<%= config.bin %> head -n 1 local/data/table.csv.gz',
    },
  ];

  protected override encryption(paths: readonly string[]) {
    return encryptionFrom(this.flags, paths);
  }

  async run(): Promise<void> {
    const { lines, rewind, 'version-id': versionId } = this.flags;
    const targets = await this.given();
    const rewindTo = rewind === undefined ? undefined : parseRewind(rewind, Date.now());
    for (const target of targets.length === 0 ? ['-'] : targets) {
      try {
        const body =
          target === '-'
            ? process.stdin
            : (await openObject(this.location(target), { rewindTo, versionId, signal: this.signal })).body;
        await showLines(/\.gz$/.test(target) ? body.pipe(createGunzip()) : body, lines);
        body.destroy();
      } catch (error) {
        throw new Failure(`Unable to read from \`${target}\`.`, error);
      }
    }
  }
}

/** Returns after `count` lines; the rest of the source is left unread. */
async function showLines(source: Readable, count: number): Promise<void> {
  const lines = new FirstLines(count);
  for await (const piece of source as AsyncIterable<Buffer>) {
    process.stdout.write(lines.take(piece));
    if (lines.isDone) return;
  }
}
