/**
 * Parses an HTML form (multipart/form-data): buffers the fields before the file and streams the file. As in S3, fields
 * after the file are ignored.
 */
import { Busboy, type BusboyInstance } from '@fastify/busboy';
import type { RequestBody } from '../request/body.js';
import { S3Error } from '../errors.js';

/** S3's limit for the fields before the file. */
const FIELDS_BYTES_MAX = 20 * 1024;

const PARTS_MAX = 1000;
/**
 * The limit for everything before the file, including boundaries and part headers. It is needed because that much is
 * parsed before the form is authenticated.
 */
const PREAMBLE_BYTES_MAX = 128 * 1024;

type RequestStream = Pick<RequestBody, 'size' | 'stream'>;

export interface Form {
  /** The size of the whole form in bytes; undefined if the client did not declare it. */
  readonly requestSize: number | undefined;
  /** By name in lower case. */
  readonly fields: ReadonlyMap<string, string>;
  /** The name of the uploaded file, without directories; empty if the client sent no name. */
  readonly fileName: string;
  /** The file's bytes, to be read once. It ends when the whole request was read and found well formed. */
  readonly file: AsyncIterable<Uint8Array>;
  /** Stops reading. The rest of the body is left to the code that sends the response. */
  close(): Promise<void>;
}

/**
 * Reads up to the file. The caller closes the form, whether it read the file or not.
 *
 * @throws S3Error MalformedPOSTRequest, MaxPostPreDataLengthExceeded, IncorrectNumberOfFilesInPostRequest,
 * IncompleteBody
 */
export async function readForm(body: RequestStream, contentType: string): Promise<Form> {
  const reader = new FormReader(body, contentType);
  try {
    const fileName = await reader.untilFile();
    return {
      requestSize: body.size,
      fields: reader.fields,
      fileName,
      file: reader.file(),
      close: () => reader.close(),
    };
  } catch (error) {
    await reader.close();
    throw error;
  }
}

/** Feeds the parser one chunk at a time, on demand, so that no data accumulates and nothing runs in the background. */
class FormReader {
  readonly fields = new Map<string, string>();
  readonly #source: AsyncIterator<Uint8Array>;
  readonly #parser: BusboyInstance;
  readonly #pieces: Buffer[] = [];
  #fieldBytes = 0;
  #fedBytes = 0;
  #fileName: string | undefined;
  /**
   * Resolves on the parser's `finish` event. It is created up front, because the event can come before `end` is called.
   */
  readonly #finished: Promise<void>;
  #isOver = false;
  #failure: S3Error | undefined;

  constructor(body: RequestStream, contentType: string) {
    try {
      this.#parser = new Busboy({
        headers: { 'content-type': contentType },
        // Recognize the file by its field name, because some clients send a file name with every field.
        isPartAFile: (name) => name?.toLowerCase() === 'file',
        limits: { fieldSize: FIELDS_BYTES_MAX, files: 1, parts: PARTS_MAX },
      });
    } catch (error) {
      throw malformed(error);
    }
    this.#parser.on('field', (name: string | undefined, value, _isNameCut, isCut) => this.#onField(name, value, isCut));
    this.#parser.on('file', (_name, stream, fileName: string | undefined) => {
      this.#fileName = fileName ?? '';
      stream.on('data', (piece: Buffer) => this.#pieces.push(piece));
      stream.on('error', (error) => this.#fail(malformed(error)));
    });
    this.#parser.on('filesLimit', () => this.#fail(new S3Error('IncorrectNumberOfFilesInPostRequest')));
    this.#parser.on('partsLimit', () =>
      this.#fail(new S3Error('MalformedPOSTRequest', `A form may have at most ${PARTS_MAX} parts.`)),
    );
    this.#finished = new Promise((resolve) => {
      this.#parser.on('finish', resolve);
      this.#parser.on('error', (error) => {
        this.#fail(malformed(error));
        resolve();
      });
    });
    this.#source = body.stream()[Symbol.asyncIterator]();
  }

  /** Parses the form up to the start of the file, and returns the file's name. */
  async untilFile(): Promise<string> {
    while (this.#fileName === undefined) {
      if (this.#isOver) throw new S3Error('IncorrectNumberOfFilesInPostRequest');
      if (this.#fedBytes > PREAMBLE_BYTES_MAX) throw new S3Error('MaxPostPreDataLengthExceeded');
      await this.#feed();
    }
    return this.#fileName;
  }

  async *file(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const piece = this.#pieces.shift();
      if (piece !== undefined) yield piece;
      else if (this.#isOver) return;
      else await this.#feed();
    }
  }

  async close(): Promise<void> {
    await this.#source.return?.();
  }

  async #feed(): Promise<void> {
    const step = await this.#source.next();
    if (step.done === true) {
      this.#isOver = true;
      this.#parser.end();
      await this.#finished;
    } else {
      // Copy the chunk: the source reuses its buffer, and the parser may still hold the end of it.
      const piece = Buffer.from(step.value);
      this.#fedBytes += piece.length;
      await new Promise<void>((resolve) => this.#parser.write(piece, () => resolve()));
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  #onField(name: string | undefined, value: string, isCut: boolean): void {
    if (name === undefined || this.#fileName !== undefined) return;
    if (name === '') return this.#fail(new S3Error('MalformedPOSTRequest', 'A form field or its file has no name.'));
    this.#fieldBytes += Buffer.byteLength(name) + Buffer.byteLength(value);
    if (isCut || this.#fieldBytes > FIELDS_BYTES_MAX) return this.#fail(new S3Error('MaxPostPreDataLengthExceeded'));
    const key = name.toLowerCase();
    if (this.fields.has(key))
      return this.#fail(
        new S3Error('InvalidArgument', 'A form field was sent more than once.', { fields: { ArgumentName: name } }),
      );
    this.fields.set(key, value);
  }

  #fail(error: S3Error): void {
    this.#failure ??= error;
  }
}

function malformed(cause: unknown): S3Error {
  return new S3Error('MalformedPOSTRequest', undefined, { cause });
}
