/**
 * Every policy that is sent to a server passes through this file, because MinIO changes the meaning of some policy
 * documents when it stores them. For MinIO, a policy is rewritten into a form that keeps its meaning, or refused.
 */
import { errorMessage, isRecord, tryParseJson, UsageError } from '../base/index.js';
import { readZip, writeZip, type ZipEntry } from '../encoding/index.js';
import { checkMinioRelease, grantsMore, minioPolicy, PolicyError } from '../policy/index.js';
import { minioRelease } from './abilities.js';
import { isS3Error } from './errors.js';
import type { S3 } from './s3.js';

/** Concurrent writes share one request for the server's MinIO release. */
const pendingReleases = new WeakMap<S3, Promise<string | undefined>>();

/**
 * The date of the server's MinIO release, or undefined if the server refuses to report it. The policy is then sent
 * without the check against the release, and the server accepts or rejects it.
 */
function releaseOf(s3: S3): Promise<string | undefined> {
  const release =
    pendingReleases.get(s3) ??
    minioRelease(s3).catch((error: unknown) => {
      if (isS3Error(error) && (error.status < 500 || error.status === 501)) return undefined;
      throw error;
    });
  pendingReleases.set(s3, release);
  return release.finally(() => pendingReleases.delete(s3));
}

type Release = () => Promise<string | undefined>;

/**
 * The document to send to MinIO. Throws policy-invalid if the server's release cannot store the policy.
 * @param bucket undefined for the policy of an identity
 */
export async function policyForMinio<T>(
  s3: S3,
  document: T,
  bucket?: string,
  release: Release = () => releaseOf(s3),
): Promise<T | object> {
  if (!hasContent(document)) return document;
  const policy = minioPolicy(document, bucket !== undefined);
  await checkMinioRelease(policy, bucket, release);
  return policy;
}

/** Like `policyForMinio`, but for any server. If the server is not MinIO, returns the document unchanged. */
export async function storablePolicy<T>(
  s3: S3,
  document: T,
  bucket: string | undefined,
  release: Release,
): Promise<T | object> {
  return (await isPolicyForMinio(s3, document)) ? policyForMinio(s3, document, bucket, release) : document;
}

const isPolicyForMinio = async (s3: S3, document: unknown): Promise<boolean> =>
  hasContent(document) && (await s3.identify()) === 'minio';

/** False for the values that stand for "no policy". */
const hasContent = (document: unknown): boolean =>
  typeof document === 'object' && Object.values(document ?? {}).some((member) => member !== null && member !== '');

/**
 * Applies `storablePolicy` to each policy in an archive of identities or of bucket settings. Throws UsageError if the
 * server cannot store one of the policies.
 */
export async function withStorablePolicies(s3: S3, archive: Buffer): Promise<Buffer> {
  const entries: ZipEntry[] = [];
  let isRewritten = false;
  let release: Promise<string | undefined> | undefined;
  const storable = async (subject: string, document: unknown, bucket?: string): Promise<unknown> => {
    try {
      const policy = await storablePolicy(s3, document, bucket, () => (release ??= releaseOf(s3)));
      isRewritten ||= policy !== document;
      return policy;
    } catch (error) {
      if (!(error instanceof PolicyError)) throw error;
      throw new UsageError(`Nothing was imported, because of ${subject}: ${error.message}.`);
    }
  };
  for (const entry of await readZip(archive)) {
    const [, folder = '', file] = /^([^/]+)\/(policy|policies|svcaccts)\.json$/.exec(entry.name) ?? [];
    let content = file && tryParseJson(Buffer.from(entry.bytes).toString());
    if (file === 'policy') content = await storable(`the policy of bucket ${folder}`, content, folder);
    else if (isRecord(content)) {
      const members = new Map(Object.entries(content));
      for (const [name, member] of members)
        if (file === 'policies') members.set(name, await storable(`the policy ${name}`, member));
        else if (isRecord(member))
          members.set(name, {
            ...member,
            sessionPolicy: await storable(`the policy of access key ${name}`, member['sessionPolicy']),
          });
      content = Object.fromEntries(members);
    }
    entries.push(isRecord(content) ? { ...entry, bytes: Buffer.from(JSON.stringify(content)) } : entry);
  }
  return isRewritten ? writeZip(entries) : archive;
}

/** Where a server keeps one policy, as JSON. The empty text stands for none. */
interface PolicyPlace {
  readonly bucket?: string;
  /** Nothing is stored yet. */
  readonly isNew?: boolean;
  /** True if the policy only restricts access, as an access key's does. Storing no policy then grants more. */
  readonly isRestriction?: boolean;
  readonly read: () => Promise<string>;
  readonly write: (document: string) => Promise<unknown>;
  readonly restore: (document: string) => Promise<unknown>;
}

/**
 * Writes a policy. On MinIO, it is read back if the caller has that permission; if it then grants more than was sent, the
 * previous one is restored and the call throws.
 */
export async function writePolicy(s3: S3, text: string, place: PolicyPlace): Promise<void> {
  const document = tryParseJson(text);
  if (!(await isPolicyForMinio(s3, document))) return void (await place.write(text));
  const sent = await policyForMinio(s3, document, place.bucket);
  const read = (): Promise<string | undefined> =>
    place.read().catch((error: unknown) => {
      if (isS3Error(error, 'AccessDenied')) return undefined;
      throw error;
    });
  const before = place.isNew === true ? '' : await read();
  await place.write(JSON.stringify(sent));
  if (before === undefined) return;
  const stored = await read().catch((cause: unknown) => {
    throw new Error(`The policy was sent, but reading it back failed: ${errorMessage(cause)}`, { cause });
  });
  if (stored === undefined || !((stored === '' && place.isRestriction === true) || grantsMore(stored, sent))) return;
  const problem = `MinIO stored a policy that grants more than the one that was sent (${stored || 'no policy'})`;
  await place.restore(before).catch((cause: unknown) => {
    throw new Error(`${problem}, and it is still in effect; replace it. Undoing failed: ${errorMessage(cause)}`, {
      cause,
    });
  });
  throw new Error(`${problem}. The change was undone.`);
}
