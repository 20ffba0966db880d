/**
 * The order of changes in place, such as new tags, which keep a version's ID and mod time. Each such change by mts
 * writes the internal metadata `x-minio-internal-mts-revision`: `<number> <digest> <replaced digest>...`.
 *
 * MinIO and earlier releases of mts copy that value unchanged when they change the version's record. The digest covers
 * the rest of the record, so a digest that no longer matches reveals such a change.
 */
import { xxh64 } from '../../hash/index.js';
import type { Version } from '../model.js';
import { INLINE_DATA_KEY } from './meta-sys.js';

export const REVISION_KEY = 'x-minio-internal-mts-revision';

/**
 * The most replaced digests to keep. Each is of a record that an offline drive may still hold. If only mts has changed
 * the record, there is just one: that of the original.
 */
const REPLACED_MAX = 8;
const SYNTAX = /^\d{1,15}( [0-9a-f]{1,16})+$/;

export interface Revision {
  /** 0 if mts has never changed the record. */
  readonly number: number;
  /** The digest of the record as it is now. */
  readonly digest: string;
  /** True if mts made the last change. False for a new version, and after a change by MinIO, which raises no number. */
  readonly isNumbered: boolean;
  /** The digests of earlier records that had no number of their own, the latest first. */
  readonly replaced: readonly string[];
}

export function revisionOf(version: Version): Revision {
  const text = Buffer.from(version.metaSys.get(REVISION_KEY) ?? []).toString('latin1');
  const [number = 0, written, ...replaced] = SYNTAX.test(text) ? text.split(' ') : [];
  const digest = digestOf(version);
  return { number: Number(number), digest, isNumbered: written === digest, replaced };
}

export function withRevision<T extends Version>(
  version: T,
  { number, replaced }: Pick<Revision, 'number' | 'replaced'>,
): T {
  const text = [number, digestOf(version), ...[...new Set(replaced)].slice(0, REPLACED_MAX)].join(' ');
  return { ...version, metaSys: new Map(version.metaSys).set(REVISION_KEY, Buffer.from(text, 'latin1')) };
}

/** True if `later` is known to have been written after `earlier`. */
export function supersedes(later: Revision, earlier: Revision): boolean {
  if (!earlier.isNumbered) return later.number > earlier.number && later.replaced.includes(earlier.digest);
  return later.number > earlier.number || (later.number === earlier.number && !later.isNumbered);
}

/** Leaves out the inline flag, which a heal by MinIO can add to the record of one drive. */
function digestOf(version: Version): string {
  const internal = [...version.metaSys]
    .filter(([name]) => name !== REVISION_KEY && name.toLowerCase() !== INLINE_DATA_KEY)
    .map(([name, value]) => JSON.stringify([name, Buffer.from(value).toString('latin1')]));
  const user = version.kind === 'object' ? [...version.metaUser].map((entry) => JSON.stringify(entry)) : [];
  const dataDir = version.kind === 'object' ? version.dataDir : '';
  return xxh64(Buffer.from([dataDir, ...[...internal, ...user].sort()].join())).toString(16);
}
