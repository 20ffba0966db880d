/** The inventory: the features and settings that a deployment uses, read from a running server or from its drives. */
import { errorMessage } from '../../../shared/base/index.js';
import type { Environment, StoredSettings } from '../../../shared/config/index.js';
import { mapLimited } from '../requests.js';

export interface BucketInventory {
  readonly name: string;
  /** The bucket's configuration documents, by their names in `.metadata.bin`, such as `PolicyConfigJSON`. */
  readonly documents: ReadonlyMap<string, string>;
}

/** A part that could not be read is undefined, and has an entry in `gaps`. */
export interface Inventory {
  readonly backend: 'erasure' | 'fs' | 'gateway';
  /** The file system type of each drive, as `mount` prints it, or `unknown`. */
  readonly fileSystems: ReadonlyMap<string, string> | undefined;
  readonly environment: Environment | undefined;
  /** The server's arguments. */
  readonly commandLine: string | undefined;
  readonly settings: StoredSettings | undefined;
  readonly buckets: readonly BucketInventory[] | undefined;
  /** Maps each tier's name to its type in lower case: `s3`, `minio`, `azure` or `gcs`. */
  readonly tiers: ReadonlyMap<string, string> | undefined;
  readonly policies: ReadonlyMap<string, unknown> | undefined;
  /** The policies of the access keys that have one of their own. */
  readonly keyPolicies?: ReadonlyMap<string, unknown> | undefined;
  readonly users: number | undefined;
  readonly groups: number | undefined;
  readonly hasSiteReplication: boolean | undefined;
  /**
   * In a live migration, mts joins the running MinIO by site replication. This text says what the server's MinIO
   * release cannot do in such a migration, and what to do instead. Undefined if there is no such limit.
   */
  readonly joinLimit?: string | undefined;
  readonly gaps: readonly Gap[];
}

export interface Gap {
  readonly feature: string;
  /** The bucket, if only that bucket's settings could not be read. */
  readonly usedBy?: readonly string[];
  readonly reason: string;
}

/** Collects what could not be read, so that it is never reported as unused. */
export class Gaps {
  readonly all: Gap[] = [];

  async read<T>(feature: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      this.all.push({ feature, reason: errorMessage(error) });
      return undefined;
    }
  }

  /**
   * Reads each bucket's configuration. A bucket that cannot be read is recorded as a gap, and the other buckets are
   * still returned. A bucket that could not be read because it was deleted meanwhile is not a gap.
   */
  readBuckets(
    list: () => Promise<readonly { readonly name: string }[]>,
    documentsOf: (bucket: string) => Promise<BucketInventory['documents']>,
    signal: AbortSignal,
  ): Promise<BucketInventory[] | undefined> {
    const feature = 'bucket configuration';
    return this.read(feature, async () => {
      const failures = new Map<string, string>();
      const buckets = await mapLimited(await list(), signal, ({ name }) =>
        documentsOf(name).then(
          (documents) => [{ name, documents }],
          (error: unknown) => {
            failures.set(name, errorMessage(error));
            return [];
          },
        ),
      );
      for (const { name } of failures.size > 0 ? await list() : []) {
        const reason = failures.get(name);
        if (reason !== undefined) this.all.push({ feature, usedBy: [name], reason });
      }
      return buckets.flat();
    });
  }
}
