/**
 * The clock that dates changes of identities and bucket settings. Each site converts MinIO's times to it, so beside MinIO
 * all mts sites follow the one that is furthest ahead. They would otherwise give one change different times, and drop the next.
 */
import type { Clock } from '../../shared/base/index.js';
import type { Epoch, Epochs } from './epochs.js';
import { afterCreation, CONVERSION_ERROR_MS } from './peer-clock.js';
import type { Site, SiteState } from './state.js';

/** A smaller change of a peer's lead is not stored. */
const TOLERANCE_MS = 50;
/** How soon a process follows a lead that another one has stored. */
const RELOAD_MS = 30_000;
/** MinIO sends a change within this time or never. Its older messages come from healing. */
const RECENT_MS = 10_000;

/** The bounds of a peer's time minus this site's. */
export interface Offset {
  readonly leastMs: number;
  readonly mostMs: number;
}

export const NO_OFFSET: Offset = { leastMs: 0, mostMs: 0 };

export class ChangeClock {
  /** By deployment ID. */
  #leadsMs = new Map<string, number>();
  /** By deployment ID: this clock's time minus that of a MinIO peer, at most. */
  #minioShiftsMs = new Map<string, number>();
  #mayHaveMinio = false;
  #loaded:
    | { readonly membershipMs: number | undefined; readonly atMs: number; readonly done: Promise<void> }
    | undefined;

  constructor(
    private readonly clock: Pick<Clock, 'now' | 'monotonicMs'>,
    private readonly epochs: Epochs,
  ) {}

  /** How far it is ahead of this site's own clock. */
  get leadMs(): number {
    return Math.max(0, ...this.#leadsMs.values());
  }

  now(): number {
    return this.clock.now() + this.leadMs;
  }

  /** The present time for a setting of a bucket that was created at `originMs`, on the scale of MinIO's changes of it. */
  nowInBucket(originMs: number): number {
    const [nowMs, shiftsMs] = [this.now(), [...this.#minioShiftsMs.values()]];
    const minioMs = shiftsMs.length === 0 ? nowMs : nowMs - Math.max(...shiftsMs);
    return Math.max(afterCreation(nowMs, minioMs, originMs), originMs + 1);
  }

  /**
   * The earliest time for a change that follows a stored one. If that is a conversion of MinIO's time, another site's can be
   * later. The present time exceeds both, unless this clock was set back.
   */
  after(storedMs: number, nowMs = this.now()): number {
    const isInFuture = this.#mayHaveMinio && storedMs > nowMs + CONVERSION_ERROR_MS;
    return storedMs + (isInFuture ? CONVERSION_ERROR_MS : 1);
  }

  /**
   * The time for a change that MinIO has sent. If it has just been made, it follows a stored one that is dated in the
   * future, as after this clock was set back.
   */
  following(storedMs: number, sentMs: number): number {
    const nowMs = this.now();
    const isLater = storedMs > nowMs + CONVERSION_ERROR_MS && sentMs > nowMs - RECENT_MS;
    return isLater ? Math.max(sentMs, storedMs + 1) : sentMs;
  }

  /** Reads the stored leads of these peers, so that a restart while they are offline does not set the clock back. */
  follow(state: SiteState | undefined): Promise<void> {
    const [loaded, atMs, membershipMs] = [this.#loaded, this.clock.monotonicMs(), state?.updatedMs];
    if (loaded !== undefined && loaded.membershipMs === membershipMs && atMs - loaded.atMs < RELOAD_MS)
      return loaded.done;
    const done = (loaded?.done ?? Promise.resolve()).then(() => this.#load(state?.peers ?? []));
    this.#loaded = { membershipMs, atMs, done };
    return done;
  }

  /** Corrects the lead of a peer if it contradicts a measurement. */
  async observe(site: Site, { leastMs, mostMs }: Offset): Promise<void> {
    const [knownMs, leadMs] = [this.#leadsMs.get(site.deploymentID) ?? 0, Math.max(leastMs, 0)];
    if (knownMs >= leadMs - TOLERANCE_MS && knownMs <= Math.max(mostMs, 0) + TOLERANCE_MS) return;
    await this.epochs.update(site, () => ({ leadMs }));
    await this.#loaded?.done;
    this.#leadsMs.set(site.deploymentID, leadMs);
  }

  observeMinio({ deploymentID }: Site, shiftMs: number): void {
    this.#minioShiftsMs.set(deploymentID, shiftMs);
  }

  /** Never rejects: an epoch that cannot be read must not block a revocation, and the delivery reports it. */
  async #load(peers: readonly Site[]): Promise<void> {
    const read = (site: Site): Promise<Pick<Epoch, 'held' | 'leadMs' | 'shiftMs'>> =>
      this.epochs.of(site).catch(() => ({ held: 0, leadMs: this.#leadsMs.get(site.deploymentID) }));
    const all = await Promise.all(peers.map(read));
    this.#leadsMs = new Map(peers.map(({ deploymentID }, index) => [deploymentID, all[index]?.leadMs ?? 0]));
    // MinIO stores no checkpoints.
    this.#mayHaveMinio = all.some(({ held }) => held === 0);
    const shiftsMs = peers.flatMap(({ deploymentID }, index): [string, number][] => {
      const { held, shiftMs } = all[index] ?? {};
      return held === 0 && shiftMs !== undefined ? [[deploymentID, shiftMs + CONVERSION_ERROR_MS]] : [];
    });
    this.#minioShiftsMs = new Map(shiftsMs);
  }
}
