/** A bucket on an S3 server as one side of a comparison. */
import { createHash } from 'node:crypto';
import { isS3Error } from '../errors.js';
import type { S3 } from '../s3.js';
import type { Marker, ObjectHead } from '../s3-types.js';
import type { Facts, ListedKey, ListedVersion, Side, VerifyOptions } from './types.js';

const DESCRIPTIVE = /^(content-(type|encoding|language|disposition)|cache-control|expires|x-amz-meta-.*)$/;

export function s3Side(s3: S3, bucket: string, { prefix, signal }: VerifyOptions): Side {
  return {
    async *keys(): AsyncGenerator<ListedKey, void> {
      let current: { key: string; versions: ListedVersion[] } | undefined;
      let marker: Marker | undefined;
      do {
        const page = await s3.listVersions(bucket, { prefix, marker, signal });
        for (const { key, versionId, isDeleteMarker, sizeBytes, modifiedAt } of page.entries) {
          if (current !== undefined && current.key !== key) yield current;
          if (current?.key !== key) current = { key, versions: [] };
          current.versions.push({ versionId, isDeleteMarker, size: sizeBytes, modifiedMs: modifiedAt.getTime() });
        }
        marker = page.next;
      } while (marker !== undefined);
      if (current !== undefined) yield current;
    },

    async describe(key, versionId, withBytes) {
      // Without the first, a server that lacks the version would fetch it from the other side.
      const headers = { 'x-minio-source-proxy-request': 'false', 'x-amz-tagging-directive': 'ACCESS' };
      const options = { versionId, signal, headers };
      let head: ObjectHead;
      try {
        head = await s3.head(bucket, key, options);
      } catch (error) {
        const found = isS3Error(error) ? BY_STATUS[error.status] : undefined;
        if (found === undefined) throw error;
        return found;
      }
      const shown = head.headers['x-amz-tagging']?.toString();
      const mustAsk = shown === undefined && (head.headers['x-amz-tagging-count'] !== undefined || !isMinio(head));
      const tags = new URLSearchParams(mustAsk ? await s3.tagsOf(bucket, key, versionId) : (shown ?? ''));
      const facts = factsOf(head.etag, Object.entries(head.headers), tags);
      return withBytes ? { ...facts, bytes: await digestOf((await s3.get(bucket, key, options)).body) } : facts;
    },
  };
}

const BY_STATUS: Readonly<Record<number, 'absent' | 'marker' | 'sealed'>> = {
  404: 'absent',
  405: 'marker',
  400: 'sealed',
};

/** Other services do not count tags in a HEAD response. */
const isMinio = ({ headers }: ObjectHead): boolean => /^(minio|mts)/i.test(headers['server']?.toString() ?? '');

/** @param metadata headers of a response, or the same names as they are stored */
export function factsOf(etag: string, metadata: Iterable<readonly [string, unknown]>, tags: URLSearchParams): Facts {
  const values = new Map([...metadata].map(([name, value]) => [name.toLowerCase(), String(value)]));
  const mode = values.get('x-amz-object-lock-mode')?.toUpperCase();
  const untilSeconds = Math.floor(Date.parse(values.get('x-amz-object-lock-retain-until-date') ?? '') / 1000);
  tags.sort();
  return {
    ...Object.fromEntries([...values].filter(([name]) => DESCRIPTIVE.test(name))),
    etag,
    tags: tags.toString(),
    retention: mode ? `${mode} ${untilSeconds}` : '',
    legalHold: values.get('x-amz-object-lock-legal-hold')?.toUpperCase() || 'OFF',
  };
}

export async function digestOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) hash.update(chunk);
  return hash.digest('hex');
}
