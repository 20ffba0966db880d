/** Reads files on other hosts over SSH. */
export { openSsh, parseSshTarget, type SshFiles, type SshOptions } from './ssh-files.js';
