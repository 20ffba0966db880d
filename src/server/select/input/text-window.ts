/** The part of a text object that is in memory, as UTF-8. */
import { isAscii, isUtf8 } from 'node:buffer';
import { invalidData, quoted, SelectError } from '../errors.js';
import { charge } from '../memory.js';
import type { Compression, Source } from '../request.js';
import { decompress } from './decompress.js';

/** Enough of the beginning of an object to recognize its encoding and layout. */
export const SAMPLE_BYTES = 64 * 1024;
/** The limit on how many more bytes `refill` asks for by default when a record is too long for the window. */
const GROWTH_BYTES_MAX = 32 * 1024 * 1024;

const SIGNATURES: readonly (readonly [RegExp, string])[] = [
  [/^\x1f\x8b/, 'is compressed with gzip; set CompressionType to GZIP'],
  [/^BZh\d1AY&SY/, 'is compressed with bzip2; set CompressionType to BZIP2'],
  [/^\x28\xb5\x2f\xfd/, 'is compressed with Zstandard, which is not supported'],
  [/^PAR1\x15/, 'is a Parquet file; set the input format to Parquet'],
  [/^PK\x03\x04/, 'is a ZIP archive or an Excel workbook; extract it or export it as CSV'],
  [/^\x89PNG/, 'is a PNG image, not text'],
  [/^%PDF-/, 'is a PDF document, not text'],
  [/^\xff\xfe\0\0|^\0\0\xfe\xff/, 'is encoded in UTF-32; convert it to UTF-8'],
];

/** A string with one character for each UTF-8 byte of the text, for searching in `TextWindow.text`. */
export const asByteString = (text: string): string =>
  /[^\0-\x7f]/.test(text) ? Buffer.from(text).toString('latin1') : text;

export class TextWindow {
  bytes: Buffer = Buffer.alloc(0);
  /** The same bytes, one character each. Searching and slicing a string is much faster than calling Buffer methods. */
  text = '';
  isAscii = true;
  /** The window reaches the end of the object. */
  isLast = false;
  /** The offset of `bytes[0]` in the object. */
  offset = 0;
  /** Bytes read so far, after decompression. */
  processedBytes = 0;
  #chunks: AsyncIterator<Uint8Array> | undefined;
  #isTranscoded = false;
  #isUtf8: boolean | undefined;

  constructor(
    private readonly source: Source,
    private readonly compression: Compression,
  ) {}

  /** Reads the beginning of the object. Drops a byte order mark, converts UTF-16, and refuses binary files. */
  async open(): Promise<void> {
    const chunks = await this.#read(0);
    await this.refill(0, SAMPLE_BYTES);
    const sample = this.text.slice(0, SAMPLE_BYTES);
    for (const [signature, reason] of SIGNATURES) if (signature.test(sample)) invalidData(`The object ${reason}`);
    const isLittleEndian = /^\xff\xfe|^(?:[^\0]\0){4}/.test(sample);
    if (isLittleEndian || /^\xfe\xff|^(?:\0[^\0]){4}/.test(sample)) {
      this.#chunks = utf16ToUtf8(this.bytes, chunks, isLittleEndian ? 'utf-16le' : 'utf-16be');
      this.#isTranscoded = true;
      this.isLast = false;
      await this.refill(this.bytes.length, SAMPLE_BYTES);
    } else if (sample.startsWith('\xef\xbb\xbf')) await this.refill(3, 0);
    else if (sample.slice(0, 1024).includes('\0') && /[\xc0\xc1\xf8-\xff]/.test(sample))
      invalidData('The object is a binary file, not text');
  }

  /**
   * Drops the bytes before `keepFrom`, and reads at least `wanted` more unless the object ends first. The kept bytes
   * are an incomplete record, which the caller parses again from its start after each refill. By default about as many
   * bytes are read as are kept, so that the window doubles and these repeated attempts take linear time in total.
   */
  async refill(keepFrom: number, wanted = Math.min(this.bytes.length - keepFrom + 1, GROWTH_BYTES_MAX)): Promise<void> {
    const parts: Uint8Array[] = [this.bytes.subarray(keepFrom)];
    for (let added = 0; added < wanted && !this.isLast;) {
      const step = await this.#chunks?.next();
      if (step === undefined || step.done === true) this.isLast = true;
      else {
        parts.push(step.value);
        added += step.value.length;
      }
    }
    this.offset += keepFrom;
    // Count the window twice against the query's memory, because it is held both as bytes and as text.
    charge(2 * parts.reduce((sum, { length }) => sum + length, 0));
    this.bytes = Buffer.concat(parts);
    this.text = this.bytes.toString('latin1');
    this.isAscii = isAscii(this.bytes);
    this.#isUtf8 = undefined;
  }

  /** @throws SelectError UnsupportedScanRangeInput unless offsets in the window are offsets in the object */
  assertSeekable(): void {
    if (this.#isTranscoded)
      throw new SelectError(
        'UnsupportedScanRangeInput',
        'ScanRange is not supported for UTF-16; convert the object to UTF-8',
      );
  }

  /** Moves the window to the first record that starts at or after an offset. */
  async seekRecord(offset: number, delimiter: string): Promise<void> {
    this.offset = Math.min(this.source.size, Math.max(0, offset - delimiter.length));
    await this.#read(this.offset);
    [this.bytes, this.text, this.isLast] = [Buffer.alloc(0), '', false];
    while (!this.text.includes(delimiter) && !this.isLast)
      await this.refill(Math.max(0, this.bytes.length - delimiter.length));
    const found = this.text.indexOf(delimiter);
    await this.refill(found < 0 ? this.bytes.length : found + delimiter.length, 0);
  }

  /** @throws SelectError InvalidTextEncoding */
  decode(start: number, end: number): string {
    if (this.isAscii) return this.text.slice(start, end);
    const { bytes } = this;
    let at = start;
    while (at < end && (bytes[at] as number) < 0x80) at++;
    if (at === end) return this.text.slice(start, end);
    const text = bytes.toString('utf8', start, end);
    if (text.includes('\ufffd') && !isUtf8(bytes.subarray(start, end))) throw encodingError(text);
    return text;
  }

  /**
   * Checks the encoding as `decode` does, but returns the bytes undecoded, as a string with one character for each
   * byte.
   */
  validated(start: number, end: number): string {
    this.#isUtf8 ??= this.isAscii || isUtf8(this.bytes);
    if (!this.#isUtf8) this.decode(start, end);
    return this.text.slice(start, end);
  }

  async close(): Promise<void> {
    await this.#chunks?.return?.();
  }

  async #read(start: number): Promise<AsyncGenerator<Uint8Array, void>> {
    await this.close();
    const chunks = this.#counted(decompress(this.source.read(start, this.source.size - start), this.compression));
    return (this.#chunks = chunks);
  }

  async *#counted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
    for await (const chunk of chunks) {
      this.processedBytes += chunk.length;
      yield chunk;
    }
  }
}

export const encodingError = (text: string): SelectError =>
  new SelectError(
    'InvalidTextEncoding',
    `${quoted(text)} is not valid UTF-8; if the object is encoded in Latin-1, Windows-1252 or similar, convert it to UTF-8`,
  );

async function* utf16ToUtf8(
  first: Uint8Array,
  rest: AsyncGenerator<Uint8Array, void>,
  encoding: string,
): AsyncGenerator<Uint8Array, void> {
  const decoder = new TextDecoder(encoding, { fatal: true });
  const convert = (chunk?: Uint8Array): Buffer => {
    try {
      return Buffer.from(decoder.decode(chunk, { stream: chunk !== undefined }));
    } catch {
      throw new SelectError('InvalidTextEncoding', 'The object starts like UTF-16 but is not valid UTF-16');
    }
  };
  try {
    yield convert(first);
    for await (const chunk of rest) yield convert(chunk);
    yield convert();
  } finally {
    await rest.return();
  }
}
