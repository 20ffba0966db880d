/**
 * Stores this site's standing (which site is the primary, and how much of it this site has copied), and the list of its
 * own changes that it saved before a new primary overwrote them.
 *
 * The primary is the site on which all changes of identities and buckets are made first, and a term is the period in
 * which one site has that role. The leader is the mts site that numbers (counts) all changes; its followers copy it.
 */
import { randomUUID } from 'node:crypto';
import type { Held } from '../../../engine/cluster/index.js';
import type { Documents } from '../../../engine/store/index.js';
import type { ItemDifference } from '../../../shared/client/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import { SiteError } from '../errors.js';
import { OWN_PREFIX, siteLock, type SiteState } from '../state.js';
import { noPrimary, offlineProblem, stopProblem } from './refusal.js';
import { counted, NO_STANDING, rolesOf, standingField } from './standing.js';
import type { Roles, Standing } from './standing.js';

const PATH = `${OWN_PREFIX}primary.json`;
const SAVED_PATH = `${OWN_PREFIX}saved.json`;
const LOCK = siteLock('standing');

const stored = storedDocument<Standing>({ name: "record of a site's primary", version: 1, schema: standingField });

const storedChanges = storedDocument<ItemDifference[]>({
  name: 'list of saved changes',
  version: 1,
  schema: (v) => v.array(v.openFields({ item: v.string(), states: v.recordOf(v.string()) })),
});

export interface View {
  readonly state: SiteState;
  readonly standing: Standing;
}

/** Throws primary-unavailable while the sites have no primary that they agree on. */
export function requireRoles({ state, standing }: View): Roles {
  const roles = rolesOf(state, standing);
  if (roles.stop !== undefined) throw noPrimary(stopProblem(state, standing, roles.stop));
  return roles;
}

export class Standings {
  /**
   * False until this process has counted a change. Its first change begins a run with a new random ID, by which the
   * followers notice if the leader was restored from a backup.
   */
  #hasCounted = false;

  constructor(
    private readonly documents: Documents,
    private readonly state: () => Promise<SiteState | undefined>,
  ) {}

  async read(): Promise<Standing> {
    return (await this.documents.load(PATH, stored)) ?? NO_STANDING;
  }

  async view(): Promise<View> {
    const [state, standing] = await Promise.all([this.state(), this.read()]);
    if (state === undefined) throw new SiteError('Site replication is not enabled');
    return { state, standing };
  }

  /** Nothing is written if `edit` returns its argument. While it runs, no counted change is under way. */
  update(edit: (standing: Standing, lock: Held) => Standing | Promise<Standing>): Promise<Standing> {
    return this.documents.update(PATH, stored, (before, lock) => edit(before ?? NO_STANDING, lock), LOCK);
  }

  /** Like `update`, but does nothing if another term has begun since `seen` was read. */
  updateInTerm(seen: Standing, edit: (standing: Standing) => Standing | Promise<Standing>): Promise<Standing> {
    return this.update((now) => (now.term.id === seen.term.id ? edit(now) : now));
  }

  /**
   * Makes a change on the leader. It is counted first, so that the followers also find one that a crash has
   * interrupted. Throws primary-unavailable on any other site.
   */
  count<T>(subject: string, change: (lock: Held) => Promise<T>): Promise<T> {
    const work = async (lock: Held): Promise<T> => {
      const view = await this.view();
      const { state, standing } = view;
      const { leader } = requireRoles(view);
      if (leader !== state.self) throw noPrimary(offlineProblem(state, standing, leader, 'it has just been promoted'));
      const next = counted(standing, subject, this.#hasCounted ? undefined : randomUUID());
      await this.documents.write(PATH, stored.encode(next), lock);
      this.#hasCounted = true;
      return change(lock);
    };
    return this.documents.locked(LOCK.lockName, work, LOCK.timeoutMs);
  }

  /** Sets whether an account is held: kept disabled here, until the primary has disabled it too. */
  async hold(path: string, isHeld: boolean): Promise<void> {
    if ((await this.read()).held.includes(path) === isHeld) return;
    await this.update((now) => ({ ...now, held: now.held.filter((one) => one !== path).concat(isHeld ? path : []) }));
  }

  async saved(): Promise<ItemDifference[]> {
    return (await this.documents.load(SAVED_PATH, storedChanges)) ?? [];
  }

  async save(changes: readonly ItemDifference[]): Promise<void> {
    await this.update(async (now, lock) => {
      const all = new Map([...(await this.saved()), ...changes].map((one) => [JSON.stringify(one), one]));
      await this.documents.write(SAVED_PATH, storedChanges.encode([...all.values()]), lock);
      return { ...now, savedChanges: all.size };
    });
  }

  /** Deletes the saved changes and returns their number. */
  async clearSaved(): Promise<number> {
    const { savedChanges } = await this.read();
    await this.update(async (now, lock) => {
      await this.documents.remove(SAVED_PATH, lock);
      return { ...now, savedChanges: 0 };
    });
    return savedChanges;
  }

  /** Forgets the primary and the history of the sites with which this one has replicated so far. */
  async reset(start: Partial<Standing> = {}): Promise<void> {
    await this.clearSaved();
    await this.update(() => ({ ...NO_STANDING, ...start }));
  }
}
