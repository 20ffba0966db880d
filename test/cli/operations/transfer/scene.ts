/**
 * A temporary directory and two in-memory servers for one test. After the test, none of their files or responses may
 * still be open.
 */
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  constants,
  openSync,
  readSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished } from 'vitest';

import type { TransferContext } from '../../../../src/cli/operations/transfer/context.js';
import type { Location } from '../../../../src/cli/operations/transfer/location.js';
import { MemoryS3 } from '../../../support/doubles/memory-s3.js';
import { contextIn, local } from '../../../support/clients/copy.js';

export class Scene {
  readonly x = new MemoryS3('x');
  readonly y = new MemoryS3('y');
  readonly config = mkdtempSync(join(tmpdir(), 'mts-test-scene-'));
  readonly root = join(this.config, 'files');
  readonly #pipes: number[] = [];

  /** @param entries see `add` */
  constructor(entries = '') {
    mkdirSync(this.root);
    onTestFinished(async () => {
      await setImmediate();
      for (const fd of this.#pipes) closeSync(fd);
      const leaks = this.#leaks();
      rmSync(this.config, { recursive: true });
      expect(leaks).toEqual([]);
    });
    this.add(entries);
  }

  /** Words such as `file=content`, `directory/`, `link>target` or `x/bucket/key=content`. The default content is `1`. */
  add(entries: string): void {
    for (const entry of entries.split(' ').filter(Boolean)) {
      const [name = '', value = name.endsWith('/') ? '' : '1'] = entry.split(/[=>]/);
      const location = this.at(name);
      if (location.kind === 'remote') {
        this[location.alias as 'x' | 'y'].set(name.slice(2), value);
        continue;
      }
      mkdirSync(dirname(`${location.text}.`), { recursive: true });
      if (entry.includes('>')) symlinkSync(value, location.text);
      else if (!name.endsWith('/')) writeFileSync(location.text, value);
    }
  }

  /**
   * Creates a named pipe with a reader, and returns a function that reads what was written. Tests must not write to a
   * real device instead, because a bug that treats the device as a regular file would replace it.
   */
  pipe(name: string): () => string {
    execFileSync('mkfifo', [this.path(name)]);
    const [fd, bytes] = [openSync(this.path(name), constants.O_RDWR | constants.O_NONBLOCK), Buffer.alloc(65_536)];
    this.#pipes.push(fd);
    return () => bytes.toString('utf8', 0, readSync(fd, bytes));
  }

  at(name: string): Location {
    const [alias, path = ''] = name.split(/\/(.*)/s);
    return alias === 'x' || alias === 'y' ? this[alias].at(path) : local(this.path(name));
  }

  path(name: string): string {
    return join(this.root, name);
  }

  /** The text without the directory's path. */
  short(text: unknown): string {
    return String(text).replaceAll(`${this.root}/`, '');
  }

  context(own: Partial<TransferContext> = {}): TransferContext {
    return contextIn(this.config, own);
  }

  /** The files and objects, as `add` takes them. */
  get state(): string {
    const files = readdirSync(this.root, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && !entry.parentPath.endsWith('.mts-backup'))
      .map(({ parentPath, name }) => join(parentPath, name))
      .map((path) => `${relative(this.root, path)}=${readFileSync(path, 'utf8')}`);
    const objects = [this.x, this.y].flatMap(({ name, contents }) => contents.map((text) => `${name}/${text}`));
    return [...new Set([...files.sort(), ...objects])].map((text) => text.replace(/=1?$/, '')).join(' ');
  }

  /** The files and responses that are still open. */
  #leaks(): string[] {
    const paths = (existsSync('/proc/self/fd') ? readdirSync('/proc/self/fd') : []).flatMap((fd) => {
      try {
        return readlinkSync(`/proc/self/fd/${fd}`);
      } catch {
        return [];
      }
    });
    const bodies = [...this.x.bodies, ...this.y.bodies].flatMap(({ destroyed }) => (destroyed ? [] : 'a response'));
    return [...paths.filter((path) => path.startsWith(this.config)), ...bodies];
  }

  /** The described items, followed by `!` and the message if the iteration fails. */
  async list<T>(items: AsyncIterable<T>, describe: (item: T) => string): Promise<string> {
    const texts: string[] = [];
    try {
      for await (const item of items) texts.push(describe(item));
    } catch (error) {
      texts.push(`!${(error as Error).message}`);
    }
    return this.short(texts.join(' '));
  }
}

/** A regular expression must match, and a string must be equal. */
export const matching = (expected: string | RegExp): RegExp =>
  typeof expected === 'string' ? new RegExp(`^${expected.replace(/[^\w]/g, '\\$&')}$`) : expected;
