/** The busiest API calls and drives. */
import type { Admin, StorageInfo } from '../../../shared/client/index.js';

export interface ApiUse {
  readonly api: string;
  readonly calls: number;
  /** Responses with a status of 400 or more. */
  readonly errors: number;
  readonly meanMs: number;
  readonly maxMs: number;
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

/** Traces S3 requests for `durationMs`, and returns the totals of each API, the most frequently called first. */
export async function topApis(admin: Admin, durationMs: number, signal: AbortSignal): Promise<ApiUse[]> {
  const uses = new Map<string, ApiUse>();
  for await (const { funcname, dur, http } of admin.trace({ types: ['s3'], durationMs, signal })) {
    const before = uses.get(funcname);
    const calls = (before?.calls ?? 0) + 1;
    const meanMs = before?.meanMs ?? 0;
    uses.set(funcname, {
      api: funcname,
      calls,
      errors: (before?.errors ?? 0) + Number((http?.response.statuscode ?? 0) >= 400),
      meanMs: meanMs + (dur / 1e6 - meanMs) / calls,
      maxMs: Math.max(before?.maxMs ?? 0, dur / 1e6),
      receivedBytes: (before?.receivedBytes ?? 0) + (http?.stats.inputbytes ?? 0),
      sentBytes: (before?.sentBytes ?? 0) + (http?.stats.outputbytes ?? 0),
    });
  }
  return [...uses.values()].sort((a, b) => b.calls - a.calls);
}

export interface DriveUse {
  readonly endpoint: string;
  readonly state: string;
  /** `calls` and `busyMs` cover the last minute. */
  readonly calls: number;
  readonly busyMs: number;
  readonly waiting: number;
}

/** Sorts the drives by the time that they spent in I/O calls, the busiest first. */
export function topDrives({ Disks: drives = [] }: StorageInfo): DriveUse[] {
  return drives
    .map(({ endpoint, state, metrics }) => {
      const counts = Object.values(metrics?.lastMinute ?? {});
      return {
        endpoint,
        state,
        calls: counts.reduce((sum, { count = 0 }) => sum + count, 0),
        busyMs: counts.reduce((sum, { acc_time_ns: ns = 0 }) => sum + ns, 0) / 1e6,
        waiting: metrics?.totalWaiting ?? 0,
      };
    })
    .sort((a, b) => b.busyMs - a.busyMs);
}
