import { realpath } from 'node:fs/promises';
import { resolve } from '../src/shared/platform/index.js';
import { Flags } from '@oclif/core';
import { UsageError } from '../src/shared/base/index.js';
import {
  kindOf,
  list,
  parseRewind,
  selectionBelow,
  type Listed,
  type Location,
  type Selection,
} from '../src/cli/operations/index.js';
import { EXIT_HELP, Failure, ObjectCommand, targetArguments, walkFlags } from '../src/cli/framework/index.js';
import { listingObject, locationUrl, printable } from '../src/cli/views/index.js';

export default class Tree extends ObjectCommand<typeof Tree> {
  static override summary = 'Show buckets, prefixes and directories as a tree.';
  static override description = EXIT_HELP;
  static override args = targetArguments();
  static override flags = {
    files: Flags.boolean({ char: 'f', description: 'include objects and files' }),
    depth: Flags.integer({
      char: 'd',
      description: 'number of levels to show below the first, or -1 for all',
      min: -1,
    }),
    rewind: Flags.string({ description: 'use the state at this point in time, e.g. 7d10h or 2026.01.31' }),
    ...walkFlags,
  };
  static override examples = [
    { description: 'Show the prefixes of a bucket.', command: '<%= config.bin %> tree local/photos' },
    { description: 'Show two levels of a server, including objects.', command: '<%= config.bin %> tree -f -d 1 local' },
  ];

  protected override readonly filterUse = 'look';

  async run(): Promise<void> {
    const { depth = -1 } = this.flags;
    if (depth === 0) throw new UsageError('--depth cannot be 0.', 'Use 1 or more, or -1 for all levels.');
    const filter = await this.nameFilter();
    for (const target of await this.given()) {
      try {
        const location = await this.#asFolder(this.location(target));
        if (this.flags.json) await this.#sayAll(location, filter);
        else {
          this.print(target);
          await this.#draw(location, filter, '', depth < 0 ? Infinity : depth, []);
        }
      } catch (error) {
        throw error instanceof Failure ? error : new Failure(`Unable to tree \`${target}\`.`, error);
      }
    }
  }

  get #rewindTo(): Date | undefined {
    return this.flags.rewind === undefined ? undefined : parseRewind(this.flags.rewind, Date.now());
  }

  async #asFolder(location: Location): Promise<Location> {
    if ((await kindOf(location, this.signal)) !== 'folder')
      throw new Failure(`Unable to tree \`${location.text}\`.`, new Error('The target is not a folder'));
    return location.kind === 'remote' && location.key !== '' && !location.key.endsWith('/')
      ? { ...location, key: `${location.key}/` }
      : location;
  }

  async #sayAll(location: Location, filter: Selection | undefined): Promise<void> {
    for await (const entry of list(location, {
      isRecursive: true,
      filter,
      rewindTo: this.#rewindTo,
      signal: this.signal,
    })) {
      this.say(listingObject(entry, locationUrl(location, resolve)), undefined);
      await this.outputReady();
    }
  }

  /** @param above the real paths of the enclosing directories, to which a symbolic link may lead back */
  async #draw(
    location: Location,
    filter: Selection | undefined,
    indent: string,
    depth: number,
    above: readonly string[],
  ): Promise<void> {
    const path = location.kind === 'local' ? [await realpath(location.text)] : [];
    if (path.some((real) => above.includes(real))) return;
    const entries: Listed[] = [];
    for await (const entry of list(location, { filter, rewindTo: this.#rewindTo, signal: this.signal })) {
      // Skip an entry with an empty name. It is the object whose key is the listed prefix itself, such as `photos/`.
      if (entry.name !== '' && (entry.type === 'folder' || this.flags.files)) entries.push(entry);
    }
    for (const [index, entry] of entries.entries()) {
      const isLast = index === entries.length - 1;
      const name = printable(entry.name.replace(/\/$/, ''));
      this.print(`${indent}${isLast ? '└─ ' : '├─ '}${entry.type === 'folder' ? this.paint.folder(name) : name}`);
      await this.outputReady();
      if (entry.type === 'folder' && depth > 0)
        await this.#draw(
          below(location, entry),
          selectionBelow(filter, entry.name),
          indent + (isLast ? '   ' : '│  '),
          depth - 1,
          [...above, ...path],
        );
    }
  }
}

function below(location: Location, entry: Listed): Location {
  if (location.kind === 'local') return { ...location, text: entry.key };
  return location.bucket === '' ? { ...location, bucket: entry.bucket } : { ...location, key: entry.key };
}
