/** Errors in policy documents, with the path of the offending value. */
import { StorageError } from '../base/index.js';
import { SchemaError } from '../encoding/index.js';

type Path = SchemaError['path'];

export class PolicyError extends StorageError {
  constructor(readonly detail: SchemaError) {
    super('policy-invalid', detail.message);
  }
}

export function refuse(problem: string, ...path: Path): never {
  throw new PolicyError(new SchemaError(problem, path));
}

/** Calls `read`, which parses the part of a document at `path`, and prepends `path` to the path of its PolicyError. */
export function within<T>(path: Path, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof PolicyError) refuse(error.detail.problem, ...path, ...error.detail.path);
    throw error;
  }
}
