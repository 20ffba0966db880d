/**
 * This node's history: entries about admin changes, object deletions, problems (failed health checks), jobs, its starts
 * and stops, and daily samples of used space. Recording changes only memory; `Storage` saves it shortly afterwards.
 * When too many entries arrive in a day, similar ones are merged into a sum: one entry that counts them (entry-log.ts).
 */
import type { JobStatus } from '../../engine/jobs/index.js';
import { sum, type Random } from '../../shared/base/index.js';
import {
  addFolder,
  FOLDERS_MAX,
  type DailySample,
  type Entry,
  type EntryKind,
  type JobFacts,
} from '../../shared/history/index.js';
import type { ClusterTime } from './cluster-time.js';
import type { Logs } from './drive-copy.js';
import { EntryLog, type NewEntry } from './entry-log.js';
import { BatchingRecorder, deletionsKey, limited, type Batch, type Deletions } from './recorder.js';
import { Storage, type StorageOptions } from './storage.js';

const DAY_MS = 86_400_000;
/**
 * Deletions by the same user in the same bucket share an entry. A new entry begins after a pause of `DELETION_GAP_MS`,
 * or when the entry is `DELETION_SPAN_MS` old.
 */
const DELETION_GAP_MS = 5 * 60_000;
const DELETION_SPAN_MS = 3_600_000;
/** The most ended problems that `recentProblems` returns. */
const RECENT_PROBLEMS_MAX = 100;

interface HistoryOptions extends StorageOptions {
  /** `host:port` of this node. */
  readonly node: string;
  readonly isDistributed: boolean;
  readonly version: string;
  readonly time: Pick<ClusterTime, 'now' | 'fromOwn'>;
  readonly random: Random;
}

type Added = Pick<Entry, 'facts'> & Partial<Pick<Entry, 'startMs' | 'endMs' | 'count' | 'links' | 'folders' | 'run'>>;

export class History {
  readonly recorder = new BatchingRecorder((batch) => this.receive(batch));
  readonly #logs: Logs = {
    admin: new EntryLog('admin'),
    objects: new EntryLog('objects'),
    problem: new EntryLog('problem'),
    job: new EntryLog('job'),
    node: new EntryLog('node'),
    sample: new EntryLog('sample'),
  };
  readonly #storage: Storage;
  readonly #writer: string;
  /** Identifies this run of the node, from its start to its stop. The IDs of the run's entries start with it. */
  readonly #run: string;
  #count = 0;
  #start: Entry | undefined;
  /** The entries that further deletions may extend, the oldest first. */
  readonly #deleting = new Map<string, Entry>();

  constructor(private readonly options: HistoryOptions) {
    this.#storage = new Storage(this.#logs, options);
    this.#writer = options.isDistributed ? options.node : '';
    this.#run = Buffer.from(options.random.bytes(9)).toString('base64url');
  }

  now(): number {
    return this.options.time.now();
  }

  /**
   * Reads the stored entries, and records this start. For an earlier start without a recorded stop, as after a crash,
   * it also records an `unclean-end`.
   */
  async open(): Promise<void> {
    const { node, version, isReadOnly } = this.options;
    await this.#storage.load();
    if (isReadOnly) return;
    for (const start of this.own('node')) {
      if (start.run === undefined || start.facts.kind !== 'node') continue;
      const earlier = this.own().filter(({ id }) => id.startsWith(`${start.run}.`));
      const lastSeenMs = earlier.reduce((ms, entry) => Math.max(ms, entry.endMs ?? entry.startMs), start.startMs);
      this.#recordEnd(start, { ...start.facts, action: 'unclean-end', lastSeenMs });
    }
    this.#start = this.add({ facts: { kind: 'node', action: 'start', node, version }, run: this.#run });
    await this.#storage.open();
  }

  async close(): Promise<void> {
    const { node, version } = this.options;
    if (this.#start === undefined) return;
    await this.recorder.flush();
    this.#recordEnd(this.#start, { kind: 'node', action: 'stop', node, version });
    await this.#storage.close();
  }

  /** All entries, or those of one kind. This includes other nodes' entries if one of their drives was moved here. */
  entries(kind?: EntryKind): Entry[] {
    return (kind === undefined ? Object.values(this.#logs) : [this.#logs[kind]]).flatMap((log) => log.entries());
  }

  /** The entries that this node created. It may change only these. */
  own(kind?: EntryKind): Entry[] {
    return this.entries(kind).filter(({ writer }) => writer === this.#writer);
  }

  /** The problems that are ongoing, and the latest of those that ended in the past 24 hours. */
  recentProblems(): Entry[] {
    const sinceMs = this.now() - DAY_MS;
    const recent = this.own('problem').filter(({ endMs = Infinity }) => endMs >= sinceMs);
    const ended = recent.filter(({ endMs }) => endMs !== undefined).slice(-RECENT_PROBLEMS_MAX);
    return [...recent.filter(({ endMs }) => endMs === undefined), ...ended];
  }

  /** Returns the stored entry. If the day has too many entries, that is the sum into which this one was merged. */
  add(added: Added): Entry {
    const nowMs = this.now();
    const id = `${this.#run}.${(++this.#count).toString(36).padStart(4, '0')}`;
    const day = Math.floor(nowMs / DAY_MS);
    const entry: NewEntry = { id, writer: this.#writer, day, startMs: nowMs, count: 1, ...added };
    this.#storage.changed();
    return this.#logs[added.facts.kind].add(entry);
  }

  change(entry: Entry, changes: Partial<Entry>): void {
    this.#logs[entry.facts.kind].changed(Object.assign(entry, changes));
    this.#storage.changed();
  }

  receive({ changes, deletions }: Batch): void {
    const { node } = this.options;
    for (const some of deletions) this.#addDeletions(some);
    for (const { by, ...change } of changes) {
      // If the change names a node or drive, the entry is about that node or drive, whichever node served the request.
      const { drive, node: subject = node } = change.details;
      this.add({ facts: { kind: 'admin', ...by, ...change, node: subject, ...(drive !== undefined && { drive }) } });
    }
  }

  /**
   * Records that a job runs or has ended, unless that is recorded already. Its start and its end may be recorded by
   * different nodes.
   * @param run identifies this attempt of the job
   */
  job(run: string, status: JobStatus, subjects: Pick<JobFacts, 'user' | 'drive' | 'node'>): void {
    const { id, kind, description, done, failed, error } = status;
    const state = status.state === 'canceling' ? 'running' : status.state;
    const result = {
      done: done.objects,
      failed: failed.objects,
      bytes: done.bytes,
      error: limited(error) || undefined,
    };
    const common = {
      kind: 'job',
      job: id,
      jobKind: kind,
      description: limited(description),
      state,
      ...subjects,
    } as const;
    const known = this.own('job').find(({ links, sum: isSum }) => isSum === undefined && links?.includes(run));
    if (state === 'running') {
      if (known === undefined) this.add({ facts: common, links: [run] });
      return;
    }
    const ended = { facts: { ...common, ...result }, endMs: this.now() };
    if (known !== undefined) return known.endMs === undefined ? this.change(known, ended) : undefined;
    // This node has no entry for the job's start: another node recorded it, or the job ended before it was seen
    // running. Only a drive's rebuild takes its start time from the status; for other jobs, this entry marks just the
    // end.
    const startMs = subjects.drive === undefined ? ended.endMs : this.options.time.fromOwn(status.startedMs);
    this.add({ ...ended, startMs, links: [run] });
  }

  /**
   * Keeps each day's first sample of used space. If that sample lists no buckets, because the scanner had not counted
   * them yet, the day's first sample with buckets replaces it.
   */
  sample(sample: DailySample): void {
    const facts = { kind: 'sample', ...sample } as const;
    const dayOf = (ms: number): number => Math.floor(ms / DAY_MS);
    const known = this.own('sample').find(({ startMs }) => dayOf(startMs) === dayOf(sample.timeMs));
    if (known === undefined) this.add({ facts, startMs: sample.timeMs });
    else if (known.facts.kind === 'sample' && known.facts.buckets.length === 0 && sample.buckets.length > 0)
      this.change(known, { facts });
  }

  #recordEnd(start: Entry, facts: Entry['facts']): void {
    this.add({ facts, links: [`${start.run}.end`] });
    this.change(start, { run: undefined });
  }

  #addDeletions({ by, bucket, folders }: Deletions): void {
    const nowMs = this.now();
    for (const [key, { startMs }] of this.#deleting) {
      if (Math.abs(nowMs - startMs) < DELETION_SPAN_MS) break;
      this.#deleting.delete(key);
    }
    const key = deletionsKey(by, bucket);
    const count = sum(folders.map((folder) => folder.count));
    const known = this.#deleting.get(key);
    if (known?.folders !== undefined && nowMs - (known.endMs ?? 0) < DELETION_GAP_MS) {
      const countMax = this.#logs.objects.hasRoom(known.day) ? FOLDERS_MAX : known.folders.length;
      for (const folder of folders) addFolder(known.folders, folder, countMax);
      return this.change(known, { endMs: nowMs, count: known.count + count });
    }
    const facts = { kind: 'objects', ...by, bucket, node: this.options.node, markers: 0 } as const;
    const entry = this.add({ facts, folders, count, endMs: nowMs });
    this.#deleting.delete(key);
    if (entry.sum === undefined) this.#deleting.set(key, entry);
  }
}
