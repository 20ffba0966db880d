/** The details that `stat` shows for one object or file. */
import { stat as statFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { contentTypeOf } from '../../../shared/base/index.js';
import { shownMetadata } from './find.js';
import { knownSize, type ObjectHead } from '../../../shared/client/index.js';
import { ATTRIBUTES_HEADER, fileAttributes } from '../transfer/file-attributes.js';
import type { RemoteLocation } from '../transfer/location.js';
import type { Listed } from './list.js';

export interface ObjectStat extends Pick<
  Listed,
  'name' | 'type' | 'sizeBytes' | 'etag' | 'versionId' | 'isDeleteMarker'
> {
  /** Undefined for the buckets that `stat ALIAS` lists. */
  readonly modifiedAt: Date | undefined;
  readonly metadata: Readonly<Record<string, string>>;
  readonly checksum?: Readonly<Record<string, string>>;
  readonly replicationStatus?: string;
  readonly expiration?: string;
  readonly restore?: string;
}

/** HeadObject, with checksums. */
export async function statObject(
  location: RemoteLocation,
  name: string,
  choice: { versionId?: string | undefined; signal?: AbortSignal },
): Promise<ObjectStat> {
  const { s3, bucket, key } = location;
  const head = await s3.support.withChecksums(bucket, (headers) => s3.head(bucket, key, { ...choice, headers }));
  return { ...fromHead(head), name };
}

function fromHead(head: ObjectHead): Omit<ObjectStat, 'name'> {
  const { etag, versionId, modifiedAt, headers } = head;
  const text = (name: string): string | undefined => (typeof headers[name] === 'string' ? headers[name] : undefined);
  const checksum = Object.fromEntries(
    Object.entries(headers).flatMap(([name, value]) => {
      const kind = /^x-amz-checksum-(crc32|crc32c|crc64nvme|sha1|sha256)$/.exec(name)?.[1];
      return kind === undefined || typeof value !== 'string' ? [] : [[kind.toUpperCase(), value] as const];
    }),
  );
  const replicationStatus = text('x-amz-replication-status');
  const [expiration, restore] = [text('x-amz-expiration'), text('x-amz-restore')];
  return {
    type: 'file',
    sizeBytes: knownSize(head),
    etag,
    versionId,
    modifiedAt,
    metadata: shownMetadata(headers),
    ...(Object.keys(checksum).length === 0 ? {} : { checksum }),
    ...(replicationStatus === undefined ? {} : { replicationStatus }),
    ...(expiration === undefined ? {} : { expiration }),
    ...(restore === undefined ? {} : { restore }),
  };
}

/** A file or folder of this machine, with the attributes that `cp -a` would store. */
export async function statLocal(path: string, name = basename(path)): Promise<ObjectStat> {
  const stats = await statFile(path, { bigint: true });
  const isFolder = stats.isDirectory();
  return {
    name: isFolder ? `${name}/` : name,
    type: isFolder ? 'folder' : 'file',
    modifiedAt: stats.mtime,
    sizeBytes: Number(stats.size),
    etag: '',
    metadata: {
      'Content-Type': isFolder ? 'application/octet-stream' : contentTypeOf(path),
      [spelled(ATTRIBUTES_HEADER)]: fileAttributes(stats),
    },
  };
}

const spelled = (name: string): string =>
  name.replace(/(^|-)([a-z])/g, (_all, dash: string, letter: string) => dash + letter.toUpperCase());
