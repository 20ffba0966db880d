/**
 * Counts the objects and bytes in the folder (bucket or prefix) that the dashboard's object browser shows, and reports
 * the progress.
 */
import type { S3 } from '../../shared/client/index.js';
import { loadFolderSizes, type BucketSize, type Folder, type Tally } from '../operations/index.js';

/** Counting stops at this many objects. That takes a thousand listing requests, which some services charge for. */
export const COUNTED_MAX = 1_000_000;
const PROGRESS_MS = 500;
/**
 * Each progress report sorts the entries of the folder, which is slow if there are many. To leave time for counting,
 * the pause after a report lasts at least this many times as long as the report took.
 */
const PAUSE_FACTOR = 8;

export class Folders {
  #known = new Map<string, Tally>();
  #counting = new AbortController();

  constructor(
    private readonly s3: S3,
    private readonly report: (folder: Folder) => void,
  ) {}

  /**
   * @param scanned the bucket sizes from the server's last scan cycle
   * @param isRecount if true, ignores earlier counts and `scanned`, and does not stop at `COUNTED_MAX`
   */
  async open(path: string, scanned: readonly BucketSize[], isRecount: boolean): Promise<void> {
    if (isRecount) this.close();
    this.#counting.abort();
    const { signal } = (this.#counting = new AbortController());
    const known = this.#known;
    // Reuse the server's counts from its last scan, unless a bucket was empty then. Such a bucket is listed instead,
    // which costs only one request if it is still empty.
    for (const { name, bytes, objects = 0 } of isRecount ? [] : scanned)
      if (bytes !== undefined && objects > 0 && known.get(`${name}/`)?.accuracy !== 'exact')
        known.set(`${name}/`, { bytes, objects, accuracy: 'scanner' });
    const { FolderCount } = await loadFolderSizes();
    const count = new FolderCount(this.s3, path, { signal, known, objectsMax: isRecount ? Infinity : COUNTED_MAX });
    const report = (): void => {
      if (!signal.aborted) this.report(count.folder);
    };
    let timer = setTimeout(function tick() {
      const startedMs = performance.now();
      report();
      timer = setTimeout(tick, Math.max(PROGRESS_MS, PAUSE_FACTOR * (performance.now() - startedMs)));
    }, PROGRESS_MS);
    await count.run();
    clearTimeout(timer);
    report();
  }

  close(): void {
    this.#counting.abort();
    this.#known = new Map();
  }
}
