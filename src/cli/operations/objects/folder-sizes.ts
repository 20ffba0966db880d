/** Lists a folder and counts what is below each of its entries, with S3 listings only. */
import { errorMessage, forEachParallel, sum } from '../../../shared/base/index.js';
import { pages, type S3 } from '../../../shared/client/index.js';

export interface Tally {
  readonly bytes: number;
  readonly objects: number;
  /** `partial`: at least this much. `scanner`: as of the server's last scan cycle. */
  readonly accuracy: 'exact' | 'partial' | 'scanner';
}

export interface FolderEntry {
  /** `BUCKET/KEY`; that of a bucket or folder ends with a slash. */
  readonly path: string;
  /** Undefined until it has been counted. */
  readonly tally: Tally | undefined;
  /** Absent for buckets and folders. */
  readonly object?: { readonly modifiedMs: number; readonly storageClass: string };
}

export interface Folder {
  /** Empty for the list of buckets. */
  readonly path: string;
  readonly entries: readonly FolderEntry[];
  readonly total: Tally | undefined;
  /** `limited` means that counting stopped early, after about `objectsMax` objects. */
  readonly status: 'listing' | 'counting' | 'limited' | 'done';
  /** True if the listing stopped at about ENTRIES_MAX entries, so that `entries` is incomplete. */
  readonly isTruncated: boolean;
  /** The first error; empty if there was none. */
  readonly failure: string;
}

interface CountOptions {
  readonly signal: AbortSignal;
  /** Counting stops after about this many objects. */
  readonly objectsMax: number;
  /**
   * A cache of tallies by path. A subfolder that is in it need not be counted again. Completed counts of folders at any
   * depth are added to it.
   */
  readonly known: Map<string, Tally>;
}

const ENTRIES_MAX = 50_000;
const KNOWN_MAX = 50_000;
/**
 * Up to this many subfolders are counted with one recursive listing each. For more, a single recursive listing of their
 * parent is used, which usually takes fewer requests.
 */
const SEPARATE_MAX = 100;
const CONCURRENCY = 4;
const NOTHING: Tally = { bytes: 0, objects: 0, accuracy: 'exact' };

/** Copies a string, because a substring would keep its whole listing page in memory. */
const detached = (text: string): string => Buffer.from(text).toString();

export class FolderCount {
  readonly #folders = new Set<string>();
  readonly #objects: FolderEntry[] = [];
  readonly #tallies = new Map<string, Tally>();
  #status: Folder['status'] = 'listing';
  #isListed = false;
  #failure = '';
  #counted = 0;

  constructor(
    private readonly s3: Pick<S3, 'listBuckets' | 'listObjects'>,
    private readonly path: string,
    private readonly options: CountOptions,
  ) {}

  /** The result so far. */
  get folder(): Folder {
    const entries = [...this.#folders]
      .map((path): FolderEntry => ({ path, tally: this.#tallies.get(path) }))
      .concat(this.#objects);
    const isTruncated = !this.#isListed && entries.length >= ENTRIES_MAX;
    const total = (isTruncated ? this.#tallies.get(this.path) : undefined) ?? totalOf(entries, this.#isListed);
    return { path: this.path, entries, total, status: this.#status, isTruncated, failure: this.#failure };
  }

  /** Never rejects: errors are part of the result. */
  async run(): Promise<void> {
    const fail = (path: string, error: unknown): void => {
      this.#failure ||= `Unable to list ${path || 'the buckets'}: ${errorMessage(error)}`;
    };
    try {
      await this.#list();
      this.#status = 'counting';
      await forEachParallel(this.#uncounted(), CONCURRENCY, (path) =>
        this.#count(path).catch((error: unknown) => fail(path, error)),
      );
    } catch (error) {
      fail(this.path, error);
    }
    if (this.#status !== 'limited') this.#status = 'done';
  }

  async #list(): Promise<void> {
    if (this.path === '')
      for (const { name } of await this.s3.listBuckets(this.options.signal)) this.#folders.add(`${name}/`);
    else
      for await (const { bucket, entries, prefixes, isLast } of this.#pages(this.path, '/')) {
        for (const prefix of prefixes) this.#folders.add(detached(`${bucket}/${prefix}`));
        for (const { key, sizeBytes, modifiedAt, storageClass } of entries)
          this.#objects.push({
            path: detached(`${bucket}/${key}`),
            tally: { bytes: sizeBytes, objects: 1, accuracy: 'exact' },
            object: { modifiedMs: modifiedAt.getTime(), storageClass: detached(storageClass) },
          });
        if (!isLast && this.#folders.size + this.#objects.length >= ENTRIES_MAX) return;
      }
    this.#isListed = true;
  }

  /**
   * Copies the subfolders' cached tallies from `known`, and returns the paths that need a recursive listing: either the
   * remaining subfolders, or this folder itself if they are too many or were not all listed.
   */
  #uncounted(): string[] {
    const folders = [...this.#folders];
    for (const path of folders) {
      const known = this.options.known.get(path);
      if (known !== undefined) this.#tallies.set(path, known);
    }
    const missing = folders.filter((path) => !this.#tallies.has(path));
    if (this.path === '' || (this.#isListed && missing.length <= SEPARATE_MAX)) return missing;
    this.#tallies.clear();
    return [this.path];
  }

  async #count(top: string): Promise<void> {
    if (this.#stopsAtLimit()) return;
    const found = new Set(top === this.path ? [top, ...this.#folders] : [top]);
    for await (const { bucket, entries, isLast } of this.#pages(top)) {
      for (const { key, sizeBytes } of entries) this.#add(`${bucket}/${key}`, sizeBytes, top, found);
      this.#counted += entries.length;
      if (!isLast && this.#stopsAtLimit()) return;
    }
    const { known } = this.options;
    for (const path of found) {
      const tally: Tally = { ...(this.#tallies.get(path) ?? NOTHING), accuracy: 'exact' };
      this.#tallies.set(path, tally);
      if (path === top || known.size < KNOWN_MAX) known.set(path, tally);
    }
  }

  /**
   * Adds an object to each folder from `top` down. Once KNOWN_MAX folders are tracked, no further one is added. None is
   * dropped to make room, because its tally would then miss objects.
   */
  #add(path: string, sizeBytes: number, top: string, found: Set<string>): void {
    for (let end = top.length; end > 0; end = path.indexOf('/', end) + 1) {
      const name = path.slice(0, end);
      const before = this.#tallies.get(name);
      if (!found.has(name) && this.#tallies.size >= KNOWN_MAX) return;
      const folder = before === undefined ? detached(name) : name;
      const { bytes, objects } = before ?? NOTHING;
      found.add(folder);
      this.#tallies.set(folder, { bytes: bytes + sizeBytes, objects: objects + 1, accuracy: 'partial' });
    }
  }

  #stopsAtLimit(): boolean {
    if (this.#counted >= this.options.objectsMax) this.#status = 'limited';
    return this.#status === 'limited';
  }

  async *#pages(path: string, delimiter?: string) {
    const { signal } = this.options;
    const bucket = path.slice(0, path.indexOf('/'));
    const prefix = path.slice(bucket.length + 1);
    signal.throwIfAborted();
    for await (const page of pages((marker) => this.s3.listObjects(bucket, { prefix, delimiter, marker, signal })))
      yield { ...page, bucket, isLast: page.next === undefined };
  }
}

function totalOf(entries: readonly FolderEntry[], isListed: boolean): Tally | undefined {
  const tallies = entries.flatMap(({ tally }) => tally ?? []);
  const has = (wanted: Tally['accuracy']): boolean => tallies.some(({ accuracy }) => accuracy === wanted);
  const isPartial = !isListed || tallies.length < entries.length || has('partial');
  if (isPartial && tallies.length === 0) return undefined;
  return {
    bytes: sum(tallies.map(({ bytes }) => bytes)),
    objects: sum(tallies.map(({ objects }) => objects)),
    accuracy: isPartial ? 'partial' : has('scanner') ? 'scanner' : 'exact',
  };
}
