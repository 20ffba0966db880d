/** A request before routing. */
import type { IncomingMessage } from 'node:http';
import type { RequestTarget } from './query.js';

/** A message without its body. For a form upload, the headers are the form's fields. */
export type MessageHead = Pick<IncomingMessage, 'headers' | 'rawHeaders' | 'socket'>;

export interface RawRequest {
  readonly message: MessageHead;
  readonly method: string;
  readonly target: RequestTarget;
}

export interface Identity {
  readonly accessKey: string;
  readonly secretKey: string;
}

/** The header's value as Node.js returns it (one string); undefined if it is missing or empty. */
export function header(request: Pick<RawRequest, 'message'>, name: string): string | undefined {
  const value = request.message.headers[name];
  return typeof value === 'string' && value !== '' ? value : undefined;
}
