/**
 * The site that restricts a user or access key sends that to MinIO, but it may be lost before it can. The other mts sites
 * therefore check that MinIO has the restriction, and otherwise send it themselves.
 */
import { sessionPolicyOf, wasRetired, type Account, type Document } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { FORWARDED, type Entry } from '../outbox.js';
import { policyFor } from '../peer.js';
import { timeMs } from '../state.js';
import { EXPIRATION, grantedMs, isNarrower, isRevokedInTransit, POLICY, SECRET, STATUS } from './grant-times.js';
import { policyOf, seconds, type MinioExport } from './minio-export.js';

/** The grants that another site has revoked. A recreation replaces the secret key. */
export function relayedRevocations({ grantTimes = {}, removedMs, detail }: Entry): string[] {
  const isRecreated = removedMs !== undefined && detail === FORWARDED;
  return [STATUS, SECRET, POLICY, EXPIRATION].filter(
    (grant) => isRevokedInTransit(grantTimes, grant) || (grant === SECRET && isRecreated),
  );
}

/** True if another site has narrowed the policy or expiration of an access key, and no queued change has widened them. */
export function relaysOnlyNarrowing({ grantTimes: times = {} }: Entry): boolean {
  const limits = [POLICY, EXPIRATION];
  return (
    limits.some((grant) => isRevokedInTransit(times, grant)) &&
    limits.every((grant) => grantedMs(times, grant) === undefined)
  );
}

/** Those of the revoked grants that the account still has on MinIO. */
export async function grantsLeft(
  { retiredSecrets }: SiteContext,
  exported: MinioExport,
  kind: 'user' | 'accessKey',
  own: Account,
  revoked: readonly string[],
): Promise<string[]> {
  const name = own.accessKey;
  if (!exported[kind].has(name)) return [];
  if (revoked.includes(EXPIRATION)) await exported.complete(name);
  const remote = exported[kind].get(name) ?? {};
  const tests: Readonly<Record<string, () => boolean | Promise<boolean>>> = {
    [STATUS]: () => !own.isEnabled && remote.status !== 'off' && remote.status !== 'disabled',
    // An unknown secret key is MinIO's own later change, which the comparison takes over.
    [SECRET]: async () => {
      if (remote.secretKey === own.secretKey) return false;
      const { accounts, unknown } = await retiredSecrets.of([name]);
      return unknown.length > 0 || (accounts[0] !== undefined && wasRetired(accounts[0], remote.secretKey ?? ''));
    },
    [POLICY]: async () => {
      const limit = await policyFor(exported.peer, sessionPolicyOf(own.sessionToken));
      return !(await isNarrower(policyOf(remote), limit as Document | undefined));
    },
    [EXPIRATION]: () => seconds(timeMs(remote.expiration ?? undefined)) > seconds(own.expiresMs),
  };
  const left: string[] = [];
  for (const grant of revoked) if ((await tests[grant]?.()) === true) left.push(grant);
  return left;
}
