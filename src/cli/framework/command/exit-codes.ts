/** Exit codes, the same as mc's. */
export const EXIT = {
  ok: 0,
  /** The command or one of its items failed, or the usage was wrong. */
  failed: 1,
  /** Ctrl-C. */
  interrupted: 130,
  /** The reader closed the pipe. */
  brokenPipe: 141,
  /** SIGTERM. */
  terminated: 143,
} as const;

/** Help text for commands that have no other exit codes. */
export const EXIT_HELP = 'Exit status: 0 success, 1 failure, 130 interrupted.';

/** The exit code of `cluster status` tells the cluster's health. 1 means degraded, so a failed command exits with 4. */
export const CLUSTER_EXIT = {
  healthy: 0,
  degraded: 1,
  'no-writes': 2,
  'no-reads': 3,
  /** Unreachable server, rejected request or usage error. */
  unknown: 4,
} as const;

export const CLUSTER_EXIT_HELP =
  'Exit status: 0 healthy, 1 degraded (a drive or node is missing, healing or faulty, or has missed writes; clocks differ; an object is unreadable), 2 ' +
  'below write quorum, 3 below read quorum, 4 status unknown (unknown alias, server unreachable, access denied ' +
  'or invalid usage), 130 interrupted.';
