/** What drives say of the pool that they belong to, and whether they say the same. */
import type { FormatJson } from '../../format/index.js';

/** What all drives of a pool have in common, from a format.json of erasure format version 3 with a deployment id. */
export type PoolFormat = Pick<FormatJson, 'isSingle' | 'deploymentId' | 'sets' | 'algorithm'>;

/** A pool as it was given. */
export interface NamedLayout {
  /** As typed. */
  readonly commandLine: string;
  /** What people know each drive by, in the order given. */
  readonly drives: readonly string[];
  /** Drives of an erasure set. */
  readonly setSize: number;
}

/** What one drive answered when its format.json was asked for. */
export type FormatResponse =
  | {
      readonly kind: 'formatted';
      readonly format: PoolFormat;
      readonly driveId: string;
      readonly isEmpty: boolean;
      readonly isRootDevice: boolean;
      /** In words, where format.json is of a release before 2018-08 or was spoilt, and is to be written anew. */
      readonly oldGeneration?: string;
      /** Of a drive whose identity was blanked: the slot that its objects tell. */
      readonly evidence?: SlotPlace;
    }
  | { readonly kind: 'unformatted'; readonly isRootDevice: boolean }
  /** The folder is not there. */
  | { readonly kind: 'missing' }
  /** format.json of a drive without erasure coding, e.g. "FS format version 1 (2016 to 2018)". */
  | { readonly kind: 'old'; readonly generation: string; readonly hint: string }
  | { readonly kind: 'damaged'; readonly reason: string }
  | { readonly kind: 'offline'; readonly reason: string };

/** Place in a pool's table. */
export interface SlotPlace {
  readonly setIndex: number;
  readonly slot: number;
}

/** Table and identity of two formats agree. */
export function sameFormat(one: PoolFormat, other: PoolFormat): boolean {
  return formatKey(one) === formatKey(other);
}

/** The same text for formats that agree. */
export function formatKey(format: PoolFormat): string {
  return JSON.stringify([format.isSingle, format.deploymentId, format.algorithm, format.sets]);
}

export function driveCountOf(format: PoolFormat): number {
  return format.sets.reduce((sum, set) => sum + set.length, 0);
}
