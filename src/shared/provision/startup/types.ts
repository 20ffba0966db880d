/** What a starting server needs to apply its provisioning file, and the parts of the file that it skips. */
import type { ProvisioningFile } from '../file/read.js';
import type { Target } from '../target.js';
import type { FieldPath } from '../types.js';

export interface Start {
  readonly target: Target;
  readonly file: ProvisioningFile;
  /**
   * True for a temporary error. After such an error, no entry is skipped; the server retries the whole file instead.
   */
  readonly isTemporary: (error: unknown) => boolean;
}

export interface Skip {
  /** The skipped field of an entry. If the path names no field, the whole entry is skipped. */
  readonly place: FieldPath;
  readonly cause: 'confirmation' | 'refusal';
  readonly reason: string;
}
