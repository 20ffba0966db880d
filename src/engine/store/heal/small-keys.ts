/**
 * Identifies small keys: objects with few versions and little data, all of it inline in xl.meta. The rebuild of a drive
 * heals many of them at once, so that they share network messages, round trips and disk syncs. Each file still needs
 * its own fsync: Node.js has no `syncfs`, and a file must be durable before its rename.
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
