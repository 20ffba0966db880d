/** The audit record of a request, in MinIO's format. Secrets in headers and parameters are redacted. */
import type { IncomingHttpHeaders } from 'node:http';
import { STATUS_CODES } from 'node:http';
import { sanitize, tryDecodeUri } from '../../shared/base/index.js';

export interface CompletedRequest {
  /** MinIO's name of the call: `PutObject`. */
  readonly name: string;
  readonly bucket?: string;
  readonly key?: string;
  /** The objects named in the request body. */
  readonly objects?:
    | readonly { readonly key: string; readonly versionId?: string | undefined; readonly reason?: string | undefined }[]
    | undefined;
  readonly id: string;
  /** Path and query as sent. */
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly address: string;
  /**
   * The authenticated credentials and their owner; undefined if the request was anonymous or failed to authenticate.
   */
  readonly requester?: { readonly accessKey: string; readonly user: string } | undefined;
  readonly status: number;
  readonly answerHeaders: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly receivedBytes: number;
  readonly sentBytes: number;
  readonly startedMs: number;
  readonly durationMs: number;
  /** undefined if nothing was sent. */
  readonly firstByteMs: number | undefined;
  readonly error?: string | undefined;
}

export function auditRecord(request: CompletedRequest): object {
  const { name, bucket = '', key = '', objects = [], headers, requester, error } = request;
  const [path = '', query = ''] = request.url.split(/\?(.*)/s);
  const parameters = [...new URLSearchParams(query)].map(([one, value]) => [one, recorded(value, one)]);
  return {
    version: '1',
    time: new Date(request.startedMs).toISOString(),
    event: '',
    trigger: 'incoming',
    api: {
      name,
      ...(bucket !== '' && { bucket }),
      ...(key !== '' && { object: key }),
      ...(objects.length > 0 && {
        objects: objects.map(({ key: objectName, versionId, reason }) => ({
          objectName,
          ...(versionId !== undefined && { versionId }),
          ...(reason !== undefined && { error: recorded(reason) }),
        })),
      }),
      status: STATUS_CODES[request.status] ?? '',
      statusCode: request.status,
      rx: request.receivedBytes,
      tx: request.sentBytes,
      ...(request.firstByteMs !== undefined && time('timeToFirstByte', request.firstByteMs)),
      ...time('timeToResponse', request.durationMs),
    },
    remotehost: request.address,
    requestID: request.id,
    userAgent: headers['user-agent'] ?? '',
    requestPath: tryDecodeUri(path),
    requestHost: headers.host ?? '',
    ...(parameters.length > 0 && { requestQuery: Object.fromEntries(parameters) as object }),
    requestHeader: shown({ ...headers, host: undefined }),
    responseHeader: shown(request.answerHeaders),
    ...(requester !== undefined && { accessKey: requester.accessKey }),
    ...(requester?.user !== requester?.accessKey && { parentUser: requester?.user }),
    ...(error !== undefined && { error: recorded(error) }),
  };
}

function time(name: string, ms: number): Record<string, string> {
  const nanoseconds = String(Math.round(ms * 1e6));
  return { [name]: `${nanoseconds}ns`, [`${name}InNS`]: nanoseconds };
}

const recorded = (text: string, name = ''): string => sanitize(text, { name, isJsonValue: true });

/** MinIO does not canonicalize these header names, and consumers depend on that. */
const AS_WRITTEN = ['ETag', 'x-amz-version-id', 'x-amz-delete-marker'];

function shown(headers: CompletedRequest['answerHeaders']): Record<string, string> {
  return Object.fromEntries(
    Object.entries(headers).flatMap(([name, value]) => {
      if (value === undefined) return [];
      const text = recorded([value].flat().join(','), name);
      const written =
        AS_WRITTEN.find((one) => one.toLowerCase() === name.toLowerCase()) ??
        name.toLowerCase().replaceAll(/(^|-)[a-z]/g, (start) => start.toUpperCase());
      if (written === 'ETag') return [[written, text.replaceAll('"', '')] as const];
      return [[written, text] as const];
    }),
  );
}
