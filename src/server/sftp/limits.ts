/** The limits of the SFTP server, which docs/guides/sftp.md states. */
const MIB = 1024 * 1024;

export const LIMITS = {
  /** Per node. */
  connections: 1024,
  /** Connections from one address that have not logged in. */
  loginsPerAddress: 128,
  /** The time that a client has to log in, as in OpenSSH and MinIO. */
  loginMs: 120_000,
  /** Per connection. The limit is high because each key that a client's SSH agent offers counts as an attempt. */
  loginAttempts: 20,
  /** The longest user name or password. */
  loginBytes: 1024,
  /** Per connection, as in OpenSSH. */
  sessions: 10,
  handlesPerSession: 128,
  handlesPerNode: 2048,
  /** The largest SFTP packet, as in OpenSSH. */
  packetBytes: 256 * 1024,
  /** The data of one read or write. It is less than `packetBytes`, to leave space for the packet's header. */
  dataBytes: 255 * 1024,
  pathBytes: 4096,
  /** The bytes of writes that arrived out of order and wait for earlier ones. */
  reorderBytesPerFile: 32 * MIB,
  reorderBytesPerNode: 256 * MIB,
  /** The unwritten bytes of one sparse file. They are stored as zeros. */
  holeBytes: 1024 * MIB,
  /** An upload that gets no write for this long is discarded. */
  uploadIdleMs: 15 * 60_000,
  /** Objects in a directory that is renamed. */
  renamedObjects: 10_000,
  /** The bytes queued in one direction. Only a client that ignores SSH flow control reaches this limit. */
  backlogBytes: 8 * MIB,
} as const;

/** What all sessions of a node hold together. */
export interface NodeUsage {
  handles: number;
  reorderBytes: number;
}
