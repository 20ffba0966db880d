/**
 * The pool format that drives report, and its comparison.
 *
 * The drive table (`sets`) lists the IDs of all drives by erasure set. A slot is a drive's position in its set.
 */
import type { FormatJson } from '../../../shared/format/index.js';

/** What all drives of a pool have in common, from a format.json of erasure format version 3 with a deployment id. */
export type PoolFormat = Pick<FormatJson, 'isSingle' | 'deploymentId' | 'sets' | 'algorithm'>;

/** A pool as specified in the arguments. */
export interface NamedLayout {
  /** The pool's drive arguments, as the operator typed them. */
  readonly commandLine: string;
  /** Display names of the drives, in argument order. */
  readonly drives: readonly string[];
  /** Drives per erasure set. */
  readonly setSize: number;
}

/** The result of reading one drive's format.json. */
export type FormatResponse =
  | {
      readonly kind: 'formatted';
      readonly format: PoolFormat;
      readonly driveId: string;
      readonly isEmpty: boolean;
      readonly isRootDevice: boolean;
      /**
       * Set if format.json must be rewritten, because it predates 2018-08 or its drive ID was erased. The text names
       * the kind of format for messages.
       */
      readonly oldGeneration?: string;
      /** For a drive whose ID a 2025 release of MinIO erased from format.json: the slot derived from its objects. */
      readonly evidence?: SlotPosition;
    }
  | { readonly kind: 'unformatted'; readonly isRootDevice: boolean; readonly totalBytes?: number }
  /** The directory does not exist. */
  | { readonly kind: 'missing' }
  /** format.json of a drive without erasure coding, e.g. "FS format version 1 (2016 to 2018)". */
  | { readonly kind: 'old'; readonly generation: string; readonly hint: string }
  /** RustFS, another S3 server, has used the drive. It keeps its settings elsewhere, so `.minio.sys` is outdated. */
  | { readonly kind: 'rustfs' }
  | { readonly kind: 'damaged'; readonly reason: string }
  | { readonly kind: 'offline'; readonly reason: string };

/** Position in a pool's drive table. */
export interface SlotPosition {
  readonly setIndex: number;
  readonly slot: number;
}

/** True if two formats have the same drive table and identity. */
export function sameFormat(one: PoolFormat, other: PoolFormat): boolean {
  return formatKey(one) === formatKey(other);
}

/** A string that is equal for matching formats. */
export function formatKey(format: PoolFormat): string {
  return JSON.stringify([format.isSingle, format.deploymentId, format.algorithm, format.sets]);
}

export function driveCountOf(format: PoolFormat): number {
  return format.sets.reduce((sum, set) => sum + set.length, 0);
}
