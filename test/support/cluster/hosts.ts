/**
 * The machines of a test cluster. They are either loopback addresses of the local machine, or network namespaces on a
 * bridge of their own. Only with namespaces can a test cut the link between two machines.
 */
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';

export interface Hosts {
  /** Address of machine 1, 2, ... */
  address(machine: number): string;
  /** The command prefix that runs a command on the machine. */
  on(machine: number): readonly string[];
  /** Silently drops all packets between two machines, in both directions. */
  cut(a: number, b: number): void;
  /** Silently drops the packets in one direction only. */
  silence(from: number, to: number): void;
  reconnect(): void;
  close(): void;
}

export class LoopbackHosts implements Hosts {
  address(machine: number): string {
    return `127.0.0.${machine}`;
  }

  on(): readonly string[] {
    return [];
  }

  cut(): void {
    throw new Error('loopback addresses cannot be cut off; use namespaces');
  }

  silence(): void {
    this.cut();
  }

  reconnect(): void {
    // Links between loopback addresses cannot be cut, so there is nothing to reconnect.
  }

  close(): void {
    // Loopback addresses need no cleanup.
  }
}

const NOBODY = '02:00:00:00:00:01';

const ip = (...words: string[]): void => void execFileSync('ip', words, { stdio: ['ignore', 'ignore', 'pipe'] });

/** Needs root. The namespaces get random names, so that concurrent runs on one machine do not collide. */
export class NamespaceHosts implements Hosts {
  readonly #name: string;
  readonly #network: string;
  readonly #cuts: [from: number, to: number][] = [];

  constructor(readonly count: number) {
    const number = randomInt(1, 250);
    this.#name = `mts${process.pid % 10_000}x${number}`;
    this.#network = `10.${randomInt(180, 250)}.${number}`;
    const bridge = `${this.#name}b`;
    ip('link', 'add', bridge, 'type', 'bridge');
    ip('addr', 'add', `${this.#network}.254/24`, 'dev', bridge);
    ip('link', 'set', bridge, 'up');
    for (let machine = 1; machine <= count; machine++) {
      const space = this.#space(machine);
      const [outside, inside] = [`${this.#name}o${machine}`, this.#inside(machine)];
      ip('netns', 'add', space);
      ip('link', 'add', outside, 'type', 'veth', 'peer', 'name', inside);
      ip('link', 'set', outside, 'master', bridge, 'up');
      ip('link', 'set', inside, 'netns', space);
      ip('-n', space, 'addr', 'add', `${this.address(machine)}/24`, 'dev', inside);
      ip('-n', space, 'link', 'set', inside, 'up');
      ip('-n', space, 'link', 'set', 'lo', 'up');
    }
  }

  address(machine: number): string {
    return `${this.#network}.${machine}`;
  }

  on(machine: number): readonly string[] {
    return ['ip', 'netns', 'exec', this.#space(machine)];
  }

  cut(a: number, b: number): void {
    this.silence(a, b);
    this.silence(b, a);
  }

  /**
   * Sends the packets to a MAC address that does not exist. A blackhole route would give the sender an immediate error.
   */
  silence(from: number, to: number): void {
    ip(
      '-n',
      this.#space(from),
      'neigh',
      'replace',
      this.address(to),
      'lladdr',
      NOBODY,
      'nud',
      'permanent',
      'dev',
      this.#inside(from),
    );
    this.#cuts.push([from, to]);
  }

  reconnect(): void {
    for (const [from, to] of this.#cuts.splice(0))
      ip('-n', this.#space(from), 'neigh', 'del', this.address(to), 'dev', this.#inside(from));
  }

  close(): void {
    for (let machine = 1; machine <= this.count; machine++) ip('netns', 'del', this.#space(machine));
    ip('link', 'del', `${this.#name}b`);
  }

  #space(machine: number): string {
    return `${this.#name}n${machine}`;
  }

  #inside(machine: number): string {
    return `${this.#name}i${machine}`;
  }
}
