/**
 * `mts/quarantine`: lists, restores and deletes quarantined versions.
 *
 * A quarantined version is removed from its bucket, but kept on the drives so that an administrator can restore it.
 * Healing quarantines a version that too few drives hold, for example.
 */
import { isStorageError, orUndefined, StorageError } from '../../../shared/base/index.js';
import { isCatchingUp } from '../../../shared/bucket/index.js';
import type { RestoreHooks } from '../../../engine/store/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { wireTime } from '../drive-json.js';
import { AdminError, invalidArgument } from '../errors.js';
import { readPlain, textsIn } from '../sealed.js';

export const QUARANTINE_CALLS = [
  { method: 'GET', path: 'mts/quarantine', name: 'ListQuarantine', needs: ['Heal'], call: listQuarantine },
  { method: 'POST', path: 'mts/quarantine/restore', name: 'RestoreQuarantined', needs: ['Heal'], call: restore },
  { method: 'POST', path: 'mts/quarantine/delete', name: 'DeleteQuarantined', needs: ['Heal'], call: deleteNamed },
  { method: 'POST', path: 'mts/quarantine/empty', name: 'EmptyQuarantine', needs: ['Heal'], call: emptyQuarantine },
];

async function listQuarantine(context: AdminContext): Promise<AdminResponse> {
  const items = await context.healing.quarantine.list();
  return {
    json: items.map(({ quarantinedMs, ...item }) => ({ ...item, quarantined: wireTime(quarantinedMs) })),
  };
}

async function restore(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const id = request.query.get('id') ?? '';
  const { store, healing, replication } = context;
  const hooks: RestoreHooks = {
    // The version's bucket may have been deleted. Create it again, so that the version can be restored into it.
    async before(bucket) {
      if ((await orUndefined(store.bucketSettings(bucket), 'bucket-not-found')) === undefined)
        await orUndefined(store.makeBucket(bucket, { versioning: 'enabled', objectLock: false }), 'bucket-exists');
    },
    isCatchingUp: async (bucket) => isCatchingUp(await store.bucketSettings(bucket)),
    after: (...version) => replication.sendAsNew(...version),
  };
  const { unreadable } = await healing.quarantine.restore(id, hooks).catch((error: unknown) => {
    throw isStorageError(error, 'object-not-found') ? new AdminError('XMinioAdminNoSuchQuarantineItem') : error;
  });
  if (unreadable === undefined) return { json: { id } };
  throw new StorageError(
    'precondition-failed',
    `The files of ${unreadable.name} are back in the bucket, but cannot be read (${unreadable.reason}). ` +
      'Mount the drives that have the rest, then heal the object.',
  );
}

async function deleteNamed({ healing }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const ids = new Set(textsIn(await readPlain(request), 'ids'));
  return { json: { removed: await healing.quarantine.empty({ ids }) } };
}

/** Deletes by age. The CLI does not use this call, because it could delete entries that the user was not shown. */
async function emptyQuarantine(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const age = request.query.get('olderThanMs') ?? '';
  const olderThanMs = Number(age);
  if (!/^\d+(?:\.\d+)?$/.test(age) || !Number.isFinite(olderThanMs))
    throw invalidArgument('olderThanMs must be a number of milliseconds.');
  return { json: { removed: await context.healing.quarantine.empty({ olderThanMs }) } };
}
