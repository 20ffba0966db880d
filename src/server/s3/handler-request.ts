import type { ServerResponse } from 'node:http';
import type { EventName } from '../../shared/bucket/index.js';
import type { Permission } from './access/permission.js';
import { S3Error } from './errors.js';
import type { EventSubject, S3Request } from './handler.js';
import { trimKey } from './parameters/values.js';
import type { UploadBody } from './request/body.js';
import type { RequestTarget } from './request/query.js';
import type { MessageHead, RawRequest } from './request/request.js';

export type Publisher = (name: EventName, about: EventSubject) => Promise<void>;

/** The request as handlers and parameter parsers see it. Its abort signal is created on first use. */
export class HandlerRequest<B extends UploadBody> implements S3Request<B>, RawRequest {
  readonly message: MessageHead;
  readonly method: string;
  readonly target: RequestTarget;
  readonly bucket: string;
  readonly key: string;
  #abort: AbortController | undefined;

  constructor(
    raw: RawRequest,
    readonly body: B,
    readonly permission: Permission,
    readonly response: ServerResponse,
    private readonly publisher: Publisher | undefined,
    readonly noteDeletion?: S3Request['noteDeletion'],
  ) {
    this.message = raw.message;
    this.method = raw.method;
    this.target = raw.target;
    this.bucket = raw.target.bucket;
    this.key = trimKey(raw.target.key);
  }

  publish(name: EventName, about: EventSubject): Promise<void> | undefined {
    return this.publisher?.(name, about);
  }

  get signal(): AbortSignal {
    this.#abort ??= abortedOnHangUp(this.response, () => new S3Error('IncompleteBody', 'The client disconnected.'));
    return this.#abort.signal;
  }
}

/** Aborts if the connection closes before the response is complete. */
export function abortedOnHangUp(response: ServerResponse, reason: () => Error): AbortController {
  const abort = new AbortController();
  const stop = (): void => {
    if (!response.writableFinished) abort.abort(reason());
  };
  if (response.destroyed) stop();
  else response.once('close', stop);
  return abort;
}
