/**
 * A removed site and a server on a copy of a site's drives both know the shared key. So each sender names its running
 * node, and the site that responds at the member's endpoint must confirm that the node is its own.
 */
import { errorMessage } from '../../shared/base/index.js';
import type { SenderRefusal } from '../s3/index.js';
import type { SiteContext } from './context.js';
import { SiteError } from './errors.js';
import type { SiteInfo } from './messages.js';
import { PROBE_TIMEOUT_MS } from './peer.js';
import type { Site, SiteState } from './state.js';

/** How soon a node notices that another node has removed a site. */
const VERDICT_MS = 2000;
/** A confirmed node is asked for again this often. It stays confirmed while its site does not respond. */
const CONFIRMATION_MS = 30_000;
const SENDERS_MAX = 4096;

export class SenderChecks {
  readonly #verdicts = new Map<string, { atMs: number; value: Promise<SenderRefusal | undefined> }>();
  readonly #confirmedMs = new Map<string, number>();

  /** @param onContact runs before the first change of a node is accepted */
  constructor(
    private readonly context: SiteContext,
    private readonly onContact: (site: Site, info: SiteInfo) => Promise<void>,
  ) {}

  reset(): void {
    this.#verdicts.clear();
  }

  /** Throws on a second copy of this site, whose changes MinIO would accept. */
  async requireOriginal(): Promise<void> {
    const refusal = await this.refusalOf(this.context.replication.sender);
    if (refusal !== undefined) throw new SiteError(refusal.reason);
  }

  refusalOf(sender: string): Promise<SenderRefusal | undefined> {
    const [atMs, known] = [this.context.clock.monotonicMs(), this.#verdicts.get(sender)];
    if (known !== undefined && atMs - known.atMs < VERDICT_MS) return known.value;
    for (const memory of [this.#verdicts, this.#confirmedMs]) if (memory.size >= SENDERS_MAX) memory.clear();
    const value = this.#decide(sender, atMs);
    this.#verdicts.set(sender, { atMs, value });
    return value;
  }

  async #decide(sender: string, nowMs: number): Promise<SenderRefusal | undefined> {
    const state = await this.context.recorder.state();
    if (state === undefined || (sender === '' && (await this.#hasUnnamedPeer(state)))) return undefined;
    const site = state.sites.find(({ deploymentID }) => sender.startsWith(`${deploymentID}/`));
    if (site === undefined)
      return {
        isCertain: true,
        reason: `The sender was removed from site replication; run "mts admin replicate remove --all --force" on it`,
      };
    const confirmedMs = this.#confirmedMs.get(sender);
    if (confirmedMs === undefined) return this.#confirm(site, sender, nowMs);
    if (nowMs - confirmedMs < CONFIRMATION_MS) return undefined;
    this.#confirmedMs.set(sender, nowMs);
    void this.#confirm(site, sender, nowMs);
    return undefined;
  }

  /** Never rejects. */
  async #confirm(site: Site, sender: string, nowMs: number): Promise<SenderRefusal | undefined> {
    const { clients, replication } = this.context;
    const where = `site ${site.name} at ${site.endpoint}`;
    const remedy = 'If the site has moved, run "mts admin replicate update" on a peer; start a copy with --isolated';
    try {
      const info = await (
        await clients.of(site)
      ).info(site, { 'peer-state': 'true', 'mts-sender': sender }, PROBE_TIMEOUT_MS);
      if (info.mtsHasSender === undefined) throw new Error('not all of its nodes respond');
      if (!info.mtsHasSender) {
        this.#confirmedMs.delete(sender);
        return { isCertain: true, reason: `The sender is a second copy of ${where}. ${remedy}` };
      }
      await this.onContact(site, info);
    } catch (error) {
      // Some sites cannot reach their own endpoint.
      if (sender !== replication.sender)
        return {
          isCertain: false,
          reason: `The sender was not confirmed by ${where} (${errorMessage(error)}). ${remedy}`,
        };
    }
    this.#confirmedMs.set(sender, nowMs);
    return undefined;
  }

  /** A peer is asked before its requests are refused, because it may have gone back to MinIO. */
  async #hasUnnamedPeer({ peers }: SiteState): Promise<boolean> {
    const { clients, epochs } = this.context;
    if (peers.some((site) => clients.last(site)?.namesSender === false)) return true;
    const isNamed = async (site: Site): Promise<boolean> =>
      (await epochs.of(site)).held > 0 && (await clients.connect(site).catch(() => undefined))?.namesSender !== false;
    return (await Promise.all(peers.map(isNamed))).includes(false);
  }
}
