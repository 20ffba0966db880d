/** The files of an IAM archive. */
import { errorMessage, forEachParallel } from '../../base/index.js';
import { readZip, writeZip } from '../../encoding/index.js';
import type { AccessKeys } from './access-keys.js';

const KEYS_FILE = 'iam-assets/svcaccts.json';
const CONCURRENT_READS = 4;

/**
 * Adds the expirations, names and descriptions of access keys, which MinIO omitted from its export until April 2024.
 * Throws if the archive is damaged, or if the details of a key cannot be read.
 */
export async function withKeyDetails(archive: Buffer, accessKeys: AccessKeys): Promise<Buffer> {
  const files = await readZip(archive);
  const file = files.find(({ name }) => name === KEYS_FILE);
  if (file === undefined) throw new Error(`The server's export is incomplete: it has no ${KEYS_FILE}`);
  const keys = (JSON.parse(Buffer.from(file.bytes).toString()) ?? {}) as Readonly<Record<string, object>>;
  if (Object.values(keys).some((key) => 'expiration' in key)) return archive;
  await forEachParallel(Object.entries(keys), CONCURRENT_READS, async ([accessKey, key]) => {
    const { name, description, expiration } = await accessKeys.serviceAccount(accessKey).catch((cause: unknown) => {
      throw new Error(
        `The server's export is incomplete without the expiration of access key ${accessKey}, and reading it ` +
          `(which needs admin:ListServiceAccounts) failed: ${errorMessage(cause)}`,
        { cause },
      );
    });
    Object.assign(key, { name, description, expiration });
  });
  return writeZip(files.map((one) => (one === file ? { ...one, bytes: Buffer.from(JSON.stringify(keys)) } : one)));
}

/** A user, group, access key or policy attachment. */
export interface ExportedEntry {
  readonly secretKey?: string;
  readonly status?: string;
  readonly members?: readonly string[] | null;
  readonly policy?: string;
  readonly parent?: string;
  readonly groups?: readonly string[] | null;
  readonly claims?: Readonly<Record<string, unknown>> | null;
  readonly sessionPolicy?: unknown;
  readonly name?: string;
  readonly description?: string;
  readonly expiration?: string | null;
}

/** The entries of a file such as `users`, with their names. Throws if a required file is missing. */
export type ArchiveReader = (file: string, isOptional?: boolean) => [string, ExportedEntry][];

export async function archiveReader(archive: Buffer): Promise<ArchiveReader> {
  const files = new Map((await readZip(archive)).map(({ name, bytes }) => [name, bytes]));
  return (file, isOptional = false) => {
    const bytes = files.get(`iam-assets/${file}.json`);
    if (bytes === undefined && !isOptional) throw new Error(`the export has no ${file}.json`);
    return Object.entries(
      (JSON.parse(Buffer.from(bytes ?? '').toString() || '{}') ?? {}) as Record<string, ExportedEntry>,
    );
  };
}
