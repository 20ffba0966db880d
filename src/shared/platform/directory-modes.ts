/** Keeps other local users out of the directories that hold objects, secret keys and queued events. */
import { IS_WINDOWS } from './paths.js';

/**
 * The mode of every directory that mts creates on a drive. It includes the group, so that the umask decides what the
 * group may do. Some setups need that: backup software may read the drives through the group, and on OpenShift mts
 * itself writes through the group, because a pod's user ID can change.
 */
export const DRIVE_DIRECTORY_MODE = 0o770;

/** True if users other than the owner and the group can enter a directory. On Windows, modes do not show that. */
export const admitsOthers = (mode: number): boolean => !IS_WINDOWS && (mode & 0o001) !== 0;
