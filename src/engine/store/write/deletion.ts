/** Request and result helpers that `delete.ts` (one deletion) and `delete-versions.ts` (several versions) share. */
import { isPurged, type Version } from '../../../shared/format/index.js';
import type { ObjectRef } from '../context.js';
import type { DeleteOptions, DeleteResult } from '../types.js';
import type { ChangeRecorder } from './change-recorder.js';
import type { RemovalObserver } from './removed-bytes.js';
import type { KeyVersioning } from './versioning.js';

export interface VersionedDelete extends DeleteOptions, RemovalObserver {
  readonly versioning: KeyVersioning;
  readonly recorder?: ChangeRecorder;
  /**
   * Resolves to true if the key is excluded from the bucket's versioning. Deleting such a key writes a delete marker
   * only if the key has versions other than the null version, which the marker must hide.
   */
  readonly isLeftOut?: () => Promise<boolean>;
}

export interface Deletion {
  readonly ref: ObjectRef;
  readonly options: VersionedDelete;
}

export const WAS_MISSING = { wasMissing: true } as const;

/** @param found the version that had this ID before the deletion */
export function resultOf(versionId: string, found: Version | undefined): DeleteResult {
  if (found === undefined || isPurged(found.metaSys)) return { isDeleteMarker: false, versionId, ...WAS_MISSING };
  return { isDeleteMarker: found.kind === 'delete-marker', versionId };
}
