/** What the administrator of a history does, with the commands of the guide. */
import { runMts } from '../../clients/mts.js';
import type { SiteProcess } from './site-process.js';

/** The documented part of `site-replication/status` that a history reads. */
interface PrimaryStatus {
  readonly name: string;
  readonly followers: readonly {
    readonly name: string;
    readonly lagChanges: number | null;
    readonly heldAccounts: number;
    readonly error?: string;
  }[];
  readonly problem?: { readonly kind: string; readonly reason: string; readonly command: string };
  readonly saved: readonly { readonly site: string; readonly changes: readonly { readonly item: string }[] }[];
}

interface Inspection {
  /** Undefined unless all mts sites name the same one. */
  readonly primary: SiteProcess | undefined;
  /** The sites have stopped copying, and name `promote` as the way out. */
  readonly isInDoubt: boolean;
  /** The changes that sites had saved. */
  readonly listed: string;
  readonly problems: readonly string[];
}

export class Administrator {
  constructor(
    private readonly sites: readonly SiteProcess[],
    private readonly note: (line: string) => void,
  ) {}

  /** Returns, for each site, a pattern that matches the start of its requests to other sites. */
  async join(): Promise<Map<SiteProcess, RegExp>> {
    await this.#run(`admin replicate add ${this.sites.map(({ name }) => name).join(' ')}`, true);
    const { sites = [] } = await this.sites[0]!.sites.sites();
    const idOf = (site: SiteProcess): string => sites.find(({ name }) => name === site.name)!.deploymentID;
    return new Map(
      this.sites.map((site) => [site, site.isMts ? new RegExp(`x-mts-sender: ${idOf(site)}`) : /^user-agent: MinIO/im]),
    );
  }

  /** The returning site is the last one. */
  async rejoin(): Promise<void> {
    await this.#run(`admin replicate add ${this.sites.map(({ name }) => name).join(' ')} --force --yes`, true);
  }

  /** Returns the plan. */
  promote({ name }: SiteProcess, { force = false } = {}): Promise<string> {
    return this.#run(`admin replicate promote ${name}${force ? ' --force --yes' : ''}`);
  }

  async remove({ name }: SiteProcess): Promise<void> {
    await this.#run(`admin replicate remove ${this.sites[0]!.name} ${name} --force`);
  }

  /** MinIO cannot detect that a site was restored, and does not send it any version twice. */
  async repair(minio: SiteProcess, restored: SiteProcess): Promise<void> {
    await runMts(['replicate', 'verify', '--repair', minio.name, restored.name], this.#aliases());
  }

  /** Reads the status of each mts site, and clears the saved changes that it has read. */
  async inspect(): Promise<Inspection> {
    if (this.sites.length === 1) return { primary: this.sites[0], isInDoubt: false, listed: '', problems: [] };
    const names = new Set<string>();
    const problems: string[] = [];
    let [isInDoubt, listed] = [false, ''];
    for (const site of this.sites.filter(({ isMts }) => isMts)) {
      const status = JSON.parse(await site.admin('GET', 'site-replication/status', {})) as {
        mts: { primary: PrimaryStatus };
      };
      const { name, problem, followers, saved } = status.mts.primary;
      names.add(name);
      if (problem !== undefined) problems.push(`${site.name}: ${JSON.stringify(problem)}`);
      isInDoubt ||= ['restored', 'two-primaries', 'differs'].includes(problem?.kind ?? '');
      for (const follower of followers)
        if (follower.error !== undefined || follower.heldAccounts > 0 || (follower.lagChanges ?? 0) > 0)
          problems.push(`${site.name}: ${JSON.stringify(follower)}`);
      for (const { changes } of saved.filter((one) => one.site === site.name)) {
        listed += `${changes.map(({ item }) => item).join()}\n`;
        this.note(`${site.name} has saved ${JSON.stringify(changes)}`);
        await this.#run(`admin replicate update ${site.name} --clear-saved`);
      }
    }
    if (names.size > 1) problems.push(`the sites name the primaries ${[...names].join()}`);
    const primary = names.size === 1 ? this.sites.find(({ name }) => names.has(name)) : undefined;
    return { primary, isInDoubt, listed, problems };
  }

  async #run(line: string, forPeers = false): Promise<string> {
    const { code, stdout, stderr } = await runMts(line.split(' '), this.#aliases(forPeers));
    this.note(`mts ${line}: ${(stdout + stderr).trim().replaceAll('\n', '\n    ')}`);
    // The plan of a promotion changes if the site learns of another one meanwhile.
    if (stderr.includes('Run the command again')) return this.#run(line, forPeers);
    if (code !== 0) throw new Error(`"mts ${line}" has failed: ${stderr}`);
    return stdout + stderr;
  }

  #aliases(forPeers = false): Record<string, string> {
    return Object.fromEntries(this.sites.flatMap((site) => Object.entries(site.alias(forPeers))));
  }
}
