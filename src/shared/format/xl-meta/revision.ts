/**
 * Determines which of two records of one version is newer. A record is the version's metadata in one drive's xl.meta. A
 * change in place, such as new tags, keeps the version's ID and mod time, so those two cannot decide it. Each such
 * change by mts therefore writes the internal metadata `x-minio-internal-mts-revision`, with the value `<number>
 * <digest> <replaced digest>...`. The number rises with the changes.
 *
 * MinIO and earlier releases of mts copy that value unchanged when they change the record. The digest covers the
 * record's other metadata and its data directory, so a digest that does not match reveals a change by one of them.
 */
import { xxh64 } from '../../hash/index.js';
import type { Version } from '../model.js';
import { INLINE_DATA_KEY } from './meta-sys.js';

export const REVISION_KEY = 'x-minio-internal-mts-revision';

/**
 * The maximum length of `Revision.replaced`. Each digest there identifies an earlier record that an offline drive may
 * still hold. If only mts has changed the record, there is just one: the digest of the original record.
 */
const REPLACED_MAX = 8;
const SYNTAX = /^\d{1,15}( [0-9a-f]{1,16})+$/;

export interface Revision {
  /** 0 if mts has never changed the record. */
  readonly number: number;
  /** The digest of the record as it is now. */
  readonly digest: string;
  /**
   * True if mts made the last change, so that `number` identifies this record. False for a version that was never
   * changed, and after a change by MinIO, which leaves the number as it was.
   */
  readonly isNumbered: boolean;
  /** The digests of the version's earlier records for which `isNumbered` was false, the latest first. */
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
