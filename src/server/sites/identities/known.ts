/**
 * The identities that each MinIO peer is known to have had. MinIO keeps no record of a removal that it could not deliver,
 * so an identity that is on this list and missing on the peer was removed there. The list of an mts peer has the
 * identities that came from it.
 */
import { errorMessage, pause, type Log } from '../../../shared/base/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import type { Outbox, Subject } from '../outbox.js';
import { OWN_PREFIX, type Site, type SiteDocuments } from '../state.js';

/** Between two writes of a list, so that a burst of changes costs few of them. */
const WRITE_GAP_MS = 200;

export const keyOf = ({ kind, name }: Subject): string => `${kind}/${name}`;
const pathOf = (id: string): string => `${OWN_PREFIX}known/${id}.json`;

const stored = storedDocument<string[]>({
  name: "list of a site's identities",
  version: 1,
  schema: (v) => v.array(v.string()),
});

export class KnownIdentities {
  /** By deployment ID: whether the peer has each identity. */
  #unsaved = new Map<string, Map<string, boolean>>();
  #saving: Promise<void> | undefined;

  constructor(
    private readonly documents: SiteDocuments,
    private readonly outbox: Outbox,
    private readonly signal: AbortSignal,
    private readonly log: Log,
  ) {}

  note(peer: Site, subject: Subject, isPresent: boolean): void {
    // MinIO forgets temporary credentials when it restarts.
    if (subject.kind === 'temporary') return;
    const changes = this.#unsaved.get(peer.deploymentID) ?? new Map<string, boolean>();
    this.#unsaved.set(peer.deploymentID, changes.set(keyOf(subject), isPresent));
    this.#saving ??= this.#save();
  }

  async of(peer: Site): Promise<ReadonlySet<string>> {
    await this.saved();
    return this.#read(peer.deploymentID);
  }

  async clear(peer: Site): Promise<void> {
    await this.saved();
    await this.documents.remove(pathOf(peer.deploymentID));
  }

  async saved(): Promise<void> {
    await this.#saving;
  }

  async #read(id: string): Promise<Set<string>> {
    const bytes = await this.documents.read(pathOf(id));
    return new Set(bytes && stored.decode(bytes, pathOf(id)));
  }

  async #save(): Promise<void> {
    while (this.#unsaved.size > 0) {
      const batch = this.#unsaved;
      this.#unsaved = new Map();
      for (const [id, changes] of batch)
        await this.outbox
          .exclusively(`known/${id}`, async () => {
            const keys = await this.#read(id);
            for (const [key, isPresent] of changes) keys[isPresent ? 'add' : 'delete'](key);
            await this.documents.writePlain(pathOf(id), stored.encode([...keys]));
          })
          .catch((error: unknown) =>
            this.log.warn("saving a peer site's identities failed", { reason: errorMessage(error) }),
          );
      if (this.#unsaved.size > 0) await pause(WRITE_GAP_MS, this.signal);
    }
    this.#saving = undefined;
  }
}
