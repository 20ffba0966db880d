/** Shows which secret keys an edit has changed, if the root password has changed with it. */
import { mapParallel } from '../../../shared/base/index.js';
import type { ServerState } from '../../../shared/provision/index.js';
import { slowDigest } from '../../iam/index.js';
import type { SecretBatch, StartupRecord } from './stored-record.js';

/** Each batch delays a start with an edited file by one slow digest. */
const BATCHES_MAX = 16;
export const DIGESTS_AT_ONCE = 2;

type Secrets = ReadonlyMap<string, string>;

const digestOf = (secrets: readonly (string | undefined)[], salt: string): Promise<string> =>
  slowDigest(JSON.stringify(secrets), salt);

const saltOf = (salt: string, names: readonly string[]): string => `${salt}${names[0]}`;

export function batchesOf(all: readonly string[], secrets: Secrets, salt: string): Promise<SecretBatch[]> {
  const size = Math.max(1, Math.ceil(all.length / BATCHES_MAX));
  const slices = Array.from({ length: Math.ceil(all.length / size) }, (_, at) => all.slice(at * size, (at + 1) * size));
  return mapParallel(slices, DIGESTS_AT_ONCE, async (names) => {
    const inFile = names.map((name) => secrets.get(name));
    return { names, digest: await digestOf(inFile, saltOf(salt, names)) };
  });
}

/**
 * The accounts whose secret key differs from the server's, although the edit may have left it as it was. The edit has
 * changed it if its own digest differs, or if the server still has all secret keys of its batch.
 */
export async function possiblyUnedited(
  { batches, salt }: StartupRecord,
  secrets: Secrets,
  differing: Secrets,
  { users, accessKeys }: ServerState,
): Promise<string[]> {
  const affected = batches.filter(({ names }) => names.some((name) => differing.has(name)));
  const found = await mapParallel(affected, DIGESTS_AT_ONCE, async ({ names, digest }) => {
    const matches = async (secretOf: (name: string) => string | undefined): Promise<boolean> =>
      digest === (await digestOf(names.map(secretOf), saltOf(salt, names)));
    const isEdited =
      names.length === 1
        ? !(await matches((name) => secrets.get(name)))
        : await matches((name) => (users.get(name) ?? accessKeys.get(name))?.secretKey);
    return isEdited ? [] : names.filter((name) => differing.has(name));
  });
  return found.flat();
}
