/** The simplest possible model of a bucket's contents. Tests compare a store or a server with it. */
import type { LegalHold, Retention, Tag, Versioning } from '../../../../src/shared/bucket/index.js';
import type { ManualClock } from '../../doubles/manual-clock.js';

export interface ModelVersion {
  readonly id: string;
  readonly isMarker: boolean;
  readonly modTimeMs: number;
  readonly size: number;
  tags: readonly Tag[];
  retention?: Retention | undefined;
  legalHold?: LegalHold | undefined;
}

export class Model {
  /** Versions by key, newest first. */
  readonly keys = new Map<string, readonly ModelVersion[]>();
  #newestMs = 0;

  constructor(
    readonly clock: ManualClock,
    public versioning: Versioning,
    readonly hasLocks: boolean,
  ) {}

  versionsOf(key: string): readonly ModelVersion[] {
    return this.keys.get(key) ?? [];
  }

  /** The nth version of a key, modulo their number. Undefined if the key has none. */
  version(key: string, nth: number): ModelVersion | undefined {
    const all = this.versionsOf(key);
    return all[nth % Math.max(1, all.length)];
  }

  put(key: string, version: Pick<ModelVersion, 'id' | 'size' | 'tags' | 'retention'>): void {
    this.#add(key, { ...version, isMarker: false, modTimeMs: this.#newMs() });
  }

  /** A deletion without a version ID. It adds no marker if the key never existed or is already hidden by a marker. */
  hide(key: string, markerId: string): void {
    if (this.versioning === 'unversioned') this.keys.delete(key);
    else if (this.versionsOf(key)[0]?.isMarker === false)
      this.#add(key, { id: markerId, isMarker: true, modTimeMs: this.#newMs(), size: 0, tags: [] });
  }

  keep(key: string, isKept: (version: ModelVersion) => boolean): void {
    this.keys.set(key, this.versionsOf(key).filter(isKept));
  }

  /**
   * Retention ends only when both the clock and the true time have passed it, so a clock that is ahead cannot end it
   * early.
   */
  isRetained({ retention }: ModelVersion, mayBypass: boolean): boolean {
    const nowMs = Math.min(this.clock.now(), this.clock.rightMs);
    return retention !== undefined && retention.untilMs >= nowMs && !(retention.mode === 'GOVERNANCE' && mayBypass);
  }

  isLocked(version: ModelVersion, mayBypass: boolean): boolean {
    return version.legalHold === 'ON' || this.isRetained(version, mayBypass);
  }

  /** Only the null version can have an id that is there already. */
  #add(key: string, version: ModelVersion): void {
    this.keys.set(key, [version, ...this.versionsOf(key).filter(({ id }) => id !== version.id)]);
  }

  /** The time of a new version. It is never before that of an existing version, even if the clock was set back. */
  #newMs(): number {
    return (this.#newestMs = Math.max(this.#newestMs, this.clock.now()));
  }
}
