/** The state of the network between the sites of a history, and of their processes and clocks. Clients reach every site. */
import type { SiteProcess } from './site-process.js';

export const HOUR_MS = 3_600_000;

export class Faults {
  readonly #isolated = new Set<SiteProcess>();
  readonly #unreachable = new Set<SiteProcess>();

  /** @param senders matches the start of a request from each site */
  constructor(
    private readonly sites: readonly SiteProcess[],
    private readonly senders: ReadonlyMap<SiteProcess, RegExp>,
  ) {}

  /** True if the site can neither send nor receive. Signatures are refused between clocks that are hours apart. */
  isCutOff(site: SiteProcess): boolean {
    return !site.isRunning || this.#isolated.has(site) || Math.abs(site.clockMs) >= HOUR_MS;
  }

  /** Cuts the site's connections in both directions. */
  isolate(site: SiteProcess): void {
    this.#isolated.add(site);
    this.#apply();
  }

  /** The site still reaches the others. */
  makeUnreachable(site: SiteProcess): void {
    this.#unreachable.add(site);
    this.#apply();
  }

  async setClock(site: SiteProcess, clockMs: number): Promise<void> {
    await site.kill();
    site.clockMs = clockMs;
    await site.start();
  }

  /** A clock that was hours off keeps an error of some minutes. */
  async end(site: SiteProcess): Promise<void> {
    if (Math.abs(site.clockMs) >= HOUR_MS) await this.setClock(site, Math.sign(site.clockMs) * 300_000);
    this.#isolated.delete(site);
    this.#unreachable.delete(site);
    this.#apply();
    await site.start();
  }

  #apply(): void {
    const refused = [...this.#isolated].map((site) => this.senders.get(site)!);
    for (const site of this.sites) {
      site.gateway.isCut = this.#isolated.has(site) || this.#unreachable.has(site);
      site.gateway.refuses = { test: (start) => refused.some((sender) => sender.test(start)) };
    }
  }
}
