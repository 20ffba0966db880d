/**
 * Identifies the process that owns a temporary file or the record of a resumable transfer, by a tag in the file's name.
 * A process ID means something only in its own PID namespace, so a tag also names that namespace, and is unique among
 * containers and machines that share a directory.
 */
import { hash, randomBytes } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { isProcessRunning } from '../../../../shared/base/index.js';

/** `unknown` is an owner in another container, on another machine or from before a reboot. */
export type OwnerState = 'running' | 'ended' | 'unknown';

/** A tag has four fields: a hash of the namespace, the process ID, a random number per process, and a counter. */
export const TAG_PATTERN = '[0-9a-f]{12}-\\d+-[0-9a-f]{8}-\\d+';

/**
 * A file that has not been written for this long counts as abandoned even if its owner seems to be running, because
 * another process may have got that process ID.
 */
export const ABANDONED_MS = 3_600_000;

let self: { readonly namespace: string; readonly prefix: string } | undefined;
let tagCount = 0;
const released = new Set<string>();

function identity(): NonNullable<typeof self> {
  if (self !== undefined) return self;
  let place: string;
  try {
    place = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8') + readlinkSync('/proc/self/ns/pid');
  } catch {
    place = process.getBuiltinModule('node:os').hostname();
  }
  const namespace = hash('sha256', place).slice(0, 12);
  return (self = { namespace, prefix: `${namespace}-${process.pid}-${randomBytes(4).toString('hex')}-` });
}

/** A tag that no other file has. */
export const newTag = (): string => `${identity().prefix}${++tagCount}`;

/** Makes the owner of this tag count as `ended`, so that a later transfer in this process can take over its file. */
export const releaseTag = (tag: string): void => void released.add(tag);

export function ownerState(tag: string): OwnerState {
  const { namespace, prefix } = identity();
  if (tag.startsWith(prefix)) return released.has(tag) ? 'ended' : 'running';
  const [place, pid] = tag.split('-');
  if (place !== namespace) return 'unknown';
  return Number(pid) !== process.pid && isProcessRunning(Number(pid)) ? 'running' : 'ended';
}
