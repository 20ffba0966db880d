/**
 * sftp: an SFTP server in front of the S3 API. It never accesses objects directly: each operation is an S3 request that
 * is signed with the user's credentials, so authorization, events, logs, quotas and encryption are those of S3. `ssh/`
 * has connections and logins, `protocol/` the SFTP packets, and `files/` the file operations. Loaded only with
 * `--sftp`.
 */
export { readSftpSettings, type SftpSettings } from './settings.js';
export { listenForSftp } from './ssh/listener.js';
