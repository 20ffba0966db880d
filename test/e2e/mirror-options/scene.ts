/** The trees of one case, their changes, and its command line. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { forEachParallel } from '../../../src/shared/base/index.js';
import { temporaryFolder } from '../../support/folders.js';
import { Random } from '../../support/transfers/random.js';
import { FILTERS, LINK_SUFFIX, SIZE_MAX, SIZE_MIN, type Entry, type Setting, type Tree } from './model.js';
import { LISTS, type Case } from './options.js';
import { serverWith, type Endpoint } from './servers.js';
import { BUCKETS, Directory, idOf, Prefix, type Content, type Side, type Snapshot } from './sides.js';

const DAY_MS = 86_400_000;
/** `sub.txt` sorts before `sub/`, and `item` changes between a file and a directory. */
const NAMES = BUCKETS.flatMap((top) =>
  ['a.txt', 'b ä.txt', 'c.log', 'sub.txt', 'sub/a.txt', 'sub/d.tmp', 'sub/deep/e.txt', 'cache/f.txt'].map(
    (name) => `${top}/${name}`,
  ),
);
const SWAPPED = ['docs/item.txt', 'docs/item.txt/g.txt'] as const;
const [FILE_LINK, DIRECTORY_LINK, MOUNT_POINT] = ['docs/link.txt', 'docs/linked', 'media/sub'];
const LARGE = 'docs/large.txt';

let sceneCount = 0;

/** A time after all earlier writes and before all later ones. */
async function instant(): Promise<number> {
  await sleep(2);
  const timeMs = Date.now();
  await sleep(2);
  return timeMs;
}

export class Scene implements Setting, AsyncDisposable {
  readonly random: Random;
  readonly folder = temporaryFolder('mirror-options');
  readonly lists = new Map<string, string[]>();
  readonly unentered: string[] = [];
  readonly deleteMax: number;
  afterMs = 0;
  beforeMs = 0;
  port = 0;
  source!: Side;
  target!: Side;
  backup!: Side;
  /** The latest snapshot of the target that a run started from. */
  start: Snapshot | undefined;
  /** The source at the time of --rewind. */
  #rewound: { readonly timeMs: number; readonly files: Tree } | undefined;
  /** The current files of the source. */
  readonly #contents = new Map<string, Content>();
  /** The time that each content had under each name in the source. */
  readonly #sourceTimes = new Map<string, number>();
  /** The entries that the test wrote into the target. */
  readonly #foreign = new Set<string>();
  readonly #startMs = Math.floor(Date.now() / 1000) * 1000;
  #ownServer: Endpoint | undefined;
  #mountPoint: string | undefined;
  #outside!: Entry;

  constructor(readonly spec: Case) {
    this.random = new Random(`scene ${spec.seed}`);
    this.deleteMax = this.random.pick([0, 1, 3, 30, 30]);
  }

  has(option: string): boolean {
    return this.spec.options.has(option);
  }

  path(name: string): string {
    return join(String(this.folder), name);
  }

  originMs(name: string, id: string): number | undefined {
    return this.isForeign(name, id) ? undefined : this.#sourceTimes.get(`${name} ${id}`);
  }

  isForeign(name: string, id: string): boolean {
    return this.#foreign.has(`${name} ${id}`);
  }

  changedMs(name: string): number {
    return this.start?.changedMs.get(name) ?? 0;
  }

  /** @param port of the server with the buckets `plain` and `versioned` */
  async open(port: number): Promise<void> {
    const { route } = this.spec;
    const hasHistory = this.has('rewind') || this.has('versions');
    const isWholeServer = this.has('exclude-bucket') && ['upload', 'download'].includes(route);
    if (isWholeServer)
      this.#ownServer = await serverWith(Object.fromEntries(BUCKETS.map((name) => [name, hasHistory])));
    this.port = this.#ownServer?.port ?? port;
    const id = (sceneCount += 1);
    const prefix = (alias: string, name: string, isVersioned: boolean): Prefix => {
      // The filter leaves out the bucket that holds the backups of a whole server.
      const ofServer = name === 'backup' ? 'media/backup/' : '';
      const root = isWholeServer ? ofServer : `${isVersioned ? 'versioned' : 'plain'}/${id}/${name}/`;
      return new Prefix(this.port, alias, root, this.has('update'));
    };
    const far = (name: string): Side =>
      ['download', 'local'].includes(route)
        ? new Directory(this.path(name))
        : prefix(route === 'relay' ? 'far' : 'near', name, this.has('versions'));
    const isLocal = ['upload', 'local'].includes(route);
    this.source = isLocal ? new Directory(this.path('source')) : prefix('near', 'source', hasHistory);
    [this.target, this.backup] = [route === 'rollback' ? this.source : far('target'), far('backup')];
    for (const name of ['source', 'target']) fs.mkdirSync(this.path(name));
    for (const list of LISTS)
      this.lists.set(
        list,
        [...NAMES, ...SWAPPED, FILE_LINK, `${DIRECTORY_LINK}/h.txt`].filter(() => this.random.chance(0.6)),
      );
  }

  /** The source gets files of three ages. The target is an outdated copy with changes of its own. */
  async fill(): Promise<void> {
    const { random, source, target } = this;
    if (source instanceof Directory && this.has('one-file-system')) this.#mount();
    const names = random.shuffled([...NAMES.filter(() => random.chance(0.55)), random.pick(SWAPPED)]);
    const instants: number[] = [];
    for (const [epoch, days] of [30, 9, 0.5].entries()) {
      const own = names.filter((_, at) => at % 3 === epoch);
      if (epoch === 1) own.push('docs/anchor.txt', ...this.#bulkNames());
      await this.#putAll(own.map((name) => [name, this.#content(days, name === LARGE ? 17_000_000 : undefined)]));
      instants.push(source instanceof Directory ? this.#startMs - (days - 3) * DAY_MS : await instant());
    }
    [this.afterMs = 0, this.beforeMs = 0] = instants;
    await this.#link();
    if (this.has('rewind')) this.#rewound = { files: await this.view(), timeMs: await instant() };
    if (target !== source && !(this.has('versions') && random.chance(0.6))) {
      const copies = [...this.#contents].filter(() => random.chance(0.7));
      const others = [...NAMES.filter(() => random.chance(0.15)), ...this.#bulkNames().map((name) => `${name}.txt`)];
      if (!this.has('links') && source instanceof Directory) others.push(`${DIRECTORY_LINK}/h.txt`);
      const entries = new Map([
        ...copies,
        ...others.map((name) => [name, this.#content(random.pick([40, 0.01]))] as const),
      ]);
      await forEachParallel([...entries], 8, ([name, content]) => this.putForeign(name, content));
    }
    await this.change(4);
  }

  async putForeign(name: string, content = this.#content(0.01, 600)): Promise<void> {
    this.#foreign.add(`${name} ${idOf(content.bytes)}`);
    await this.target.put(name, content);
  }

  /** Edits, renames, removes and creates files of the source, each name at most once. */
  async change(count: number): Promise<void> {
    const { random } = this;
    await sleep(2);
    const present = random.shuffled([...NAMES, LARGE].filter((name) => this.#contents.has(name)));
    const missing = random.shuffled(NAMES.filter((name) => !this.#contents.has(name)));
    const kinds = random.shuffled(['edit', 'edit', 'revert', 'rename', 'rename', 'remove', 'create', 'swap'] as const);
    for (const kind of kinds.slice(0, count)) {
      const [name, other] = [present.pop(), missing.pop()];
      if (name === undefined || other === undefined) return;
      const content = this.#contents.get(name)!;
      const size = name === LARGE || random.chance(0.5) ? content.bytes.length : undefined;
      if (kind === 'edit' || kind === 'revert')
        await this.#putAll([[name, this.#content(kind === 'edit' ? 0.1 : 60, size)]]);
      else if (kind === 'create') await this.#putAll([[other, this.#content(0.1)]]);
      else if (kind === 'swap') await this.#swap();
      else {
        if (kind === 'rename') await this.#putAll([[other, content]]);
        await this.remove(name);
      }
    }
  }

  async remove(name: string): Promise<void> {
    this.#contents.delete(name);
    await this.source.remove(name);
  }

  /** The files of the source, as the options make them appear. */
  async view(snapshot?: Snapshot): Promise<Tree> {
    const files = new Map(this.#rewound?.files ?? (snapshot ?? (await this.source.snapshot())).files);
    if (this.source instanceof Directory && !this.has('links')) {
      for (const link of [FILE_LINK, DIRECTORY_LINK]) files.delete(link + LINK_SUFFIX);
      files.set(FILE_LINK, this.#outside);
      if (this.has('copy-links')) files.set(`${DIRECTORY_LINK}/h.txt`, this.#outside);
    }
    for (const [name, { id, fileMs, timeMs }] of files)
      if (!this.#sourceTimes.has(`${name} ${id}`)) this.#sourceTimes.set(`${name} ${id}`, fileMs ?? timeMs);
    return files;
  }

  get words(): string[] {
    const { command, options } = this.spec;
    const time = (ms: number): string => new Date(ms).toISOString();
    const values: Record<string, string> = {
      ...Object.fromEntries(Object.entries(FILTERS).map(([name, [value]]) => [name, value])),
      ...Object.fromEntries(LISTS.map((name) => [name, `${this.lists.get(name)!.join('\n')}\n`])),
      'newer-than': time(this.afterMs),
      'older-than': time(this.beforeMs),
      'min-size': `${SIZE_MIN}B`,
      'max-size': `${SIZE_MAX}B`,
      'max-delete': String(this.deleteMax),
      'exclude-storageclass': 'REDUCED_REDUNDANCY',
      'version-id': 'null',
      'backup-dir': this.backup.argument,
      rewind: time(this.#rewound?.timeMs ?? 0),
    };
    const flags = [...options].flatMap((name) => {
      const value = values[name];
      if (value?.includes('\n') !== true) return [`--${name}`, ...(value === undefined ? [] : [value])];
      // Write the file once. A watch that is starting would read it while it is truncated.
      if (!fs.existsSync(this.path(name)))
        fs.writeFileSync(this.path(name), name === 'files-from0' ? value.replaceAll('\n', '\0') : value);
      return [`--${name}`, this.path(name)];
    });
    if (command === 'cp') flags.push('--recursive');
    else if (this.target.argument === 'near/') flags.push('--dangerous');
    return [command, ...flags, this.source.argument, this.target.argument];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#mountPoint !== undefined) execFileSync('umount', ['--lazy', this.#mountPoint]);
    await this.#ownServer?.[Symbol.asyncDispose]();
    this.folder[Symbol.dispose]();
  }

  #content(days: number, size: number = this.random.pick([0, 40, 40, 600, 600, 600, 600, 600, 9000, 9000])): Content {
    const { random } = this;
    const fileMs = this.#startMs - days * DAY_MS - random.between(0, 500_000);
    // A file always has a modification time. Only some programs store one with an object, so half of the objects get
    // it.
    const hasTime = this.source instanceof Directory || random.chance(0.5);
    const isReduced = this.has('exclude-storageclass') && random.chance(0.3);
    return { bytes: random.bytes(size), fileMs: hasTime ? fileMs : undefined, isReduced };
  }

  #bulkNames(): string[] {
    const { scale } = this.spec;
    if (scale !== 'many') return scale === 'large' ? [LARGE] : [];
    return Array.from({ length: 1050 }, (_, index) => `docs/many/${index % 7}/${index}`);
  }

  async #putAll(entries: readonly (readonly [string, Content])[]): Promise<void> {
    for (const [name, content] of entries) this.#contents.set(name, content);
    await forEachParallel(entries, 8, ([name, content]) => this.source.put(name, content));
  }

  /**
   * Turns `item` from a file into a directory, or back. Skipped for a versioned bucket, which would keep both names and
   * hide the second one in its listing.
   */
  async #swap(): Promise<void> {
    if (this.has('rewind') || this.has('versions')) return;
    const [from, to] = this.#contents.has(SWAPPED[0]) ? SWAPPED : SWAPPED.toReversed();
    await this.remove(from);
    await this.source.remove(SWAPPED[0]);
    await this.#putAll([[to, this.#content(0.1)]]);
  }

  async #link(): Promise<void> {
    const content = { ...this.#content(9, 600), fileMs: this.#startMs - 9 * DAY_MS };
    if (this.source instanceof Prefix) {
      const link = { ...content, bytes: Buffer.from('elsewhere') };
      if (this.has('links')) await this.source.put(FILE_LINK + LINK_SUFFIX, link);
      return;
    }
    const outside = new Directory(this.path('outside'));
    await outside.put('h.txt', content);
    this.#outside = (await outside.snapshot()).files.get('h.txt')!;
    fs.symlinkSync(this.path('outside/h.txt'), this.path(`source/${FILE_LINK}`));
    fs.symlinkSync(this.path('outside'), this.path(`source/${DIRECTORY_LINK}`));
    if (!this.has('links') && !this.has('copy-links')) this.unentered.push(DIRECTORY_LINK);
  }

  #mount(): void {
    const path = this.path(`source/${MOUNT_POINT}`);
    fs.mkdirSync(path, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', path]);
    this.#mountPoint = path;
    this.unentered.push(MOUNT_POINT);
  }
}
