/**
 * Identifies small keys. A rebuild heals many of them at once, so that they share messages, round trips and syncs. One
 * sync for a whole batch is not possible: Node.js has no `syncfs`, and each file must be durable before its rename.
 */
import type { SetKey } from '../list/set-keys.js';
import { storedAs } from '../repair/heal-items.js';

const VERSIONS_MAX = 8;
const BYTES_MAX = 128 * 1024;

/** True if the heal of the key, as it was listed, needs little memory and opens no part files. */
export function isSmall({ versions }: SetKey): boolean {
  if (versions.length === 0 || versions.length > VERSIONS_MAX) return false;
  if (!versions.every(({ header }) => header.isInline || header.type === 'delete-marker')) return false;
  return versions.reduce((sum, entry) => sum + (storedAs(entry)?.size ?? 0), 0) <= BYTES_MAX;
}
