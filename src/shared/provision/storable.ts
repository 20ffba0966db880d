/**
 * MinIO stores some policies in another form than the one that it receives. The policies of a provisioning file are
 * converted to the stored form before they are compared with those of the server, or sent to it.
 */
import { loadPolicyWrites } from '../client/index.js';
import type { Support } from './buckets/support.js';
import type { ProvisioningFile } from './file/read.js';
import type { Target } from './target.js';
import type { Json } from './types.js';

/** The file with its policies in the form that the server keeps. Throws UsageError for one that it cannot store. */
export async function storableFile(
  { s3 }: Target,
  file: ProvisioningFile,
  support: Support,
): Promise<ProvisioningFile> {
  const { storablePolicy } = await loadPolicyWrites();
  const storable = async <Entry extends { readonly policy?: Json }>(
    section: 'buckets' | 'policies' | 'accessKeys',
    declared: ReadonlyMap<string, Entry>,
  ): Promise<Map<string, Entry>> => {
    const entries = new Map(declared);
    for (const [name, entry] of declared) {
      if (entry.policy === undefined) continue;
      const bucket = section === 'buckets' ? name : undefined;
      const policy = await storablePolicy(s3, entry.policy, bucket, () => support.release()).catch((error: unknown) =>
        file.check([section, name, 'policy'], () => {
          throw error;
        }),
      );
      entries.set(name, { ...entry, policy });
    }
    return entries;
  };
  const { declared } = file;
  return {
    ...file,
    declared: {
      ...declared,
      buckets: await storable('buckets', declared.buckets),
      policies: await storable('policies', declared.policies),
      accessKeys: await storable('accessKeys', declared.accessKeys),
    },
  };
}
