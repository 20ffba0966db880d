/**
 * What a reader of the history gets. This file has no imports, so the console can use it.
 *
 * Times are milliseconds since 1970, by the median of the nodes' clocks. Names come from users and may hold any
 * character, so a view must escape them.
 */

export const EVENT_KINDS = ['problem', 'node', 'job', 'admin', 'objects'] as const;
export type EventKind = (typeof EVENT_KINDS)[number];

/** What an event is about. Views filter by these fields. */
export interface Subjects {
  /** The user who acted: the parent of an access key or session. For `Actor.service`, the name of that service. */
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
  /** Set if the server acted by itself or for another site. It tells the service from a user of the same name. */
  readonly service?: 'lifecycle' | 'replication' | 'provisioning' | 'anonymous' | undefined;
  /** The access key that signed the request, if that is not the user's own name or a temporary credential. */
  readonly accessKey?: string | undefined;
}

export interface ProblemFacts extends Subjects {
  readonly kind: 'problem';
  /** The code of the health check. */
  readonly check: string;
  /** The first of `Problem.subjects` when the check is evaluated per subject; empty if it has none. */
  readonly subject: string;
  readonly severity: 'critical' | 'warning';
  /** The ID of the status's phrase for the state, such as `offline`, `slow` or `percentFull`; `cutOff` or `brokenLink`. */
  readonly condition: string;
  /** The status's English clause, such as `the drive is offline`, for conditions that a view has no words for. */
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
  /** Counts versions. */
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
  /** How many of `count` only added a delete marker, so that the data can be recovered. */
  readonly markers: number;
  /** The bucket or prefix was removed with all its content, which was not counted. */
  readonly isForced?: true | undefined;
}

export type Facts = ProblemFacts | NodeFacts | JobFacts | AdminFacts | DeletionFacts;

interface Occurrence {
  /** The same in every response, also after the event has ended or grown. */
  readonly id: string;
  readonly startMs: number;
  /** Absent for an instant, and while a problem or job lasts. */
  readonly endMs?: number | undefined;
  /** The problem was gone when its node started again, so it ended at `endMs` or earlier. */
  readonly isEndUnobserved?: true | undefined;
  /** Deleted objects or versions. For other kinds, how often it happened, which is 1 unless `isSummed`. */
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

/** Taken once a day, when all drives respond. */
export interface DailySample {
  readonly timeMs: number;
  /** Raw bytes of the drives, with parity. Decommissioned pools are left out. `pool` is zero-based. */
  readonly pools: readonly { readonly pool: number; readonly usedBytes: number; readonly totalBytes: number }[];
  /** The 20 largest, in bytes of objects. Empty until the scanner has counted them. */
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

/** A response has the newest events up to this number. */
export const EVENTS_MAX = 10_000;

export interface HistoryResponse {
  /** By `startMs`, oldest first. */
  readonly events: readonly HistoryEvent[];
  /** Older events match too, beyond `EVENTS_MAX`. */
  readonly isTruncated: boolean;
  /** One for each day, oldest first, whatever the query. */
  readonly samples: readonly DailySample[];
  /** The nodes that could not be asked, whose entries are missing. Without a server: the unreadable drives. */
  readonly unreachable: readonly { readonly node: string; readonly reason: string }[];
  readonly nowMs: number;
}

/** What the admin info has of the history, as `mts.history`. It comes from the nodes' memory. */
export interface RecentHistory {
  /** The problems that last, without `endMs`, and those that ended within 24 hours. Oldest first. */
  readonly problems: readonly ProblemEvent[];
  /** Of the last 30 days, oldest first. */
  readonly samples: readonly DailySample[];
  readonly nowMs: number;
}
