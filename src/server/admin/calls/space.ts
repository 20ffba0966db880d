/** `mts/space`: what uses the drives' space, and the removal of what is unused. */
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { invalidArgument } from '../errors.js';
import { jsonLines } from '../json-lines.js';

const SHOWN_BYTES_MAX = 16 * 1024 * 1024;

export const SPACE_CALLS = [
  { method: 'GET', path: 'mts/space', name: 'Space', needs: ['DataUsageInfo'], call: space },
  { method: 'POST', path: 'mts/space/reclaim', name: 'ReclaimSpace', needs: ['Heal'], call: reclaimSpace },
  { method: 'POST', path: 'mts/space/reclaim-shown', name: 'ReclaimShownSpace', needs: ['Heal'], call: reclaimShown },
];

function space({ healing }: AdminContext): AdminResponse {
  return { json: healing.space.report() };
}

async function reclaimShown(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  return reclaimSpace(context, request, (await request.body(SHOWN_BYTES_MAX)).toString());
}

function reclaimSpace({ healing }: AdminContext, { query, note }: AdminRequest, shown?: string): AdminResponse {
  const flag = (name: string): boolean => {
    const value = query.get(name);
    if (value !== 'true' && value !== 'false') throw invalidArgument(`${name} must be true or false.`);
    return value === 'true';
  };
  const age = query.get('olderThanMs') ?? '';
  if (!/^\d{1,15}$/.test(age)) throw invalidArgument('olderThanMs must be a whole number of at most 15 digits.');
  const options = { isDryRun: flag('dry-run'), withOrphans: flag('orphans'), olderThanMs: Number(age), shown };
  if (options.isDryRun) note('unrecorded');
  return jsonLines(async function* (signal) {
    yield await healing.space.reclaim(options, signal);
  });
}
