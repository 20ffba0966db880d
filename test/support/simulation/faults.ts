/**
 * The faults that a simulated cluster meets under load. Anything may be offline, slow or cut off, but only one drive
 * loses acknowledged data (by being emptied, or by bitrot), because every acknowledged write tolerates one more loss.
 * That holds only if half of the shards are parity. Otherwise a seed either destroys data or makes drives miss writes.
 */
import { defaultParity } from '../../../src/engine/cluster/index.js';
import { damageFile } from './bitrot.js';
import type { Cluster } from './cluster.js';
import type { Decommission } from './decommission.js';
import type { Disk, DiskFault } from './disk.js';

const KINDS = [
  'kill',
  'fuse',
  'power',
  'blackout',
  'pause',
  'isolate',
  'cut',
  'one-way',
  'hang',
  'slow-disk',
  'disk-fault',
  'swap',
  'wipe',
  'rot',
  'stop',
  'rolling-restart',
  'successive-outages',
  'rolling-drives',
  'all-full',
  'slow-network',
  // Chosen if all weights are 0.
  'clock-jump',
] as const;
const DESTRUCTIVE: readonly FaultKind[] = ['wipe', 'rot'];
type FaultKind = (typeof KINDS)[number] | 'decommission';

export class Faults {
  readonly counts = new Map<FaultKind, number>();
  readonly #weights: Record<(typeof KINDS)[number], number>;
  /** The drive that may lose data. */
  readonly victim: Disk;
  #isOver = false;

  constructor(
    readonly cluster: Cluster,
    private readonly meanPauseMs: number,
    /** Only with two pools. */
    readonly decommission: Decommission | undefined,
    /** With `maintenance`, clock jumps are the only faults, so that only the operator takes nodes offline. */
    operator: 'none' | 'maintenance' | 'beside-faults',
  ) {
    const { chance } = cluster.world;
    this.victim = chance.pick(cluster.disks);
    const setSize = cluster.shape.nodes * cluster.shape.drivesPerNode;
    // The operator's restarts make drives miss writes too.
    const destroys = chance.is(0.25) && operator === 'none';
    const isAllowed = (kind: FaultKind): boolean =>
      kind === 'clock-jump' ||
      (operator !== 'maintenance' &&
        (2 * defaultParity(setSize) === setSize || DESTRUCTIVE.includes(kind) === destroys || kind === 'slow-network'));
    // Each seed gives the kinds of faults different weights.
    const weights = KINDS.map((kind) => [kind, !isAllowed(kind) || chance.is(0.4) ? 0 : chance.fraction()]);
    this.#weights = Object.fromEntries(weights) as Record<(typeof KINDS)[number], number>;
  }

  /** A decommission begins before `untilMs`. */
  start(untilMs: number): void {
    this.#plan();
    if (this.decommission === undefined) return;
    const { world } = this.cluster;
    const delayMs = world.chance.between(0.2, 0.8) * (untilMs - world.nowMs);
    world.schedule(delayMs, 'a decommission', () => this.#strike('decommission'), 'nobody');
  }

  /** Ends all faults. */
  end(): void {
    this.#isOver = true;
    const { cluster } = this;
    cluster.network.slowMs = 0;
    cluster.network.heal();
    cluster.clockJumpsMs.clear();
    for (const disk of cluster.disks) this.#mend(disk);
    for (const name of cluster.names) {
      const process = cluster.process(name);
      if (process?.incarnation.isPaused === true) cluster.world.resume(process.incarnation);
      cluster.start(name);
    }
  }

  #plan(): void {
    const { world } = this.cluster;
    world.schedule(
      world.chance.between(0, 2 * this.meanPauseMs),
      'a fault',
      () => {
        if (this.#isOver) return;
        this.#strike(world.chance.weighted(this.#weights));
        this.#plan();
      },
      'nobody',
    );
  }

  #strike(kind: FaultKind): void {
    const { cluster } = this;
    const { world, network } = cluster;
    const { chance } = world;
    const name = chance.pick(cluster.names);
    const process = cluster.process(name);
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
    world.note(`fault: ${kind} ${name}`);
    const later = (ms: number, what: () => void): void =>
      void world.schedule(
        ms,
        `after ${kind}`,
        () => {
          if (!this.#isOver) what();
        },
        'nobody',
      );
    const downMs = chance.is(0.8) ? chance.between(50, 1500) : chance.between(1500, 12_000);
    switch (kind) {
      case 'kill':
      case 'power':
        cluster.kill(name, { losesPower: kind === 'power' });
        later(downMs, () => cluster.start(name));
        break;
      case 'fuse': {
        cluster.light(name, { losesPower: chance.is(0.5) });
        later(downMs + 3000, () => cluster.start(name));
        break;
      }
      case 'blackout':
        for (const one of cluster.names) cluster.kill(one, { losesPower: true });
        for (const one of cluster.names) later(chance.between(50, 2000), () => cluster.start(one));
        break;
      case 'stop':
        process?.stop();
        break;
      case 'rolling-restart': {
        const restart = ([next, ...rest]: readonly string[]): void => {
          if (next === undefined) return;
          cluster.kill(next);
          later(chance.between(200, 700), () => {
            cluster.start(next);
            later(chance.between(100, 400), () => restart(rest));
          });
        };
        restart(cluster.names);
        break;
      }
      case 'successive-outages': {
        // Each node restarts only when the next node is down, so that it is healed from as few drives as possible.
        const outage = (at: number, left: number): void => {
          const down = cluster.names[at % cluster.names.length]!;
          cluster.kill(down);
          later(chance.between(400, 1500), () => {
            if (left > 0) outage(at + 1, left - 1);
            cluster.start(down);
          });
        };
        outage(cluster.names.indexOf(name), chance.integer(1, 2));
        break;
      }
      case 'clock-jump':
        cluster.clockJumpsMs.set(name, chance.pick([-1, 1]) * chance.pick([2000, 60_000, 7_200_000]));
        if (chance.is(0.5)) later(downMs, () => cluster.clockJumpsMs.delete(name));
        break;
      case 'rolling-drives': {
        // One quarter of the drives after another rejects writes, so that each write misses other drives.
        const { disks } = cluster;
        const count = Math.floor(disks.length / 4);
        const fail = (at: number): void => {
          const some = disks.slice(at, at + count);
          for (const disk of some) disk.fault = 'full';
          later(chance.between(200, 600), () => {
            for (const disk of some) disk.fault = undefined;
            if (at + count < disks.length) fail(at + count);
          });
        };
        fail(0);
        break;
      }
      case 'all-full':
        for (const disk of cluster.disks) disk.fill();
        later(downMs, () => cluster.disks.forEach((disk) => (disk.capacityBlocks = undefined)));
        break;
      case 'pause':
        if (process === undefined || process.incarnation.isPaused) break;
        world.pause(process.incarnation);
        later(downMs, () => world.resume(process.incarnation));
        break;
      case 'isolate':
        network.isolate(name, cluster.names);
        later(downMs, () => network.heal());
        break;
      case 'cut':
      case 'one-way': {
        const other = chance.pick(cluster.names);
        if (other === name) break;
        network.cuts.add(`${name} ${other}`);
        if (kind === 'cut') network.cuts.add(`${other} ${name}`);
        later(downMs, () => network.heal());
        break;
      }
      case 'slow-network':
        network.slowMs = chance.between(5, 400);
        later(downMs, () => (network.slowMs = 0));
        break;
      case 'hang': {
        const disk = chance.pick(cluster.disks);
        disk.isHung = true;
        later(chance.is(0.2) ? chance.between(20_000, 45_000) : downMs, () => (disk.isHung = false));
        break;
      }
      case 'slow-disk': {
        const disk = chance.pick(cluster.disks);
        disk.slowMs = chance.between(20, 1500);
        later(downMs, () => (disk.slowMs = 0));
        break;
      }
      case 'disk-fault': {
        const disk = chance.pick(cluster.disks);
        disk.fault = chance.pick<DiskFault>(['full', 'read-only', 'failing', 'gone']);
        later(downMs, () => (disk.fault = undefined));
        break;
      }
      case 'swap': {
        // Two disks are swapped, perhaps between machines. An operator may swap them back.
        const one = chance.pick(cluster.paths);
        const other = chance.pick(cluster.poolPaths.find((paths) => paths.includes(one))!);
        cluster.files.swap(one, other);
        if (chance.is(0.7)) later(downMs, () => cluster.files.swap(one, other));
        break;
      }
      case 'wipe': {
        const owner = cluster.names.find((one) => cluster.disksOf(one).includes(this.victim))!;
        // The drive is wiped either while its server runs or while it is down.
        if (chance.is(0.5)) {
          cluster.kill(owner);
          later(downMs, () => cluster.start(owner));
        }
        this.victim.wipe();
        break;
      }
      case 'decommission':
        void this.decommission?.start();
        break;
      case 'rot':
        for (let bits = chance.integer(1, 4); bits > 0; bits--) damageFile(this.victim, chance);
        break;
    }
  }

  #mend(disk: Disk): void {
    disk.isHung = false;
    disk.slowMs = 0;
    disk.fault = undefined;
    disk.fuse = undefined;
    disk.capacityBlocks = undefined;
  }
}
