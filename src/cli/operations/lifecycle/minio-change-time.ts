/** MinIO reports no time of change for a bucket without lifecycle rules, but its drives record when the last was removed. */
import { isS3Error, loadAdmin, type S3 } from '../../../shared/client/index.js';
import { decodeBucketMetadata, decodeVersion, entryShardIndex, nsToMs } from '../../../shared/format/index.js';
import { parseXlMeta, unframeShard, ZERO_TIME_NS } from '../../../shared/format/index.js';

/** Has no time for other servers, and for a bucket that never had a rule. It is hidden without `admin:InspectData`. */
export async function minioRulesChange(s3: S3, bucket: string): Promise<{ updatedAt?: string; isTimeHidden?: true }> {
  if (!(await s3.runs(['minio']))) return {};
  const admin = new (await loadAdmin()).Admin(s3);
  const files = await admin.inspect('.minio.sys', `buckets/${bucket}/.metadata.bin/xl.meta`).catch((error: unknown) => {
    if (!isS3Error(error) || (error.status >= 500 && error.status !== 501)) throw error;
  });
  if (files === undefined) return { isTimeHidden: true };
  const changedNs = changeTimeOf(
    files.flatMap(({ drive, bytes }) => (bytes && drive.endsWith('/xl.meta') ? bytes : [])),
  );
  return changedNs > ZERO_TIME_NS ? { updatedAt: new Date(nsToMs(changedNs)).toISOString() } : {};
}

/** If a data shard is missing, the result is the time of the latest change of any bucket setting, which is never earlier. */
function changeTimeOf(files: readonly Uint8Array[]): bigint {
  const copies = files
    .map((bytes) => parseXlMeta(bytes))
    .flatMap(({ versions, inline }) => versions.map((entry) => ({ entry, inline })));
  const [latest] = copies.toSorted((a, b) => Number(b.entry.header.modTimeNs - a.entry.header.modTimeNs));
  if (latest === undefined) return ZERO_TIME_NS;
  const version = decodeVersion(latest.entry);
  if (version.kind !== 'object') return version.modTimeNs;
  const pieces: Uint8Array[] = [];
  for (let index = 1; index <= version.erasure.dataShards; index++) {
    const shard = copies
      .find(({ entry }) => entry.header.modTimeNs === version.modTimeNs && entryShardIndex(entry) === index)
      ?.inline.get(version.versionId);
    if (shard === undefined) return version.modTimeNs;
    pieces.push(...unframeShard(shard, shard.length));
  }
  const { documents, createdNs } = decodeBucketMetadata(Buffer.concat(pieces).subarray(0, version.size));
  const { updatedNs = ZERO_TIME_NS } = documents.get('LifecycleConfigXML') ?? {};
  return updatedNs > createdNs ? updatedNs : ZERO_TIME_NS;
}
