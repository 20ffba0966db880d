/** Keeps other local users out of the directories that hold objects, secret keys and queued records. */
import { IS_WINDOWS } from './paths.js';

/**
 * The mode of every directory that mts creates on a drive. The umask still decides what the group may do: a backup
 * group reads the drives, and on OpenShift the group writes them, because a pod's user ID can change.
 */
export const DRIVE_DIRECTORY_MODE = 0o770;

/** True if users other than the owner and the group can enter a directory. On Windows, modes do not show that. */
export const admitsOthers = (mode: number): boolean => !IS_WINDOWS && (mode & 0o001) !== 0;
