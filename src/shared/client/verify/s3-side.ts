/** A bucket on an S3 server as one side of a comparison. */
import { digestOf, groupByKey } from '../../base/index.js';
import { entriesOf } from '../pages.js';
import type { S3 } from '../s3.js';
import type { VersionEntry } from '../s3-types.js';
import { INSPECTION_HEADERS, shownByError, tagsOfHead } from '../versions/description.js';
import { compareFieldsOfHead } from '../versions/fields.js';
import type { ListedKey, ListedVersion, Side, VerifyOptions } from './types.js';

export function s3Side(s3: S3, bucket: string, verifyOptions: VerifyOptions): Side {
  const { prefix, signal } = verifyOptions;
  let encrypts: Promise<boolean> | undefined;
  return {
    encryptsByDefault: () =>
      (encrypts ??= s3.encryptionOf(bucket).then(
        ({ algorithm }) => algorithm !== '',
        () => false,
      )),

    async *keys(): AsyncGenerator<ListedKey, void> {
      for await (const all of groupByKey(entriesOf((marker) => s3.listVersions(bucket, { prefix, marker, signal }))))
        yield { key: all[0].key, versions: all.map(listed) };
    },

    async *unlistedKeys() {
      yield* verifyOptions.findUnlisted?.(s3, bucket, verifyOptions) ?? [];
    },

    async describe(key, versionId, withBytes) {
      const options = { versionId, signal, headers: INSPECTION_HEADERS };
      const head = await s3.head(bucket, key, options).catch(shownByError);
      if (typeof head === 'string') return head;
      const fields = compareFieldsOfHead(head, await tagsOfHead(s3, bucket, head, versionId));
      return withBytes ? { ...fields, bytes: await digestOf((await s3.get(bucket, key, options)).body) } : fields;
    },
  };
}

function listed({ versionId, isDeleteMarker, sizeBytes, modifiedAt, etag }: VersionEntry): ListedVersion {
  return { versionId, isDeleteMarker, size: sizeBytes, modifiedMs: modifiedAt.getTime(), etag };
}
