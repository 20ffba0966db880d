import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { IncomingMessage } from 'node:http';

export const PARSER_FAULTS = ['repeats the first', 'repeats the last', 'drops the first', 'drops the last'] as const;

/** Makes the next request that a server of this process receives lose a chunk of its body, or get one twice. */
export function breakNextRequest(fault: (typeof PARSER_FAULTS)[number]): void {
  subscribe('http.server.request.start', function onRequest(event, name) {
    unsubscribe(name, onRequest);
    const { request } = event as { request: IncomingMessage };
    const push = request.push.bind(request);
    let size = 0;
    request.push = (chunk: Buffer | null) => {
      if (chunk === null) return push(null);
      size += chunk.length;
      if (size !== (fault.endsWith('first') ? chunk.length : Number(request.headers['content-length'])))
        return push(chunk);
      if (fault.startsWith('drops')) return true;
      push(Buffer.from(chunk));
      return push(chunk);
    };
  });
}
