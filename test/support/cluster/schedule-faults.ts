/**
 * Seeded faults for a running cluster: killed, stopped or frozen processes, drives that go offline, are lost or are
 * swapped, bitrot, and clock jumps.
 */
import { closeSync, existsSync, fstatSync, openSync, readSync, readdirSync, renameSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Chance } from '../simulation/world.js';
import { wipe } from '../folders.js';
import type { TestCluster, TestNode } from './harness.js';

type FaultKind =
  | 'kill'
  | 'kill-all'
  | 'stop'
  | 'freeze'
  | 'rename'
  | 'swap'
  | 'rot'
  | 'rot-kept'
  | 'successive'
  | 'clock-jump';

interface Fault {
  readonly atMs: number;
  readonly kind: FaultKind;
  readonly node: TestNode;
  readonly downMs: number;
}

/** Files of objects below a folder, with their paths. */
export function objectFiles(folder: string): string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => /(^|\/)(xl\.meta|part\.\d+)$/.test(name))
    .map((name) => join(folder, name));
}

export class ScheduleFaults {
  readonly counts = new Map<FaultKind, number>();
  /**
   * The only drive that may lose freshly acknowledged data, because every acknowledged write tolerates one more loss.
   */
  readonly victim: string;
  /** The drives that may get bitrot in objects that all drives have: as many as the parity, including the victim. */
  readonly #rotting: readonly string[];
  /** The current directory of each drive that was swapped. */
  readonly #swapped = new Map<string, string>();
  /** The nodes that have a drive out of place. */
  readonly #unsettled = new Set<TestNode>();
  readonly #plan: readonly Fault[];
  readonly #under: Promise<void>[] = [];
  #isOver = false;

  constructor(
    private readonly cluster: TestCluster,
    private readonly chance: Chance,
    private readonly options: {
      readonly lengthMs: number;
      readonly parity: number;
      readonly buckets: readonly string[];
      readonly keptBelow: string;
      /** True if clock jumps are the only faults, so that only the operator's maintenance takes nodes offline. */
      readonly isMaintenance: boolean;
    },
  ) {
    const drives = cluster.nodes.flatMap((node) => node.drives);
    const shuffled = drives
      .map((drive) => ({ drive, order: chance.fraction() }))
      .sort((a, b) => a.order - b.order)
      .map(({ drive }) => drive);
    this.#rotting = shuffled.slice(0, options.parity);
    this.victim = shuffled[0]!;
    this.#plan = this.#planned();
  }

  /** Injects the planned faults. Resolves when all have begun. */
  async run(): Promise<void> {
    const startMs = performance.now();
    for (const fault of this.#plan) {
      await sleep(Math.max(0, startMs + fault.atMs - performance.now()));
      this.counts.set(fault.kind, (this.counts.get(fault.kind) ?? 0) + 1);
      this.#under.push(this.#strike(fault));
    }
  }

  /** Ends all faults. */
  async end(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#under);
    for (const node of this.cluster.nodes) {
      node.thaw();
      node.setClock(0);
      if (!node.isRunning) node.launch();
    }
  }

  #planned(): Fault[] {
    const { chance, options } = this;
    // Each seed gives the kinds of faults different weights.
    const weight = (): number => (chance.is(0.3) ? 0 : chance.fraction());
    const weights: Record<FaultKind, number> = {
      kill: 0.2 + weight(),
      'kill-all': 0.3 * weight(),
      stop: 0.5 * weight(),
      freeze: weight(),
      rename: 0.4 * weight(),
      swap: 0.5 * weight(),
      rot: weight(),
      'rot-kept': weight(),
      successive: weight(),
      'clock-jump': weight(),
    };
    const faults: Fault[] = [];
    for (let atMs = chance.between(100, 1000); atMs < options.lengthMs; atMs += chance.between(100, 1800)) {
      faults.push({
        atMs,
        kind: options.isMaintenance ? 'clock-jump' : chance.weighted(weights),
        node: chance.pick(this.cluster.nodes),
        downMs: chance.between(50, 2000),
      });
    }
    return faults;
  }

  async #strike({ kind, node, downMs }: Fault): Promise<void> {
    switch (kind) {
      case 'kill':
      case 'stop':
        await (kind === 'kill' ? node.kill() : node.stop());
        await this.#later(downMs, () => this.#start(node));
        break;
      case 'kill-all':
        await Promise.all(this.cluster.nodes.map((one) => one.kill()));
        await this.#later(downMs, () => this.cluster.nodes.forEach((one) => this.#start(one)));
        break;
      case 'successive': {
        // The node restarts only when the next node is down, so that it is healed from as few drives as possible.
        const next = this.cluster.node((node.machine % this.cluster.nodes.length) + 1);
        await node.kill();
        await this.#later(downMs, () => undefined);
        await next.kill();
        this.#start(node);
        await this.#later(2000 + downMs, () => this.#start(next));
        break;
      }
      case 'clock-jump':
        // Within the 15 minutes that a signature allows.
        node.setClock(this.chance.pick([-1, 0, 1]) * this.chance.pick([2000, 120_000]));
        break;
      case 'freeze':
        node.freeze();
        await this.#later(downMs, () => node.thaw());
        break;
      case 'rename':
        await this.#moved(
          this.cluster.nodes.find(({ drives }) => drives.includes(this.victim))!,
          () => this.#rename(downMs),
        );
        break;
      case 'swap':
        await this.#moved(node, () => this.#swap(node, 3 * downMs));
        break;
      case 'rot':
        this.#flip(this.options.buckets.flatMap((bucket) => objectFiles(join(this.#locationOf(this.victim), bucket))));
        break;
      case 'rot-kept':
        for (const drive of this.#rotting)
          this.#flip(objectFiles(join(this.#locationOf(drive), this.options.keptBelow)));
        break;
    }
  }

  #locationOf(drive: string): string {
    return this.#swapped.get(drive) ?? drive;
  }

  /** Allows only one move of drives at a time on each node. */
  async #moved(node: TestNode, move: () => Promise<void>): Promise<void> {
    if (this.#unsettled.has(node)) return;
    this.#unsettled.add(node);
    await move();
    this.#unsettled.delete(node);
  }

  /** Swaps two disks of a machine, and swaps them back after a while. */
  async #swap({ drives }: TestNode, downMs: number): Promise<void> {
    const [one, other] = drives as [string, string];
    const exchange = (): void => {
      renameSync(one, `${one}-out`);
      renameSync(other, one);
      renameSync(`${one}-out`, other);
    };
    exchange();
    this.#swapped.set(one, other).set(other, one);
    await this.#later(downMs, () => {
      exchange();
      for (const drive of drives) this.#swapped.delete(drive);
    });
  }

  /**
   * Moves a drive away, and later back. It stays away if the server has created a new drive at its path meanwhile,
   * because the new drive's data would be lost.
   */
  async #rename(downMs: number): Promise<void> {
    const away = `${this.victim}-away`;
    if (existsSync(away) || !existsSync(this.victim)) return;
    renameSync(this.victim, away);
    await this.#later(downMs, () => {
      try {
        if (!existsSync(this.victim)) renameSync(away, this.victim);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOTEMPTY') throw error;
      }
      wipe(away);
    });
  }

  #start(node: TestNode): void {
    if (!node.isRunning) node.launch();
  }

  /** Calls `what` after `ms` milliseconds, or earlier if the faults end. */
  async #later(ms: number, what: () => void): Promise<void> {
    for (const untilMs = performance.now() + ms; !this.#isOver && performance.now() < untilMs;) await sleep(20);
    what();
  }

  /** Flips a bit of one of these files. */
  #flip(paths: readonly string[]): void {
    if (paths.length === 0) return;
    let file: number;
    try {
      file = openSync(this.chance.pick(paths), 'r+');
    } catch {
      // It was removed meanwhile.
      return;
    }
    try {
      const { size } = fstatSync(file);
      if (size === 0) return;
      const at = this.chance.integer(0, size - 1);
      const byte = Buffer.alloc(1);
      readSync(file, byte, 0, 1, at);
      byte[0]! ^= 1 << this.chance.integer(0, 7);
      writeSync(file, byte, 0, 1, at);
    } finally {
      closeSync(file);
    }
  }
}
