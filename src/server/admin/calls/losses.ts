/**
 * `mts/losses`: the list of lost versions.
 *
 * A lost version is one that too few drives hold for healing to repair it.
 */
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { LOSS_PAGE_SIZE } from '../../../shared/health/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { invalidArgument } from '../errors.js';

const ID = /^[0-9a-f]{32}$/;
const IDENTITIES = 'config/iam/';

async function listLosses({ healing, nodes }: AdminContext, { query }: AdminRequest): Promise<AdminResponse> {
  const after = query.get('after') ?? '';
  if (after !== '' && !ID.test(after)) throw invalidArgument('after must be the value of next in the previous page.');
  const kind = query.get('kind') ?? 'lost';
  if (kind !== 'lost' && kind !== 'deleted') throw invalidArgument('kind must be lost or deleted.');
  if (kind === 'deleted') return { json: await healing.losses.list(after, kind) };
  const page = await healing.losses.list(after);
  const reports = after === '' ? await nodes.reports() : [];
  const unsaved = reports.flatMap(({ unreadable = [] }) => unreadable.filter((one) => one.isProbablyDeleted !== true));
  return { json: { ...page, versions: [...page.versions, ...unsaved] } };
}

async function acknowledgeLosses({ healing, changes }: AdminContext, { query }: AdminRequest): Promise<AdminResponse> {
  const ids = (query.get('ids') ?? '').split(',');
  if (ids.length > LOSS_PAGE_SIZE || !ids.every((id) => ID.test(id)))
    throw invalidArgument(`ids must be 1 to ${LOSS_PAGE_SIZE} IDs of lost versions, separated by commas.`);
  const identities: string[] = [];
  const acknowledging = healing.losses.acknowledge(ids, {
    continues: query.get('continues') === 'true',
    onClosed({ bucket, key }) {
      if (bucket === SYSTEM_VOLUME && key.startsWith(IDENTITIES)) identities.push(key.slice(IDENTITIES.length));
    },
  });
  return { json: { acknowledged: await acknowledging.finally(() => changes.found(identities)) } };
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
