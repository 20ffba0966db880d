/** `top/locks`, `speedtest/drive`, `speedtest/net` and `profile`, in MinIO's formats. */
import { writeZip } from '../../../shared/encoding/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { DURATION_MAX_MS, type Diagnostics } from '../diagnostics/diagnostics.js';
import { AdminError, invalidArgument } from '../errors.js';
import { jsonLines } from '../json-lines.js';
import { nanoseconds, wireTime } from '../drive-json.js';
import { queryDurationMs } from './streams.js';

const MIB = 2 ** 20;
const LOCKS_MAX = 10_000;
/** Direct I/O works in multiples of this. */
const SECTOR_BYTES = 4096;

function integer({ query }: AdminRequest, name: string, fallback: number, min: number, max: number): number {
  const text = query.get(name) || String(fallback);
  if (!/^\d{1,15}$/.test(text) || Number(text) < min || Number(text) > max)
    throw invalidArgument(`${name} must be a whole number from ${min} to ${max}.`);
  return Number(text);
}

function duration({ query }: AdminRequest): number {
  const durationMs = queryDurationMs(query.get('duration') || '10s');
  if (!(durationMs >= 100 && durationMs <= DURATION_MAX_MS))
    throw invalidArgument(`duration must be from 100ms to ${DURATION_MAX_MS / 60_000}m.`);
  return durationMs;
}

/**
 * Lists the locks that have been held longest. A node that does not respond is ignored rather than reported as an
 * error, because its locks expire when their leases run out.
 */
export async function topLocks(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const count = integer(request, 'count', 10, 1, LOCKS_MAX);
  const { results } = await context.diagnostics.locks(count);
  const locks = results.flatMap(({ node, value }) => value.map((lock) => ({ node, ...lock })));
  return {
    json: locks
      .sort((a, b) => b.heldMs - a.heldMs)
      .slice(0, count)
      .map(({ node, name, mode, heldMs }) => ({
        time: wireTime(Math.round(context.clock.now() - heldMs)),
        elapsed: nanoseconds(heldMs),
        resource: name,
        type: mode.toUpperCase(),
        owner: node,
      })),
  };
}

export function driveSpeedTest(context: AdminContext, request: AdminRequest): AdminResponse {
  const blockBytes = integer(request, 'blocksize', 4 * MIB, SECTOR_BYTES, 64 * MIB);
  if (blockBytes % SECTOR_BYTES !== 0) throw invalidArgument(`blocksize must be a multiple of ${SECTOR_BYTES}.`);
  const fileBytes = integer(request, 'filesize', 1024 * MIB, blockBytes, 16 * 1024 * MIB);
  const query = { blockBytes, fileBytes, isSerial: request.query.get('serial') === 'true' };
  return jsonLines(async function* (signal) {
    const { results, failures } = await context.diagnostics.driveSpeed(query, signal);
    for (const { node, value } of results) yield { version: context.version, endpoint: node, drivePerf: value };
    // MinIO's clients read a node's error from the JSON field that is named `string`.
    for (const { node, reason } of failures) yield { version: context.version, endpoint: node, string: reason };
  });
}

export function networkSpeedTest(context: AdminContext, request: AdminRequest): AdminResponse {
  if (!context.nodes.isDistributed) throw invalidArgument('The network test requires a cluster of several nodes.');
  const durationMs = duration(request);
  return jsonLines(async function* (signal) {
    yield networkResults(await context.diagnostics.networkSpeed(durationMs, signal));
  });
}

function networkResults({ results, failures }: Awaited<ReturnType<Diagnostics['networkSpeed']>>): object {
  const all = results.flatMap(({ value }) => value);
  const total = (rates: typeof all): number => rates.reduce((sum, rate) => sum + rate.bytesPerSecond, 0);
  const nodeResults = results.map(({ node, value }) => {
    const errors = value.flatMap((rate) => (rate.error === undefined ? [] : [`to ${rate.node}: ${rate.error}`]));
    const rx = total(all.filter((rate) => rate.node === node));
    return { endpoint: node, tx: total(value), rx, ...(errors.length > 0 && { error: errors.join('; ') }) };
  });
  const failed = failures.map(({ node, reason }) => ({ endpoint: node, tx: 0, rx: 0, error: reason }));
  return { nodeResults: [...nodeResults, ...failed] };
}

/**
 * Only the type `cpu` is supported. mc asks for several types at once, so the others are listed as errors in the
 * archive.
 */
export async function profile(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const types = (request.query.get('profilerType') ?? '').split(',');
  if (!types.includes('cpu')) throw invalidArgument('Only the profile type cpu is supported.');
  const { results, failures } = await context.diagnostics.cpuProfile(duration(request), request.signal);
  const errors = failures.map(({ node, reason }) => `${node}: ${reason}`);
  if (results.length === 0) throw new AdminError('XMinioAdminJobConflict', errors.join('; '));
  errors.push(...types.filter((type) => type !== 'cpu').map((type) => `the profile type ${type} is not supported`));
  const entries = results.flatMap(({ node, value }) =>
    value.map((one) => ({
      name: `profile-${node.replace(/[^\w.-]/g, '_')}-${one.process}.cpuprofile`,
      bytes: Buffer.from(one.profile),
    })),
  );
  if (errors.length > 0) entries.push({ name: 'errors.txt', bytes: Buffer.from(`${errors.join('\n')}\n`) });
  return { bytes: writeZip(entries), contentType: 'application/zip' };
}
