/** The versioning of a key at the moment of a change. */
import type { Versioning } from '../../../shared/bucket/index.js';

/**
 * The versioning state, or a function that reads it if the state can change during the request. The function is called
 * under the object's lock, so that a request that began before versioning was enabled does not overwrite or delete a
 * version afterwards.
 */
export type KeyVersioning = Versioning | (() => Promise<Versioning>);

export function currentVersioning(versioning: KeyVersioning): Versioning | Promise<Versioning> {
  return typeof versioning === 'function' ? versioning() : versioning;
}
