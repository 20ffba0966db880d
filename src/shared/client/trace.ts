/** The lines of the `--debug` trace. */
import type { HttpRequest, HttpResponse } from './http-types.js';

/** Redacts signatures, tokens and SSE-C keys from the trace. */
const redact = (name: string, value: string): string =>
  /security-token|customer-key$|^proxy-authorization$/.test(name)
    ? '**REDACTED**'
    : name === 'authorization'
      ? value.replace(/Credential=[^/,]*/, 'Credential=**REDACTED**').replace(/(Signature=|:)\S+$/, '$1**REDACTED**')
      : value;

export function describeRequest(request: HttpRequest, headers: HttpRequest['headers']): string {
  const path = request.target.path.replace(/(X-Amz-(?:Signature|Credential)|Signature)=[^&]*/g, '$1=**REDACTED**');
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${redact(name.toLowerCase(), value)}`);
  return [`${request.method} ${path} HTTP/1.1`, `host: ${request.target.origin.host}`, ...lines, ''].join('\n');
}

export function describeAnswer(answer: HttpResponse, elapsedMs: number): string {
  const lines = Object.entries(answer.headers).map(([name, value]) => `${name}: ${String(value)}`);
  return [
    `HTTP/1.1 ${answer.status} ${answer.statusText}`,
    ...lines,
    '',
    `Response Time:  ${elapsedMs.toFixed(3)}ms`,
    '',
  ].join('\n');
}
