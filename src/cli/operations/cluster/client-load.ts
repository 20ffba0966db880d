/** The busiest clients, estimated from samples of the request trace. A complete trace would slow a busy server. */
import { groupBy, sum } from '../../../shared/base/index.js';
import type { Admin, TraceLine } from '../../../shared/client/index.js';

export interface ClientLoad {
  /** The user name on mts, or the access key on MinIO. Empty for anonymous requests. */
  readonly user: string;
  readonly address: string;
  readonly requestsPerSecond: number;
  /** The sum of the received and the sent bytes. */
  readonly bytesPerSecond: number;
  /** The client's most frequent operation. */
  readonly operation: string;
}

export const SAMPLE_MS = 4000;
const SAMPLE_REQUESTS_MAX = 500;

/** Returns the busiest client first, ranked by its share of all requests plus its share of all bytes. */
export async function sampleClients(
  admin: Pick<Admin, 'trace'>,
  signal: AbortSignal,
  now: () => number,
): Promise<ClientLoad[]> {
  const startedMs = now();
  const lines: TraceLine[] = [];
  for await (const line of admin.trace({ types: ['s3'], durationMs: SAMPLE_MS, signal }))
    if (lines.push(line) === SAMPLE_REQUESTS_MAX) break;
  // Count at most SAMPLE_MS: MinIO sends its response a second late, which would make the rates too low.
  const seconds = Math.min(SAMPLE_MS, Math.max(1, now() - startedMs)) / 1000;
  const allBytes = Math.max(1, sum(lines.map(bytesOf)));
  const share = (load: ClientLoad): number => load.requestsPerSecond / lines.length + load.bytesPerSecond / allBytes;
  return [...groupBy(lines, userOf)]
    .flatMap(([user, ofUser]) =>
      [...groupBy(ofUser, ({ http }) => http?.request.client ?? '')].map(([address, own]) => ({
        user,
        address,
        requestsPerSecond: own.length / seconds,
        bytesPerSecond: sum(own.map(bytesOf)) / seconds,
        operation:
          [...groupBy(own, ({ funcname }) => funcname)].sort(([, a], [, b]) => b.length - a.length)[0]?.[0] ?? '',
      })),
    )
    .sort((a, b) => share(b) - share(a));
}

const bytesOf = ({ http }: TraceLine): number => (http?.stats.inputbytes ?? 0) + (http?.stats.outputbytes ?? 0);

function userOf({ http, mts }: TraceLine): string {
  if (mts !== undefined) return mts.user;
  const query = new URLSearchParams(http?.request.rawquery);
  const [, v4, v2] =
    /Credential=([^/]+)\/|^AWS ([^:]+):/.exec(http?.request.headers?.['Authorization']?.[0] ?? '') ?? [];
  return v4 ?? v2 ?? /^([^/]+)\//.exec(query.get('X-Amz-Credential') ?? '')?.[1] ?? query.get('AWSAccessKeyId') ?? '';
}
