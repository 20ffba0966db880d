/** The versioning of a key at the moment of a change. */
import type { Versioning } from '../../../shared/bucket/index.js';

/**
 * A function if versioning can change during the request. It is called under the object's lock: a request that began
 * before versioning was enabled must not overwrite or delete a version afterwards.
 */
export type KeyVersioning = Versioning | (() => Promise<Versioning>);

export function currentVersioning(versioning: KeyVersioning): Versioning | Promise<Versioning> {
  return typeof versioning === 'function' ? versioning() : versioning;
}
