/**
 * The identities that each MinIO peer is known to have had. MinIO keeps no record of a removal that it could not deliver,
 * so an identity that is on this list and missing on the peer was removed there. The list of an mts peer has the
 * identities that came from it. That of a MinIO peer also has its agreements (`agreements.ts`) and the accounts that
 * it has not confirmed (`unconfirmed.ts`).
 */
import { errorMessage, pause, type Log } from '../../../shared/base/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import type { Subject } from '../outbox.js';
import { OWN_PREFIX, siteLock, type Site } from '../state.js';
import type { Held } from '../../../engine/cluster/index.js';
import type { Documents } from '../../../engine/store/index.js';

/** Between two writes of a list, so that a burst of changes costs few of them. */
const WRITE_GAP_MS = 200;

export const keyOf = ({ kind, name }: Subject): string => `${kind}/${name}`;
const unconfirmedKey = (subject: Subject): string => `unconfirmed/${keyOf(subject)}`;

/** True if the peer was offline when this site took the account from another one, and has not shown it since. */
export const isUnconfirmed = (keys: ReadonlySet<string>, subject: Subject): boolean =>
  keys.has(unconfirmedKey(subject));

const pathOf = (id: string): string => `${OWN_PREFIX}known/${id}.json`;

const stored = storedDocument<string[]>({
  name: "list of a site's identities",
  version: 1,
  schema: (v) => v.array(v.string()),
});

function withChanges(before: readonly string[] | undefined, changes: ReadonlyMap<string, boolean>): string[] {
  const keys = new Set(before);
  for (const [key, isPresent] of changes) keys[isPresent ? 'add' : 'delete'](key);
  return [...keys];
}

export class KnownIdentities {
  /** By deployment ID: whether the peer has each identity. */
  #unsaved = new Map<string, Map<string, boolean>>();
  #saving: Promise<void> | undefined;

  constructor(
    private readonly documents: Documents,
    private readonly signal: AbortSignal,
    private readonly log: Log,
  ) {}

  note(peer: Site, subject: Subject, isPresent: boolean): void {
    // MinIO forgets temporary credentials when it restarts.
    if (subject.kind === 'temporary') return;
    this.noteKey(peer, keyOf(subject), isPresent);
    this.noteKey(peer, unconfirmedKey(subject), false);
  }

  noteUnconfirmed(peer: Site, subject: Subject): void {
    this.noteKey(peer, unconfirmedKey(subject), true);
  }

  noteKey(peer: Site, key: string, isPresent: boolean): void {
    const changes = this.#unsaved.get(peer.deploymentID) ?? new Map<string, boolean>();
    this.#unsaved.set(peer.deploymentID, changes.set(key, isPresent));
    this.#saving ??= this.#save();
  }

  async of(peer: Site): Promise<ReadonlySet<string>> {
    await this.saved();
    return new Set(await this.documents.load(pathOf(peer.deploymentID), stored));
  }

  async clear(peer: Site, lock: Held): Promise<void> {
    await this.saved();
    await this.documents.remove(pathOf(peer.deploymentID), lock);
  }

  async saved(): Promise<void> {
    await this.#saving;
  }

  async #save(): Promise<void> {
    while (this.#unsaved.size > 0) {
      const batch = this.#unsaved;
      this.#unsaved = new Map();
      for (const [id, changes] of batch)
        await this.documents
          .update(pathOf(id), stored, (keys) => withChanges(keys, changes), siteLock(`known/${id}`))
          .catch((error: unknown) =>
            this.log.warn("saving a peer site's identities failed", { reason: errorMessage(error) }),
          );
      if (this.#unsaved.size > 0) await pause(WRITE_GAP_MS, this.signal);
    }
    this.#saving = undefined;
  }
}
