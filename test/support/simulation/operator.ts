/** An operator who restarts one node after another, and replaces drives, as soon as the maintenance probe allows it. */
import type { Clients } from './clients.js';

const PROBE_PAUSE_MS = 100;

export class Operator {
  restarts = 0;
  replacements = 0;

  constructor(
    private readonly clients: Clients,
    /** Only safe if no other fault makes drives miss writes. */
    private readonly replacesDrives: boolean,
  ) {}

  async run(isOver: () => boolean): Promise<void> {
    const { clients } = this;
    const { cluster } = clients;
    const { chance } = cluster.world;
    for (let turn = chance.integer(0, cluster.names.length); !isOver(); turn++) {
      const name = cluster.names[turn % cluster.names.length]!;
      while (!isOver() && !(await this.#mayStop(name))) await clients.sleep(PROBE_PAUSE_MS);
      if (!isOver()) await this.#restart(name, isOver);
    }
  }

  async #mayStop(name: string): Promise<boolean> {
    const process = this.clients.cluster.process(name);
    const reply = process && (await this.clients.ask(process, () => process.mayStop()));
    return typeof reply === 'object' && 'value' in reply && reply.value;
  }

  async #restart(name: string, isOver: () => boolean): Promise<void> {
    const { clients } = this;
    const { cluster } = clients;
    const { world } = cluster;
    const { chance } = world;
    this.restarts++;
    world.note(`the operator stops ${name}`);
    const process = cluster.process(name);
    if (chance.is(0.5)) cluster.kill(name);
    else process?.stop({ staysDown: true });
    while (process?.incarnation.isDead === false && process.store === undefined) await clients.sleep(20);
    if (this.replacesDrives && process?.incarnation.isDead === true && chance.is(0.4)) {
      const disks = cluster.disksOf(name);
      for (const disk of chance.is(0.5) ? disks : [chance.pick(disks)]) {
        world.note(`the operator replaces ${disk.path}`);
        disk.wipe();
        this.replacements++;
      }
    }
    await clients.sleep(chance.between(100, 1200));
    cluster.start(name);
    // Wait only until this node serves, like a readiness probe. The next node's maintenance probe decides when that
    // node may stop.
    while (cluster.process(name)?.isServing !== true && !isOver()) await clients.sleep(20);
  }
}
