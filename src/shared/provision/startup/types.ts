/** What a starting server needs to apply its provisioning file, and the parts of the file that it skips. */
import type { ProvisioningFile } from '../file/read.js';
import type { Target } from '../target.js';
import type { FieldPath } from '../types.js';

export interface Start {
  readonly target: Target;
  readonly file: ProvisioningFile;
  /** True for a temporary error. It skips no entry: the server applies the whole file again instead. */
  readonly isTemporary: (error: unknown) => boolean;
}

export interface Skip {
  /** Without a field, the whole entry is skipped. */
  readonly place: FieldPath;
  readonly cause: 'confirmation' | 'refusal';
  readonly reason: string;
}
