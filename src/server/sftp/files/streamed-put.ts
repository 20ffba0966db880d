/** One PutObject whose size is not known in advance. The object appears only if the body is ended. */
import type { ClientRequest } from 'node:http';
import { contentTypeOf } from '../../../shared/base/index.js';
import { FileTransfer } from '../../s3/index.js';
import { responseTo, type ObjectName, type S3Calls } from './s3-calls.js';

export class StreamedPut {
  readonly #outcome: Promise<unknown>;
  #hasEnded = false;
  #wake: (() => void) | undefined;

  private constructor(
    private readonly request: ClientRequest,
    private readonly transfer: FileTransfer,
  ) {
    this.#outcome = responseTo(request).then((response) => response.resume());
    this.#outcome.catch(() => {
      this.abort();
      this.#wake?.();
    });
  }

  /** Resolves when the S3 API has accepted the request's headers and waits for its body (100 Continue). */
  static async start(s3: S3Calls, name: ObjectName, mustBeNew: boolean): Promise<StreamedPut> {
    const headers = {
      expect: '100-continue',
      'transfer-encoding': 'chunked',
      'content-type': contentTypeOf(name.key),
      ...(mustBeNew && { 'if-none-match': '*' }),
    };
    const transfer = new FileTransfer();
    const request = s3.start('PUT', name, headers, '', transfer);
    const put = new StreamedPut(request, transfer);
    await put.#until((done) => request.once('continue', done));
    return put;
  }

  /**
   * Throws if an object of this size cannot be stored, for example because of a quota. The S3 API reports the reason
   * only after the body has ended. So this method then calls `end`, which stores nothing and rejects with that reason.
   */
  async admit(size: number): Promise<void> {
    if (!(await this.transfer.admits(size))) await this.end();
  }

  /** The caller must first call `admit` with a size that includes this data. Resolves when `data` can be reused. */
  write(data: Buffer): Promise<void> {
    return this.#until((done) => this.request.write(data, done));
  }

  /** Resolves when the object is durable. */
  async end(): Promise<void> {
    if (!this.request.destroyed) this.request.end();
    await this.#outcome;
    this.#hasEnded = true;
  }

  /** Does nothing after `end`. */
  abort(): void {
    if (!this.#hasEnded) this.request.destroy();
  }

  async #until(begin: (done: () => void) => void): Promise<void> {
    if (!this.request.destroyed) await new Promise<void>((resolve) => begin((this.#wake = () => resolve())));
    if (this.request.destroyed) await this.#outcome;
  }
}
