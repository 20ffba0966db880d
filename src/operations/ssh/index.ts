/** Reads files on other hosts over SSH. */
export { openSsh, parseSshTarget, type SshFiles, type SshOptions, type SshTarget } from './ssh-files.js';
