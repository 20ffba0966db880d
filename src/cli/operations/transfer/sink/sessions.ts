/**
 * Records unfinished multipart uploads and ranged downloads, so that the next transfer to the same target resumes or
 * removes them. Each has one small file in `<config directory>/transfers/`, named after its target and its owner.
 *
 * The format is JSON Lines. The first line describes the transfer (`SessionHead`); each further line is one finished
 * part (`SessionPart`). A line truncated by a crash is ignored. If the directory is read-only or full, transfers
 * work but cannot be resumed.
 *
 * A session is one such record. Its owner is the process that runs the transfer, which a tag in the file name
 * identifies.
 */
import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from '../../../../shared/platform/index.js';
import { getOrInsert } from '../../../../shared/base/index.js';
import type { Segment } from '../body-digest.js';
import type { PartRange } from '../parts.js';
import type { Source } from '../source/source.js';
import { ABANDONED_MS, newTag, ownerState, releaseTag, TAG_PATTERN } from './owner.js';

const SESSION_NAME = new RegExp(`^([0-9a-f]{32})\\.(${TAG_PATTERN})\\.jsonl$`);

interface SessionHead {
  /** From `sessionStamp`; empty if the transfer cannot be resumed. */
  readonly stamp: string;
  /** The upload ID, or the path of the temporary file. */
  readonly handle: string;
}

export interface SessionPart {
  readonly number: number;
  readonly segment: Segment;
  /** Uploads only: the part's ETag and, in `checksum`, its checksum element. CompleteMultipartUpload needs both. */
  readonly etag?: string;
  readonly checksum?: Readonly<Record<string, string>> | undefined;
}

/**
 * A hash that is equal for two transfers that write the same bytes in the same ranges with the same `settings`. Empty
 * if the transfer cannot be resumed: it has only one range, or a change of the source could not be detected.
 */
export const sessionStamp = (source: Source, ranges: readonly PartRange[], settings: unknown = ''): string =>
  source.state === '' || ranges.length === 1
    ? ''
    : hash('sha256', JSON.stringify([source.name, source.state, source.digests, ranges, settings]));

/** An open session. All writes are synchronous: they are short, and must not be lost to a kill right after a part. */
export class Session {
  constructor(
    private readonly path: string,
    readonly handle: string,
    readonly parts: ReadonlyMap<number, SessionPart>,
    /** Gives up ownership and keeps the file. */
    readonly release: () => void,
  ) {}

  add(part: SessionPart): void {
    // Open without O_CREAT, so that the file is not created again after another process has taken it over.
    attempt(() => {
      const fd = fs.openSync(this.path, fs.constants.O_WRONLY | fs.constants.O_APPEND);
      try {
        fs.writeFileSync(fd, line(part));
      } finally {
        fs.closeSync(fd);
      }
    });
  }

  /** Deletes the session file. Call it when the transfer is complete or has been given up. */
  remove(): void {
    attempt(() => fs.unlinkSync(this.path));
  }
}

interface Leftovers {
  readonly resumable?: Session | undefined;
  /** Sessions that cannot be resumed. The caller removes their uploads or temporary files, and then the sessions. */
  readonly obsolete: readonly Session[];
}

const NO_LEFTOVERS: Leftovers = { obsolete: [] };

export class SessionStore {
  /** The tags of the session files, by the hash of their target. The directory is listed once, at the first use. */
  #known: Map<string, string[]> | undefined;

  constructor(private readonly folder: string) {}

  /** Takes ownership of the sessions of `target`, a path or URL, unless their owners may still be using them. */
  takeOver(target: string, stamp: string): Leftovers {
    const known = (this.#known ??= this.#list());
    if (known.size === 0) return NO_LEFTOVERS;
    const digest = digestOf(target);
    let resumable: Session | undefined;
    const obsolete: Session[] = [];
    for (const tag of known.get(digest) ?? []) {
      const path = this.#path(digest, tag);
      const [head, ...parts] = readLines(path);
      const isResumable = isHead(head) && stamp !== '' && head.stamp === stamp && resumable === undefined;
      const owner = ownerState(tag);
      // A resumable session of an owner on another machine is taken over. If that owner still runs, it is writing the
      // same bytes, and starts again when it finds its session gone.
      if (owner !== 'ended' && !(owner === 'unknown' && isResumable) && !isAbandoned(path)) continue;
      const ownTag = newTag();
      if (attempt(() => fs.renameSync(path, this.#path(digest, ownTag))) === FAILED) continue;
      const session = this.#session(digest, ownTag, isHead(head) ? head.handle : '', parts.filter(isPart));
      if (!isHead(head)) session.remove();
      else if (isResumable) resumable = session;
      else obsolete.push(session);
    }
    known.delete(digest);
    return { resumable, obsolete };
  }

  /** Returns undefined if the session cannot be stored. */
  create(target: string, head: SessionHead, parts: readonly SessionPart[] = []): Session | undefined {
    const [digest, tag] = [digestOf(target), newTag()];
    const session = this.#session(digest, tag, head.handle, parts);
    const text = [head, ...parts].map(line).join('');
    const result = attempt(() => {
      fs.mkdirSync(this.folder, { recursive: true, mode: 0o700 });
      fs.writeFileSync(this.#path(digest, tag), text, { mode: 0o600, flag: 'wx' });
    });
    if (result !== FAILED) return session;
    session.remove();
    return undefined;
  }

  #session(digest: string, tag: string, handle: string, parts: readonly SessionPart[]): Session {
    return new Session(this.#path(digest, tag), handle, new Map(parts.map((part) => [part.number, part])), () => {
      releaseTag(tag);
      if (this.#known !== undefined) getOrInsert(this.#known, digest, () => []).push(tag);
    });
  }

  #path(digest: string, tag: string): string {
    return join(this.folder, `${digest}.${tag}.jsonl`);
  }

  #list(): Map<string, string[]> {
    const known = new Map<string, string[]>();
    const names = fs.existsSync(this.folder) ? attempt(() => fs.readdirSync(this.folder)) : FAILED;
    for (const name of names === FAILED ? [] : names) {
      const [, digest, tag] = SESSION_NAME.exec(name) ?? [];
      if (digest !== undefined && tag !== undefined) getOrInsert(known, digest, () => []).push(tag);
    }
    return known;
  }
}

const line = (value: SessionHead | SessionPart): string => `${JSON.stringify(value)}\n`;

const digestOf = (target: string): string => hash('sha256', target).slice(0, 32);

const FAILED = Symbol('failed');

function attempt<T>(call: () => T): T | typeof FAILED {
  try {
    return call();
  } catch {
    return FAILED;
  }
}

const isAbandoned = (path: string): boolean =>
  attempt(() => Date.now() - fs.statSync(path).mtimeMs > ABANDONED_MS) === true;

function readLines(path: string): unknown[] {
  const text = attempt(() => fs.readFileSync(path, 'utf8'));
  return text === FAILED ? [] : text.split('\n').map((each) => attempt((): unknown => JSON.parse(each)));
}

function isHead(value: unknown): value is SessionHead {
  const head = value as Partial<SessionHead> | null | undefined;
  return typeof head?.stamp === 'string' && typeof head.handle === 'string';
}

function isPart(value: unknown): value is SessionPart {
  const part = value as Partial<SessionPart> | null;
  return Number.isInteger(part?.number) && typeof part?.segment?.hex === 'string';
}
