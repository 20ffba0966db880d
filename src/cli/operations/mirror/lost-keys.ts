/**
 * Recognizes the keys whose current version an mts server has lost. The server's listing omits such a key, or shows the
 * version before the lost one. A mirror that trusted the listing would remove or overwrite what may be the last copy.
 */
import { monotonicMs } from '../../../shared/base/index.js';
import { isS3Error } from '../../../shared/client/index.js';
import { CHECK_LOSS_HEADER } from '../../../shared/health/index.js';
import { childLocation, isAbsence, type Location } from '../transfer/location.js';

/**
 * The server recognizes a new loss by the files that some drives still have. It moves them to its quarantine ten minutes
 * after it has listed the loss, so a list that is much younger than that has every loss without such files.
 */
const LIST_AGE_MAX_MS = 60_000;

export class LostKey extends Error {
  constructor() {
    super('The server has lost its current version. Restore it or accept the loss, as `mts cluster losses` shows.');
  }
}

export class LostKeys {
  readonly #lists = new Map<string, { readonly keys: Promise<ReadonlySet<string>>; receivedMs?: number }>();

  /** @param source the mirrored folder, which may be a whole server */
  constructor(
    private readonly source: Location,
    private readonly signal: AbortSignal,
  ) {}

  /**
   * The known losses in one bucket of the source, in byte order.
   * A lost folder object (`dir/`) is left out, because it held no data. Call this after a response of the server, which
   * shows whether it is mts.
   */
  async listed(bucket: string): Promise<ReadonlySet<string>> {
    const { source, signal } = this;
    if (source.kind === 'local' || source.s3.product !== 'mts') return new Set();
    const known = this.#lists.get(bucket);
    if (known !== undefined && monotonicMs() - (known.receivedMs ?? Infinity) < LIST_AGE_MAX_MS) return known.keys;
    const keys: Promise<ReadonlySet<string>> = source.s3
      .lostKeys(bucket, childLocation(source, '').key, signal)
      .then((all) => {
        this.#lists.set(bucket, { keys, receivedMs: monotonicMs() });
        return new Set(all.filter((key) => !key.endsWith('/')));
      });
    this.#lists.set(bucket, { keys });
    return keys;
  }

  /**
   * Call this before the target's entry is removed or overwritten. Returns an Error if the entry must stay, and
   * `absent` if the lookup has shown that the source lacks the name.
   */
  async check(name: string): Promise<Error | 'absent' | undefined> {
    const location = childLocation(this.source, name);
    if (location.kind === 'local' || location.s3.product !== 'mts' || /(?:^|\/)$/.test(location.key)) return undefined;
    const { s3, bucket, key } = location;
    const result = await s3.head(bucket, key, { signal: this.signal, headers: { [CHECK_LOSS_HEADER]: 'true' } }).then(
      () => undefined,
      (error: unknown) => {
        if (!isS3Error(error)) throw error;
        if (isAbsence(error)) return 'absent' as const;
        // Any other refusal, such as for a missing SSE-C key, also stops the copy or the next lookup.
        return error.code === 'XMtsObjectLost' || error.status >= 500 ? error : undefined;
      },
    );
    return (await this.listed(bucket)).has(key) ? new LostKey() : result;
  }
}
