/** `mts/narrowed-policies`: the stored policies that grant less than they do on MinIO. */
import { setImmediate } from 'node:timers/promises';
import { mapInOrder, orUndefined } from '../../../shared/base/index.js';
import { narrowingsOf, type NarrowedPolicy } from '../../../shared/policy/index.js';
import { sessionPolicyOf } from '../../iam/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';

const BUCKETS_AT_ONCE = 16;

/** Policies that the requester may not read are only counted, in `hidden`. */
export async function listNarrowedPolicies(
  { changes, store }: AdminContext,
  { may, permission, signal }: AdminRequest,
): Promise<AdminResponse> {
  const directory = await changes.directory();
  const policies: NarrowedPolicy[] = [];
  let hidden = 0;
  const check = async (kind: NarrowedPolicy['kind'], name: string, document: unknown): Promise<void> => {
    if (document === undefined) return;
    const narrowings = narrowingsOf(document, kind === 'bucket');
    if (narrowings.length > 0) {
      const isVisible =
        kind === 'bucket'
          ? await permission.may('GetBucketPolicy', name, '')
          : may(kind === 'policy' ? 'admin:ListUserPolicies' : 'admin:ListServiceAccounts', '');
      if (isVisible) policies.push({ kind, name, narrowings });
      else hidden++;
    }
    await setImmediate(undefined, { signal });
  };
  for (const [name, { document }] of [...directory.storedPolicies]) await check('policy', name, document);
  for (const [name, { sessionToken }] of [...directory.accessKeys])
    await check('access key', name, sessionPolicyOf(sessionToken));
  const buckets = await store.listBuckets();
  const documents = mapInOrder(
    buckets,
    BUCKETS_AT_ONCE,
    async ({ name }) => [name, await policyOfBucket(store, name)] as const,
  );
  for await (const [name, document] of documents) await check('bucket', name, document);
  return { json: { policies, hidden } };
}

async function policyOfBucket(store: AdminContext['store'], name: string): Promise<Uint8Array | undefined> {
  return (await orUndefined(store.bucketSettings(name), 'bucket-not-found'))?.documents.get('PolicyConfigJSON');
}
