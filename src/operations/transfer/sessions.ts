/**
 * Persists the progress of large transfers, so that the same command can resume after a crash, kill or network failure.
 * Each transfer has one small file in `<config directory>/transfers/`.
 *
 * The format is JSON Lines. The first line describes the transfer (`SessionHead`); each further line is one finished
 * part (`SessionPart`). A last line truncated by a crash is ignored. If the directory is read-only or full, transfers
 * work but cannot be resumed.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync, appendFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { isProcessRunning } from '../../base/index.js';

/** What makes two transfers the same: the same bytes going to the same place. */
export interface SessionKey {
  readonly kind: 'upload' | 'download';
  /** Absolute path or URL (with version) of the source. */
  readonly source: string;
  readonly target: string;
  readonly sizeBytes: number;
  /** Includes the source's ETag or file state, so it changes when the source changes. */
  readonly stamp: string;
  readonly partSizeBytes: number;
}

interface SessionHead extends SessionKey {
  /** The owning process. No other process resumes the session while it is alive. */
  readonly pid: number;
  /** Uploads: the multipart upload on the server. Downloads: empty. */
  readonly uploadId: string;
}

/** A finished part; for uploads, with the ETag that the server returned. */
interface SessionPart {
  readonly number: number;
  /** For a download, the digest in hex that verifies its bytes. */
  readonly md5: string;
  readonly etag: string;
  readonly checksum: Readonly<Record<string, string>>;
}

/** An open session. All writes are synchronous: they are short, and must not be lost to a kill right after a part. */
export class Session {
  constructor(
    private readonly path: string,
    readonly uploadId: string,
    readonly parts: ReadonlyMap<number, SessionPart>,
  ) {}

  add(part: SessionPart): void {
    succeeds(() => appendFileSync(this.path, `${JSON.stringify(part)}\n`));
  }

  /** The transfer is complete or given up. */
  remove(): void {
    succeeds(() => rmSync(this.path, { force: true }));
  }
}

export class SessionStore {
  constructor(private readonly folder: string) {}

  #path(key: SessionKey): string {
    const identity = [key.kind, key.source, key.target, key.sizeBytes, key.stamp, key.partSizeBytes];
    return join(
      this.folder,
      `${createHash('sha256').update(JSON.stringify(identity)).digest('hex').slice(0, 32)}.jsonl`,
    );
  }

  /**
   * Takes ownership of a session left by an earlier process; returns undefined if there is none. Returns `busy` if that
   * process is still running, in which case its temporary files must not be touched.
   */
  resume(key: SessionKey): Session | 'busy' | undefined {
    const path = this.#path(key);
    const [head, ...parts] = readLines(path);
    if (!isHead(head)) return undefined;
    if (head.pid !== process.pid && isProcessRunning(head.pid)) return 'busy';
    const finished = new Map(parts.filter(isPart).map((part) => [part.number, part]));
    if (!succeeds(() => this.#write(path, { ...head, pid: process.pid }, finished.values()))) return undefined;
    return new Session(path, head.uploadId, finished);
  }

  /** Starts a session, replacing any earlier one. Returns undefined if it cannot be stored. */
  create(key: SessionKey, uploadId: string): Session | undefined {
    const path = this.#path(key);
    if (!succeeds(() => this.#write(path, { ...key, pid: process.pid, uploadId }, []))) return undefined;
    return new Session(path, uploadId, new Map());
  }

  #write(path: string, head: SessionHead, parts: Iterable<SessionPart>): void {
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    const text = [head, ...parts].map((line) => `${JSON.stringify(line)}\n`).join('');
    const temporary = `${path}.${process.pid}`;
    writeFileSync(temporary, text, { mode: 0o600 });
    renameSync(temporary, path);
  }
}

function succeeds(change: () => void): boolean {
  try {
    change();
    return true;
  } catch {
    return false;
  }
}

function readLines(path: string): unknown[] {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch {
    return [];
  }
  const lines: unknown[] = [];
  for (const line of text.split('\n')) {
    try {
      if (line !== '') lines.push(JSON.parse(line));
    } catch {
      break;
    }
  }
  return lines;
}

function isHead(value: unknown): value is SessionHead {
  const head = value as Partial<SessionHead> | null | undefined;
  return typeof head === 'object' && typeof head?.pid === 'number' && typeof head.uploadId === 'string';
}

function isPart(value: unknown): value is SessionPart {
  const part = value as Partial<SessionPart> | null;
  return (
    typeof part === 'object' &&
    Number.isInteger(part?.number) &&
    /^[0-9a-f]{0,64}$/.test(part?.md5 ?? '-') &&
    typeof part?.etag === 'string' &&
    typeof part.checksum === 'object'
  );
}
