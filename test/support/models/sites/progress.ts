/** What sites have yet to do. */
import { compareSites } from '../../../../src/shared/client/verify/site.js';
import type { Member } from './member.js';

export async function pendingWork(members: readonly Member[]): Promise<string[]> {
  const found: string[] = [];
  for (const site of members.filter(({ isMts }) => isMts && members.length > 1)) {
    const { peers, primary, incomplete = [], waits = [] } = (await site.sites.sitesStatus({ buckets: 'true' })).mts!;
    if (primary?.problem !== undefined) found.push(`${site.name}: ${primary.problem.reason}`);
    for (const { name, lagChanges, heldAccounts, error } of primary?.followers ?? [])
      if (lagChanges || heldAccounts > 0 || error !== undefined) found.push(`${name} is behind the primary: ${error}`);
    found.push(...[...waits, ...incomplete].map((wait) => `${site.name} waits: ${JSON.stringify(wait)}`));
    if (peers.length !== members.length - 1) found.push(`${site.name} has ${peers.length} peers`);
    for (const { name, pendingChanges, errors } of peers)
      if (pendingChanges > 0) found.push(`${site.name} has changes for ${name}: ${errors.join()}`);
    for (const { bucket, backlog, scanning, lastError } of await site.targets(''))
      if (backlog.count > 0 || scanning) found.push(`${site.name} has a backlog in ${bucket}: ${lastError?.message}`);
  }
  return found;
}

/** What `verify` reports, apart from the lifecycle rules that each site has for itself and from the root user's key. */
export async function reportedLosses(members: readonly Member[], round = 0): Promise<string[]> {
  const found: string[] = [];
  const options = { withBytes: false, signal: new AbortController().signal };
  // A chain that starts elsewhere in each round, so that each site is a source and a target.
  for (let index = round; index < round + members.length - 1; index++) {
    const [source, target] = [index, index + 1].map((one) => members[one % members.length]) as [Member, Member];
    for await (const line of compareSites(source.s3, target.s3, options)) {
      if (!('isLoss' in line) || !line.isLoss || line.bucket === 'logs' || 'isNotReplicated' in line) continue;
      found.push(`verify ${source.name} ${target.name}: ${JSON.stringify(line)}`);
    }
  }
  return found;
}
