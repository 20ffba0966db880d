/** The file of the previous start, on the drives. */
import { createHmac } from 'node:crypto';
import type { Held } from '../../../engine/cluster/index.js';
import type { Documents } from '../../../engine/store/index.js';
import { isRecord } from '../../../shared/base/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import { SECTION_NAMES, type Declared, type OldRecord, type ServerState } from '../../../shared/provision/index.js';
import { newSalt, slowDigest } from '../../iam/index.js';

const PATH = 'mts/startup-file.json';
/** Only nodes of release 0.5 write it. They also take its lock while they apply a file. */
const OLD_PATH = 'mts/provisioning.json';
const LOCK_WAIT_MS = 5000;

type Entry = Readonly<Record<string, unknown>>;

interface RecordedEntry {
  readonly section: string;
  readonly name: string;
  readonly entry: Entry;
  /** The start could not create the entry. It is new for each later edit, until something else creates it. */
  readonly isSkipped?: boolean | undefined;
}

/** One slow digest of the secret keys that the file has for these accounts. */
export interface SecretBatch {
  readonly names: readonly string[];
  readonly digest: string;
}

export interface StartupRecord {
  readonly salt: string;
  /** The slow digest of the file. It is empty from the first change until the last, so the next start continues. */
  readonly digest: string;
  /** Without secret keys. */
  readonly entries: readonly RecordedEntry[];
  /** The secret keys that starts have found in use. MinIO and release 0.5 remove them without telling IAM. */
  readonly secrets: readonly string[];
  /** Unlike `secrets`, these can still be compared after the root password has changed. */
  readonly batches: readonly SecretBatch[];
  /** The last file in the record of release 0.5, which is the newer record once this differs. */
  readonly oldFile: string;
}

const RECORD = storedDocument<StartupRecord>({
  name: 'record of the provisioning file',
  version: 1,
  schema: (v) =>
    v.openFields({
      salt: v.string(),
      digest: v.string(),
      entries: v.array(
        v.openFields({
          section: v.string(),
          name: v.string(),
          entry: v.custom<Entry>(isRecord, 'expected an entry'),
          isSkipped: v.optional(v.boolean()),
        }),
      ),
      secrets: v.array(v.string()),
      batches: v.array(v.openFields({ names: v.array(v.string()), digest: v.string() })),
      oldFile: v.string(),
    }),
});

const OLD_RECORD = storedDocument<OldRecord>({
  name: 'record of provisioning files',
  version: 1,
  schema: (v) => v.openFields({ files: v.array(v.string()), entries: v.recordOf(v.recordOf(v.array(v.string()))) }),
});

export interface Records {
  readonly record: StartupRecord;
  readonly old: OldRecord | undefined;
  /** True if a node of release 0.5 has applied the latest file. */
  readonly isOldNewer: boolean;
  readonly isFirstStart: boolean;
}

export const emptyRecord = (): StartupRecord => ({
  salt: newSalt(),
  digest: '',
  entries: [],
  secrets: [],
  batches: [],
  oldFile: '',
});

export const entriesOf = (
  declared: Declared,
  isSkipped?: (section: keyof Declared, name: string) => boolean,
): StartupRecord['entries'] =>
  SECTION_NAMES.flatMap((section) =>
    [...(declared[section] as ReadonlyMap<string, Entry>)].map(([name, declaredEntry]) => {
      const { secretKey: _, ...entry } = declaredEntry;
      return { section, name, entry, ...(isSkipped?.(section, name) && { isSkipped: true }) };
    }),
  );

/** @param current leaves out the skipped entries that this server still lacks */
export const declaredIn = ({ entries }: StartupRecord, current?: ServerState): Declared =>
  Object.fromEntries(
    SECTION_NAMES.map((section) => [
      section,
      new Map(
        entries
          .filter((one) => one.section === section && (!one.isSkipped || current?.[section].has(one.name) !== false))
          .map(({ name, entry }) => [name, entry]),
      ),
    ]),
  ) as unknown as Declared;

/** A large file has too many secrets for a slow digest of each. The key is the root password, which is not on the drives. */
export async function secretDigester(
  rootSecret: string,
  salt: string,
): Promise<(name: string, secret: string) => string> {
  const key = await slowDigest(rootSecret, salt);
  return (name, secret) =>
    createHmac('sha256', key)
      .update(JSON.stringify([name, secret]))
      .digest('base64url')
      .slice(0, 22);
}

export class StoredRecord {
  constructor(private readonly documents: Documents) {}

  /** Throws state-unreadable and store errors. */
  async read(): Promise<Records> {
    const [stored, old] = await Promise.all([
      this.documents.load(PATH, RECORD),
      this.documents.load(OLD_PATH, OLD_RECORD),
    ]);
    const record = stored ?? emptyRecord();
    const isOldNewer = (old?.files.at(-1) ?? record.oldFile) !== record.oldFile;
    return { record, old, isOldNewer, isFirstStart: stored === undefined && old === undefined };
  }

  /** Runs work while no other node applies a file. Throws timed-out. */
  exclusively<T>(work: (lock: Held) => Promise<T>): Promise<T> {
    return this.documents.locked(`${OLD_PATH}.lock`, work, LOCK_WAIT_MS);
  }

  async write(record: StartupRecord, lock: Held): Promise<void> {
    await this.documents.write(PATH, RECORD.encode(record), lock);
  }
}
