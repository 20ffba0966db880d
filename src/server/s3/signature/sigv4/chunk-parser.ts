/**
 * An incremental parser for the `aws-chunked` body encoding, which returns the payload bytes. Chunk layout:
 *
 *   <hex size>[;chunk-signature=<64 hex>] CRLF <size bytes> CRLF      repeated; the last has size 0 and no data
 *   [<trailer name>:<value> CRLF]...  [x-amz-trailer-signature:<64 hex> CRLF]  CRLF
 *
 * Clients differ in how the lines after the last chunk end (LF, CRLF or nothing) and where they put empty lines, so any
 * form is accepted.
 * Sources: "Signature calculations: transferring payload in multiple chunks" and "Including trailing headers" of the S3
 * API reference.
 */
import { hash } from 'node:crypto';
import { S3Error } from '../../errors.js';
import { ChunkSignatures } from './chunk-signatures.js';
import type { SeedSignature } from './verify.js';

/**
 * Ample for any valid line: a chunk header has up to 16 digits and a signature, a trailer a name and a base64 digest.
 */
const LINE_BYTES_MAX = 4096;
/** Lines after the last chunk; clients send only a checksum, its signature and some empty lines. */
const TRAILER_LINES_MAX = 32;
const TRAILER_SIGNATURE = 'x-amz-trailer-signature';

export interface ChunkedEncoding {
  /** Set if chunks are signed. */
  readonly seed?: SeedSignature;
  /** Lower-case names of the allowed trailers; empty if the encoding has none. */
  readonly trailerNames: readonly string[];
  /** x-amz-decoded-content-length */
  readonly size: number;
}

type State = 'chunk-header' | 'data' | 'data-end' | 'trailers';

export class ChunkParser {
  /** Trailers by lower-case name; complete after `finish`. */
  readonly trailers = new Map<string, string>();
  /** Undefined if the chunks are not signed. */
  readonly signatures: ChunkSignatures | undefined;
  #state: State = 'chunk-header';
  #line = '';
  #remaining = 0;
  #total = 0;
  /** The trailer lines as they were sent, without the `x-amz-trailer-signature` line. */
  readonly #trailerLines: string[] = [];
  #trailerLineCount = 0;

  constructor(readonly encoding: ChunkedEncoding) {
    this.signatures = encoding.seed && new ChunkSignatures(encoding.seed);
  }

  /**
   * @returns slices of `bytes` that are payload. Do not trust them before `finish` has returned. If another thread
   * hashes the chunks (`signatures.delegate`), `signatures.confirm` must have returned too.
   * @throws S3Error SignatureDoesNotMatch, IncompleteBody, InvalidRequest
   */
  feed(bytes: Buffer): Buffer[] {
    const payload: Buffer[] = [];
    let offset = 0;
    while (offset < bytes.length) {
      if (this.#state === 'data') {
        const piece = bytes.subarray(offset, offset + this.#remaining);
        this.#takeData(piece);
        payload.push(piece);
        offset += piece.length;
      } else {
        offset = this.#readLine(bytes, offset);
      }
    }
    return payload;
  }

  /** Called at the end of the request's body. */
  finish(): void {
    if (this.#line !== '' && this.#state === 'trailers') this.#takeTrailer(this.#line);
    if (this.#state !== 'trailers' || this.#total !== this.encoding.size) {
      throw new S3Error(
        'IncompleteBody',
        'The body ended before its last chunk, or is shorter than x-amz-decoded-content-length.',
      );
    }
    this.#checkTrailers();
    this.signatures?.end();
  }

  #takeData(piece: Buffer): void {
    this.#remaining -= piece.length;
    if (this.#remaining === 0) this.#state = 'data-end';
    this.signatures?.update(piece, this.#remaining === 0);
  }

  /** Consumes bytes up to and including the next line feed. @returns the offset after them */
  #readLine(bytes: Buffer, offset: number): number {
    const end = bytes.indexOf(0x0a, offset);
    const stop = end < 0 ? bytes.length : end;
    if (this.#line.length + stop - offset > LINE_BYTES_MAX) throw malformedChunk('a line is too long');
    this.#line += bytes.toString('latin1', offset, stop);
    if (end < 0) return bytes.length;
    const line = this.#line.endsWith('\r') ? this.#line.slice(0, -1) : this.#line;
    this.#line = '';
    this.#takeLine(line);
    return end + 1;
  }

  #takeLine(line: string): void {
    if (this.#state === 'chunk-header') this.#startChunk(line);
    else if (this.#state === 'data-end') {
      if (line !== '') throw malformedChunk('a chunk is longer than its declared size');
      this.#state = 'chunk-header';
    } else this.#takeTrailer(line);
  }

  #startChunk(line: string): void {
    const semicolon = line.indexOf(';');
    const digits = (semicolon < 0 ? line : line.slice(0, semicolon)).trimEnd();
    if (!/^[0-9a-fA-F]{1,16}$/.test(digits)) throw malformedChunk('a chunk header does not start with a size');
    const size = Number.parseInt(digits, 16);
    if (this.#total + size > this.encoding.size) {
      throw new S3Error('IncompleteBody', 'The chunks contain more bytes than x-amz-decoded-content-length declares.');
    }
    if (this.signatures) {
      const signature = /;\s*chunk-signature=([0-9a-f]+)\s*$/.exec(line)?.[1];
      if (signature === undefined) throw malformedChunk('a chunk header has no signature');
      this.signatures.startChunk({ start: this.#total, length: size }, signature);
    }
    this.#total += size;
    this.#remaining = size;
    this.#state = size > 0 ? 'data' : 'trailers';
  }

  #takeTrailer(line: string): void {
    if (++this.#trailerLineCount > TRAILER_LINES_MAX) throw malformedChunk('too much data follows the last chunk');
    if (line.trim() === '') return;
    const colon = line.indexOf(':');
    const name = line.slice(0, Math.max(colon, 0)).trim().toLowerCase();
    const isSignature = name === TRAILER_SIGNATURE;
    if (!isSignature && !this.encoding.trailerNames.includes(name))
      throw malformedChunk('a trailer was not announced in x-amz-trailer');
    if (this.trailers.has(name)) throw malformedChunk('a trailer was sent twice');
    if (this.trailers.has(TRAILER_SIGNATURE)) throw malformedChunk('a trailer follows the signature');
    this.trailers.set(name, line.slice(colon + 1).trim());
    if (!isSignature) this.#trailerLines.push(line);
  }

  #checkTrailers(): void {
    const { trailerNames } = this.encoding;
    const signature = this.trailers.get(TRAILER_SIGNATURE) ?? '';
    this.trailers.delete(TRAILER_SIGNATURE);
    for (const name of trailerNames) {
      if (!this.trailers.has(name)) throw malformedChunk(`the trailer ${name} is missing`);
    }
    if (trailerNames.length === 0) return;
    // The specification requires sorted lower-case names and trimmed values; some clients sign the lines as sent.
    const canonical = [...this.trailers].map(([name, value]) => `${name}:${value}`).sort();
    const covered = [canonical, this.#trailerLines].map((lines) => sha256(lines.map((line) => `${line}\n`).join('')));
    this.signatures?.checkTrailers(covered, signature);
  }
}

function sha256(text: string): string {
  return hash('sha256', Buffer.from(text, 'latin1'));
}

function malformedChunk(what: string): S3Error {
  return new S3Error('InvalidRequest', `The chunked body is malformed: ${what}.`);
}
