/** `mts/traffic`: all nodes' request counters since startup, by operation. Clients derive rates from two samples. */
import { FIRST_BYTE_BOUNDS_SECONDS, sumTraffic } from '../../s3/index.js';
import type { AdminResponse, AdminContext } from '../context.js';

export async function traffic({ nodes, clock }: AdminContext): Promise<AdminResponse> {
  const reports = await nodes.reports();
  const { operations, rejected } = sumTraffic(reports.flatMap((report) => report.traffic ?? []));
  return { json: { atMs: clock.now(), operations, rejected, firstByteBounds: FIRST_BYTE_BOUNDS_SECONDS } };
}
