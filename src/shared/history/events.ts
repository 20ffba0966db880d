/**
 * The types in which clients receive the history: the cluster's stored log of problems, node starts and stops, jobs,
 * administrative changes and deletions. Each node stores its own entries, which are merged into events when they are
 * read. This file has no imports, so the web console can use it.
 *
 * Times are milliseconds since 1970, by the median of the nodes' clocks. Names come from users and may hold any
 * character, so code that displays them must escape them.
 */

export const EVENT_KINDS = ['problem', 'node', 'job', 'admin', 'objects'] as const;
export type EventKind = (typeof EVENT_KINDS)[number];

/** What an event is about. A `HistoryQuery` can filter by most of these fields. */
export interface Subjects {
  /**
   * The user who acted; for an access key or session, its parent user. If `Actor.service` is set, that service's name.
   */
  readonly user?: string | undefined;
  /** The client's IP address. */
  readonly address?: string | undefined;
  readonly bucket?: string | undefined;
  /** For deletions: the prefix that all deleted keys share. For a single key, that key. */
  readonly prefix?: string | undefined;
  /** `host:port`: the node that the event is about, or that served the request. */
  readonly node?: string | undefined;
  /** The drive's endpoint: a path, or a URL in a cluster. */
  readonly drive?: string | undefined;
  readonly job?: string | undefined;
}

export interface Actor {
  /**
   * Set if no user acted, but the server itself, another site or an anonymous client. It distinguishes such a service
   * from a user of the same name.
   */
  readonly service?: 'lifecycle' | 'replication' | 'provisioning' | 'anonymous' | undefined;
  /** The access key that signed the request, if that is not the user's own name or a temporary credential. */
  readonly accessKey?: string | undefined;
}

export interface ProblemFacts extends Subjects {
  readonly kind: 'problem';
  /** The code of the health check. */
  readonly check: string;
  /**
   * The node, drive, erasure set, object or target that has the problem; empty if the problem is about none of them.
   */
  readonly subject: string;
  readonly severity: 'critical' | 'warning';
  /**
   * The subject's state. It is the ID of a phrase in health/status/phrases.ts, such as `offline`, `slow` or
   * `percentFull`, or else `cutOff` (a node reaches too few others) or `brokenLink` (two nodes cannot reach each
   * other).
   */
  readonly condition: string;
  /**
   * The problem as an English clause, such as `the drive is offline`. It is shown if there is no phrase for
   * `condition`.
   */
  readonly cause: string;
  /** The server's explanation, such as `input/output error`; may be empty. */
  readonly detail: string;
}

export interface NodeFacts extends Subjects {
  readonly kind: 'node';
  /** An `unclean-end` event has the time of the next start, which detected it. */
  readonly action: 'start' | 'stop' | 'unclean-end';
  readonly version: string;
  /** For `unclean-end`: the time of the node's last entry before it ended. */
  readonly lastSeenMs?: number | undefined;
}

export interface JobFacts extends Subjects {
  readonly kind: 'job';
  readonly jobKind: string;
  readonly description: string;
  readonly state: 'running' | 'completed' | 'failed' | 'canceled';
  /** The number of object versions that the job has processed. */
  readonly done?: number | undefined;
  readonly failed?: number | undefined;
  readonly bytes?: number | undefined;
  readonly error?: string | undefined;
}

export interface AdminFacts extends Subjects, Actor {
  readonly kind: 'admin';
  /** The name of the admin call or S3 operation, such as `AttachPolicy` or `PutBucketPolicy`. */
  readonly action: string;
  /**
   * What was changed, never a secret. Common keys: `user`, `group`, `policy`, `accessKey`, `status`, `setting`, `name`.
   * `PutBucketPolicy` has `public`, which is `read`, `write`, `read-write` or `none`. Lists are joined with commas.
   */
  readonly details: Readonly<Record<string, string>>;
}

export interface DeletionFacts extends Subjects, Actor {
  readonly kind: 'objects';
  /** How many of the deletions (the event's `count`) only added a delete marker, so that the data can be recovered. */
  readonly markers: number;
  /** The bucket or prefix was removed with all its content, which was not counted. */
  readonly isForced?: true | undefined;
}

export type Facts = ProblemFacts | NodeFacts | JobFacts | AdminFacts | DeletionFacts;

interface Occurrence {
  /** The same in every response, even after the event has ended or its `count` has grown. */
  readonly id: string;
  readonly startMs: number;
  /** Absent for an event without a duration, and while a problem or job lasts. */
  readonly endMs?: number | undefined;
  /** The problem was gone when its node started again, so it ended at `endMs` or earlier. */
  readonly isEndUnobserved?: true | undefined;
  /**
   * For deletions, the number of objects or versions. For other kinds, how often the event happened: 1 unless
   * `isSummed`.
   */
  readonly count: number;
  /** Many similar events in a short time were merged into this one. Fields and details that differed are left out. */
  readonly isSummed?: true | undefined;
}

export type ProblemEvent = ProblemFacts & Occurrence;
export type NodeEvent = NodeFacts & Occurrence;
export type JobEvent = JobFacts & Occurrence;
export type AdminEvent = AdminFacts & Occurrence;
export type DeletionEvent = DeletionFacts & Occurrence;
export type HistoryEvent = ProblemEvent | NodeEvent | JobEvent | AdminEvent | DeletionEvent;

/** A sample of the used space. It is taken once a day, at a time when all drives respond. */
export interface DailySample {
  readonly timeMs: number;
  /** Raw bytes of the drives, with parity. Decommissioned pools are left out. `pool` is zero-based. */
  readonly pools: readonly { readonly pool: number; readonly usedBytes: number; readonly totalBytes: number }[];
  /** The 20 largest buckets, with the bytes of their objects. Empty until the scanner has counted them. */
  readonly buckets: readonly { readonly bucket: string; readonly bytes: number }[];
}

/** An event matches if it overlaps the period and has every given field. */
export interface HistoryQuery {
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
  readonly kinds?: readonly EventKind[] | undefined;
  /** Matches the actor, the access key, and the user whom an administrative change is about. */
  readonly user?: string | undefined;
  readonly bucket?: string | undefined;
  readonly node?: string | undefined;
  readonly drive?: string | undefined;
  readonly job?: string | undefined;
}

/** The most events in one response. If more match, it has the newest. */
export const EVENTS_MAX = 10_000;

export interface HistoryResponse {
  /** By `startMs`, oldest first. */
  readonly events: readonly HistoryEvent[];
  /** True if older events match too, but were left out because of `EVENTS_MAX`. */
  readonly isTruncated: boolean;
  /** One for each day, oldest first, whatever the query. */
  readonly samples: readonly DailySample[];
  /**
   * The nodes that could not be queried, so that their entries are missing. If the history was read directly from the
   * drives, without a server, these are the unreadable drives.
   */
  readonly unreachable: readonly { readonly node: string; readonly reason: string }[];
  readonly nowMs: number;
}

/** The part of the history that the admin API's server info includes, as `mts.history`. The nodes keep it in memory. */
export interface RecentHistory {
  /** The ongoing problems, which have no `endMs`, and those that ended in the last 24 hours. Oldest first. */
  readonly problems: readonly ProblemEvent[];
  /** The samples of the last 30 days, oldest first. */
  readonly samples: readonly DailySample[];
  readonly nowMs: number;
}
