/**
 * Digests of the secret keys that users and access keys have had. A provisioning file, which declares a server's
 * identities, may set such a key again only with a confirmation, so that an outdated file cannot undo a rotation.
 */
import { hash, randomBytes } from 'node:crypto';
import type { Guard } from '../../engine/cluster/index.js';
import type { Documents } from '../../engine/store/index.js';
import {
  errorMessage,
  forEachParallel,
  getOrInsert,
  isStorageError,
  Slots,
  type Log,
} from '../../shared/base/index.js';
import type { RetiredAccount, RetiredAccounts } from '../../shared/client/index.js';
import { storedDocument, type StoredSchema } from '../../shared/encoding/index.js';
import { slowDigest } from '../../shared/hash/index.js';
import { accountOf, identityAt, parseDocument } from './accounts/documents.js';
import type { IamDocuments } from './identities.js';

const READ_AT_ONCE = 8;

/** Limits concurrent digests, which would otherwise occupy the threads of libuv's pool that the drives need. */
const digesting = new Slots(2);

export const retiredAccountSchema: StoredSchema<RetiredAccount> = (v) =>
  v.openFields({ name: v.string(), salt: v.string(), digests: v.array(v.string()) });

const SHARD = storedDocument<{ readonly accounts: readonly RetiredAccount[] }>({
  name: 'list of retired secret keys',
  version: 1,
  schema: (v) => v.openFields({ accounts: v.array(retiredAccountSchema(v)) }),
});

/** The accounts share 256 documents, so that short-lived access keys do not leave one each. */
const pathOf = (name: string): string => `mts/retired-secrets/${hash('sha256', name).slice(0, 2)}.json`;

const newSalt = (): string => randomBytes(16).toString('base64url');

export class RetiredSecrets {
  /**
   * Serializes the edits of each document. One change can retire many secret keys, and concurrent edits would lose one.
   */
  readonly #editing = new Map<string, Slots>();

  constructor(private readonly documents: Documents) {}

  /** Throws store errors. */
  async of(names: Iterable<string>): Promise<RetiredAccounts> {
    const byPath = new Map<string, Set<string>>();
    for (const name of names) getOrInsert(byPath, pathOf(name), () => new Set<string>()).add(name);
    const [accounts, unknown]: [RetiredAccount[], string[]] = [[], []];
    await forEachParallel(byPath, READ_AT_ONCE, async ([path, wanted]) => {
      try {
        const stored = await this.documents.load(path, SHARD);
        accounts.push(...(stored?.accounts ?? []).filter(({ name }) => wanted.has(name)));
      } catch (error) {
        if (!isStorageError(error, 'state-unreadable')) throw error;
        unknown.push(...wanted);
      }
    });
    return { accounts, unknown };
  }

  /**
   * Wraps the IAM documents so that each write or removal of an account first records its old secret key. That covers
   * changes by clients and by peer sites, and a crash cannot leave a replaced key unrecorded.
   * @param cached the secret key in memory, for an account whose document cannot be read
   */
  following(documents: IamDocuments, cached: (name: string) => string | undefined, log: Log): IamDocuments {
    const retire = async (path: string, bytes: Uint8Array | undefined, lock: Guard): Promise<void> => {
      const { kind, name = '' } = identityAt(path) ?? {};
      if (kind !== 'user' && kind !== 'accessKey') return;
      const secretIn = (stored?: Uint8Array): string | undefined =>
        stored && accountOf(parseDocument(stored) ?? {}, name)?.secretKey;
      const before = await documents.read(path).then(secretIn, () => cached(name));
      if (before === undefined || before === secretIn(bytes)) return;
      await this.add(name, before, lock).catch((error: unknown) => {
        // Continue without the record: replacing or removing a secret key must work on full drives too.
        if (!isStorageError(error, 'state-unreadable', 'drive-full', 'storage-full')) throw error;
        log.error(`the old secret key of ${name} cannot be recorded; delete it from every provisioning file`, {
          reason: errorMessage(error),
        });
      });
    };
    return {
      ...documents,
      write: (path, bytes, lock) => retire(path, bytes, lock).then(() => documents.write(path, bytes, lock)),
      remove: (path, lock) => retire(path, undefined, lock).then(() => documents.remove(path, lock)),
    };
  }

  /** Records a former secret key of an account. The caller holds `lock`, the cluster-wide lock for IAM changes. */
  async add(name: string, secret: string, lock: Guard): Promise<void> {
    const path = pathOf(name);
    await getOrInsert(this.#editing, path, () => new Slots(1)).run(() => this.#addTo(path, name, secret, lock));
  }

  async #addTo(path: string, name: string, secret: string, lock: Guard): Promise<void> {
    const { accounts = [] } = (await this.documents.load(path, SHARD)) ?? {};
    const { salt = newSalt(), digests = [] } = accounts.find((one) => one.name === name) ?? {};
    const digest = await digesting.run(() => slowDigest(secret, salt));
    if (digests.includes(digest)) return;
    const others = accounts.filter((one) => one.name !== name);
    await this.documents.write(
      path,
      SHARD.encode({ accounts: [...others, { name, salt, digests: [...digests, digest] }] }),
      lock,
    );
  }
}
