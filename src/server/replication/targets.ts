/**
 * Remote targets: the servers and buckets that replication rules name by ARN. A target has the JSON form that MinIO
 * uses both in its admin API and on its drives.
 */
import { StorageError } from '../../shared/base/index.js';
import type { BucketSettings } from '../../shared/bucket/index.js';
import { openBucketDocument, sealBucketDocument, type Kms } from '../../engine/content/index.js';

export interface RemoteTarget {
  readonly arn: string;
  readonly sourcebucket: string;
  /** `host` or `host:port`. */
  readonly endpoint: string;
  readonly secure: boolean;
  readonly credentials: { readonly accessKey: string; readonly secretKey: string; readonly sessionToken?: string };
  readonly targetbucket: string;
  readonly type: string;
  /** Path-style addressing: `on`, `off` or `auto`. */
  readonly path?: string;
  readonly api?: string;
  readonly region?: string;
  /** Bytes per second; absent or 0 for no limit. */
  readonly bandwidthlimit?: number;
  readonly replicationSync?: boolean;
  readonly storageclass?: string;
  /** Nanoseconds. */
  readonly healthCheckDuration?: number;
  readonly disableProxy?: boolean;
  readonly resetBeforeDate?: string;
  readonly resetID?: string;
  /** The peer's deployment ID, in site replication. */
  readonly deploymentID?: string;
  /**
   * True for an S3 service without MinIO's extensions, which assigns its own version IDs and times. Only mts has this
   * field.
   */
  readonly plainS3?: boolean;
}

const FILE = 'bucket-targets.json';

/**
 * Caches the parsed targets, keyed by the bytes of the stored document. The settings of a bucket return the same
 * Uint8Array until they change.
 */
const opened = new WeakMap<Uint8Array, readonly RemoteTarget[]>();

/**
 * The targets with their secrets, including JSON fields that mts does not know. Throws as `openBucketDocument` does.
 */
export async function readTargets(
  bucket: string,
  { documents }: Pick<BucketSettings, 'documents'>,
  kms: Kms | undefined,
): Promise<readonly RemoteTarget[]> {
  const bytes = documents.get('BucketTargetsConfigJSON');
  if (bytes === undefined) return [];
  let targets = opened.get(bytes);
  if (targets !== undefined) return targets;
  const metadata = documents.get('BucketTargetsConfigMetaJSON') ?? new Uint8Array();
  targets = decodeTargets(bucket, await openBucketDocument({ bytes, metadata }, { bucket, file: FILE }, kms));
  opened.set(bytes, targets);
  return targets;
}

function decodeTargets(bucket: string, json: Uint8Array): readonly RemoteTarget[] {
  try {
    const document = JSON.parse(Buffer.from(json).toString()) as Record<string, RemoteTarget[] | null> | null;
    return (document?.['targets'] ?? document?.['Targets'] ?? []).map((target) => ({
      ...target,
      credentials: { ...target.credentials },
    }));
  } catch {
    // The parser's message would quote the document, which has secrets.
    throw new StorageError('content-corrupt', `The remote targets of the bucket ${bucket} cannot be read`, { bucket });
  }
}

/** Encodes the targets as the entries of `BucketSettings.documents` that `readTargets` reads. */
export async function targetDocuments(
  bucket: string,
  targets: readonly RemoteTarget[],
  kms: Kms | undefined,
): Promise<BucketSettings['documents']> {
  const { bytes, metadata } =
    targets.length === 0
      ? { bytes: new Uint8Array(), metadata: new Uint8Array() }
      : await sealBucketDocument(Buffer.from(JSON.stringify({ targets })), { bucket, file: FILE }, kms);
  return new Map([
    ['BucketTargetsConfigJSON', bytes],
    ['BucketTargetsConfigMetaJSON', metadata],
  ]);
}

export function targetUrl({ secure, endpoint }: Pick<RemoteTarget, 'secure' | 'endpoint'>): string {
  return `${secure ? 'https' : 'http'}://${endpoint}`;
}

/** The URL of the target bucket, for error and log messages. */
export function targetName(target: Pick<RemoteTarget, 'secure' | 'endpoint' | 'targetbucket'>): string {
  return `${targetUrl(target)}/${target.targetbucket}`;
}
