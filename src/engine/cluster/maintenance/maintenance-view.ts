/** What one node knows of the drives and nodes that an operator has taken out of service for maintenance. */
import {
  includesMaintenance,
  isSameSubject,
  mergeMaintenance,
  noMaintenance,
  type MaintenanceEntry,
  type MaintenanceState,
  type MaintenanceSubject,
} from '../../../shared/format/index.js';

export class MaintenanceView {
  /**
   * By deployment ID. A starting node does not know its deployment ID yet, so it applies every state that it finds.
   * Once the drives are open, `restrictTo` drops any state that came from a disk of another deployment.
   */
  readonly #states = new Map<string, MaintenanceState>();
  readonly #listeners: (() => void)[] = [];
  #deploymentId: string | undefined;

  get states(): MaintenanceState[] {
    return [...this.#states.values()];
  }

  get entries(): MaintenanceEntry[] {
    return this.states.flatMap(({ entries }) => entries);
  }

  /** The names of the drives that were taken offline. */
  get offlineDrives(): string[] {
    return this.entries.flatMap(({ kind, name }) => (kind === 'drive' ? name : []));
  }

  stateOf(deploymentId: string): MaintenanceState {
    return this.#states.get(deploymentId) ?? noMaintenance(deploymentId);
  }

  entryOf(subject: MaintenanceSubject): MaintenanceEntry | undefined {
    return this.entries.find((entry) => isSameSubject(entry, subject));
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** From now on, the states of other deployments are ignored. */
  restrictTo(deploymentId: string): void {
    this.#deploymentId = deploymentId;
    const foreign = [...this.#states.keys()].filter((id) => id !== deploymentId);
    for (const id of foreign) this.#states.delete(id);
    if (foreign.length > 0) this.#changed();
  }

  /** Merges copies from drives or other nodes. True if they had anything new. */
  adopt(copies: readonly MaintenanceState[]): boolean {
    let isChanged = false;
    for (const copy of copies) {
      const known = this.stateOf(copy.deploymentId);
      const isForeign = this.#deploymentId !== undefined && copy.deploymentId !== this.#deploymentId;
      if (isForeign || includesMaintenance(known, copy)) continue;
      this.#states.set(copy.deploymentId, mergeMaintenance(known, copy));
      isChanged = true;
    }
    if (isChanged) this.#changed();
    return isChanged;
  }

  /** Returns a drive or node to service. That cannot endanger a quorum, so it needs no lock and no other node. */
  end({ kind, name }: MaintenanceSubject): void {
    this.adopt(
      this.states.map((state) => {
        const entries = state.entries.filter((entry) => isSameSubject(entry, { kind, name }));
        return { ...state, ended: entries.map(({ generation }) => ({ kind, name, generation })) };
      }),
    );
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }
}
