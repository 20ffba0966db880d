/** MinIO stores both `a` and `a/b`, but does not list `a/b` while `a` has a version or a delete marker. */
import { getOrInsert, shell, UsageError } from '../../../shared/base/index.js';
import { isS3Error, isTransient } from '../../../shared/client/index.js';
import { hasPrefix, locationName, remoteAt, type Location, type RemoteLocation } from './location.js';

const ANSWERS_MAX = 10_000;

export const isOnMinio = (location: Location): location is RemoteLocation =>
  location.kind === 'remote' && location.s3.product === 'minio';

export const hiddenBy = (file: Location): UsageError =>
  new UsageError(
    `MinIO would not list the copy while \`${locationName(file)}\` is an object or has versions, so a restore would omit the copy.`,
    `Save what you need of that object, and run: ${shell`mts rm --versions --force ${locationName(file)}`}`,
  );

export const hiding = (file: Location): UsageError =>
  new UsageError(
    `With this copy, MinIO would no longer list the objects below \`${locationName(file)}/\`.`,
    'Move or remove those objects, or exclude the file.',
  );

/**
 * Detects writes that would leave an object unlisted on MinIO. The lookups of versioning and of parent keys are cached.
 * If the server denies a lookup, the write is allowed.
 */
export class HiddenKeys {
  readonly #answers = new Map<string, Promise<boolean>>();

  constructor(private readonly signal: AbortSignal) {}

  /** Throws UsageError if MinIO would not list a new object at `target`, or would stop listing the keys below it. */
  async refuse(target: Location): Promise<void> {
    if (target.kind === 'local' || (await target.s3.identify(this.signal)) !== 'minio') return;
    const file = await this.fileAbove(target);
    if (file !== undefined) throw hiddenBy(file);
    if (await this.hasKeysBelow(target)) throw hiding(target);
  }

  hasKeysBelow(target: RemoteLocation): Promise<boolean> {
    return target.key.endsWith('/') ? Promise.resolve(false) : hasPrefix(target, `${target.key}/`, this.signal);
  }

  hasVersioning({ s3, bucket }: RemoteLocation): Promise<boolean> {
    return this.#ask(bucket, async () => (await s3.versioningOf(bucket)) !== '');
  }

  /** Finds an object or delete marker whose key is a parent directory of `target`: `a` or `a/b` for `a/b/c`. */
  async fileAbove(target: RemoteLocation): Promise<Location | undefined> {
    const [{ s3, bucket, key }, { signal }] = [target, this];
    const keys = [...key.matchAll(/(?<=[^/])\//g)].map(({ index }) => key.slice(0, index));
    const found = keys.map((each) =>
      this.#ask(`${bucket}/${each}`, () => s3.head(bucket, each, { signal }).then(Boolean)),
    );
    const file = keys[(await Promise.all(found)).indexOf(true)];
    return file === undefined ? undefined : remoteAt(target, bucket, file);
  }

  #ask(id: string, request: () => Promise<boolean>): Promise<boolean> {
    if (this.#answers.size >= ANSWERS_MAX) this.#answers.clear();
    return getOrInsert(this.#answers, id, () =>
      request().catch((error: unknown) => {
        if (isS3Error(error) && !isTransient(error)) return error.isDeleteMarker;
        this.#answers.delete(id);
        throw error;
      }),
    );
  }
}
