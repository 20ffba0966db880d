/** `mts/losses`: the list of lost versions. */
import { LOSS_PAGE_SIZE } from '../../../shared/health/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { invalidArgument } from '../errors.js';

const ID = /^[0-9a-f]{32}$/;

async function listLosses({ healing, nodes }: AdminContext, { query }: AdminRequest): Promise<AdminResponse> {
  const after = query.get('after') ?? '';
  if (after !== '' && !ID.test(after)) throw invalidArgument('after must be the value of next in the previous page.');
  const page = await healing.losses.list(after);
  const reports = after === '' ? await nodes.reports() : [];
  const unsaved = reports.flatMap(({ unreadable = [] }) => unreadable.filter((version) => 'id' in version));
  return { json: { ...page, versions: [...page.versions, ...unsaved] } };
}

async function acknowledgeLosses({ healing }: AdminContext, { query }: AdminRequest): Promise<AdminResponse> {
  const ids = (query.get('ids') ?? '').split(',');
  if (ids.length > LOSS_PAGE_SIZE || !ids.every((id) => ID.test(id)))
    throw invalidArgument(`ids must be 1 to ${LOSS_PAGE_SIZE} IDs of lost versions, separated by commas.`);
  return { json: { acknowledged: await healing.losses.acknowledge(ids) } };
}

export const LOSS_CALLS = [
  { method: 'GET', path: 'mts/losses', name: 'ListLosses', needs: ['Heal'], call: listLosses },
  {
    method: 'POST',
    path: 'mts/losses/acknowledge',
    name: 'AcknowledgeLosses',
    needs: ['Heal'],
    call: acknowledgeLosses,
  },
];
