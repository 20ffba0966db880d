import { Flags } from '@oclif/core';
import { UsageError } from '../src/shared/base/index.js';
import { loadTransfers } from '../src/cli/operations/index.js';
import { standardOutput } from '../src/shared/platform/index.js';
import {
  contentReader,
  EXIT_HELP,
  networkFlags,
  ObjectCommand,
  readKeyFlags,
  targetArguments,
} from '../src/cli/framework/index.js';

export default class Cat extends ObjectCommand<typeof Cat> {
  static override summary = 'Write the contents of objects and files to standard output.';
  static override description = `Use \`-\` to copy standard input. ${EXIT_HELP}`;
  static override args = targetArguments();
  static override flags = {
    rewind: Flags.string({ description: 'use the state at this point in time, e.g. 7d10h or 2026.01.31' }),
    'version-id': Flags.string({ aliases: ['vid'], description: 'read this object version' }),
    offset: Flags.integer({ description: 'skip this many bytes at the start', min: 0 }),
    tail: Flags.integer({ description: 'output only this many bytes from the end', min: 0 }),
    'part-number': Flags.integer({ description: 'output only this part of a multipart object', min: 1, max: 10_000 }),
    ...readKeyFlags,
    ...networkFlags,
  };
  static override examples = [
    { description: 'Show an object.', command: '<%= config.bin %> cat local/notes/today.txt' },
    {
      description: 'Save the last kilobyte of an object as it was one day ago.',
      command: '<%= config.bin %> cat --rewind 1d --tail 1024 local/logs/app.log > tail.log',
    },
  ];

  protected override readonly usesEncryption = true;

  async run(): Promise<void> {
    const { offset, tail } = this.flags;
    const targets = await this.given();
    if (offset !== undefined && tail !== undefined)
      throw new UsageError('You cannot specify both --tail and --offset.');
    const { writerOf } = await loadTransfers();
    const read = await contentReader(this, this.flags, { offset, tail, partNumber: this.flags['part-number'] });
    for (const target of targets) await read(target, writerOf(standardOutput()));
  }
}
