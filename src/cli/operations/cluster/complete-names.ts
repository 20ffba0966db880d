/** Shell completion of the drives, nodes, jobs and users of a server. */
import { loadAdmin, loadIdentities, type S3 } from '../../../shared/client/index.js';
import { driveName } from '../../../shared/health/status/checks/subjects.js';
import { clusterState } from '../../../shared/health/status/cluster-state.js';
import { listedDrives } from './names.js';

export type NameKind = 'drive' | 'node' | 'job' | 'user';

const OFFERED_MAX = 200;

export async function completeNames(s3: S3, kind: NameKind, begun: string, signal: AbortSignal): Promise<string[]> {
  const names = await namesOf(s3, kind, signal);
  // Omit names with control characters: a line break would split one name into two completions.
  return names
    .filter((name) => name.startsWith(begun) && !/\p{Cc}/u.test(name))
    .sort()
    .slice(0, OFFERED_MAX);
}

async function namesOf(s3: S3, kind: NameKind, signal: AbortSignal): Promise<string[]> {
  if (kind === 'user') return Object.keys(await new (await loadIdentities()).Identities(s3).users.list(signal));
  const { Admin, JobsClient } = await loadAdmin();
  if (kind === 'job') return (await new JobsClient(s3).list(signal)).map(({ id }) => id);
  const state = clusterState({ info: await new Admin(s3).info(signal), nowMs: Date.now() });
  return kind === 'drive' ? listedDrives(state).map(driveName) : state.nodes.map(({ endpoint }) => endpoint);
}
