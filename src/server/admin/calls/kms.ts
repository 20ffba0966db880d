/** KMS keys: status, listing and creation. */
import { isolatedError, matchesWildcard } from '../../../shared/base/index.js';
import { requireKms } from '../../../engine/content/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { requiredParameter } from '../sealed.js';

export async function kmsStatus(context: AdminContext): Promise<AdminResponse> {
  const kms = requireKms(context.kms);
  const endpoints = [...(await kms.status())].map(([endpoint, fault]) => [endpoint, wordFor(fault)] as const);
  return { json: { name: kms.name, 'default-key-id': kms.defaultKey, endpoints: Object.fromEntries(endpoints) } };
}

/** The KMS status for `admin info`; undefined without a KMS. */
export async function kmsServers({ kms }: AdminContext): Promise<readonly object[] | undefined> {
  const servers = kms && [...(await kms.status())];
  return servers?.map(([endpoint, fault]) => ({
    status: wordFor(fault),
    endpoint,
    ...(fault !== undefined && { mts: { reason: fault } }),
  }));
}

const wordFor = (fault: string | undefined): string => (fault === undefined ? 'online' : 'offline');

/** Tests the key by encrypting and decrypting with it. */
export async function keyStatus(context: AdminContext, { query }: AdminRequest): Promise<AdminResponse> {
  const kms = requireKms(context.kms);
  const keyName = query.get('key-id') || kms.defaultKey;
  const { sealing, opening } = await kms.check(keyName);
  return {
    json: {
      'key-id': keyName,
      ...(sealing !== undefined && { 'encryption-error': sealing.message }),
      ...(opening !== undefined && { 'decryption-error': opening.message }),
    },
  };
}

export async function listKeys(context: AdminContext, { query, may }: AdminRequest): Promise<AdminResponse> {
  const names = await requireKms(context.kms).listKeys();
  const pattern = query.get('pattern') || '*';
  return {
    json: names
      .filter((name) => matchesWildcard(pattern, name) && may('kms:ListKeys', name))
      .map((name) => ({ name, createdAt: '0001-01-01T00:00:00Z', createdBy: '' })),
  };
}

export async function createKey(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  if (context.isIsolated) throw isolatedError('create KMS keys');
  await requireKms(context.kms).createKey(requiredParameter(request, 'key-id'));
  return { empty: 200 };
}
