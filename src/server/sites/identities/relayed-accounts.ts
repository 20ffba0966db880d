/**
 * The site that restricts a user or access key sends that to MinIO, but it may be lost before it can. The other mts sites
 * therefore check that MinIO has the restriction, and otherwise send it themselves.
 */
import type { Account } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { FORWARDED, type Entry } from '../outbox.js';
import { EXPIRATION, grantedMs, isRevokedInTransit, POLICY, SECRET, STATUS } from './grant-times.js';
import { expiresLater, hasFormerSecret, hasWiderPolicy, isDisabledOn, type MinioExport } from './minio-export.js';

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
  context: SiteContext,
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
    [STATUS]: () => !own.isEnabled && !isDisabledOn(remote),
    // An unknown secret key is MinIO's own later change, which the comparison takes over.
    [SECRET]: async () =>
      remote.secretKey !== own.secretKey && (await hasFormerSecret({ context, own, remote })) !== false,
    [POLICY]: () => hasWiderPolicy(exported.peer, remote, own),
    [EXPIRATION]: () => expiresLater(remote, own),
  };
  const left: string[] = [];
  for (const grant of revoked) if ((await tests[grant]?.()) === true) left.push(grant);
  return left;
}
