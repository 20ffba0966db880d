/** The admin API for remote tiers. */
import { IdentityCalls } from '../identities/calls.js';
import type { S3 } from '../s3.js';
import { encodeStrict } from '../sign.js';

interface TierSettings {
  readonly Endpoint?: string | undefined;
  readonly AccessKey?: string | undefined;
  readonly SecretKey?: string | undefined;
  readonly Bucket?: string | undefined;
  readonly Prefix?: string | undefined;
  readonly Region?: string | undefined;
  readonly StorageClass?: string | undefined;
}

/** The settings are in the property that matches `Type`, such as `S3` for the type `s3`. */
interface TierConfig extends Partial<Record<'S3' | 'MinIO' | 'Azure' | 'GCS', TierSettings>> {
  readonly Version: string;
  readonly Type: string;
  readonly Name: string;
}

interface TierInfo {
  readonly Name: string;
  /** `internal` for the entry that counts the data on the deployment's own drives. */
  readonly Type: string;
  readonly Stats: { readonly totalSize: number; readonly numVersions: number; readonly numObjects: number };
  readonly DailyStats: { readonly Bins: readonly TierInfo['Stats'][]; readonly UpdatedAt: string };
}

export interface UnavailableTier {
  readonly name: string;
  readonly reason: string;
  readonly timedOut: boolean;
}

const ONCE = { attempts: 1 };

export class TierCalls {
  readonly #calls: IdentityCalls;

  constructor(s3: S3) {
    this.#calls = new IdentityCalls(s3);
  }

  async add(config: TierConfig, force: boolean): Promise<void> {
    const body = await this.#calls.seal(config);
    await this.#calls.bytes('PUT', 'tier', { ...ONCE, query: { force: String(force) }, body });
  }

  async list(): Promise<readonly TierConfig[]> {
    const tiers = (await this.#calls.json<TierConfig[] | null>('GET', 'tier')) ?? [];
    return tiers.sort((a, b) => (a.Name < b.Name ? -1 : 1));
  }

  async stats(): Promise<readonly TierInfo[]> {
    return (await this.#calls.json<TierInfo[] | null>('GET', 'tier-stats')) ?? [];
  }

  async setKeys(name: string, access: string, secret: string): Promise<void> {
    const body = await this.#calls.seal({ access, secret });
    await this.#calls.bytes('POST', `tier/${encodeStrict(name)}`, { ...ONCE, body });
  }

  async check(name: string): Promise<void> {
    await this.#calls.bytes('GET', `tier/${encodeStrict(name)}`, ONCE);
  }

  async remove(name: string, force: boolean): Promise<void> {
    await this.#calls.bytes('DELETE', `tier/${encodeStrict(name)}`, { ...ONCE, query: { force: String(force) } });
  }

  /**
   * Lists the tiers that the server cannot reach, waiting up to `timeoutMs` for each. The check writes nothing to the
   * tiers. Only mts has this call.
   */
  async unavailable(timeoutMs: number, signal: AbortSignal): Promise<readonly UnavailableTier[]> {
    const query = { timeoutMs: String(Math.ceil(timeoutMs)) };
    const path = 'mts/unavailable-tiers';
    return (await this.#calls.json<{ tiers?: UnavailableTier[] }>('GET', path, { ...ONCE, query, signal })).tiers ?? [];
  }

  /** Starts a job that moves a tier's objects back to the drives, and returns the job's ID. Only mts has this call. */
  async recall(tier: string): Promise<string> {
    return (await this.#calls.json<{ id: string }>('POST', 'mts/tier-recall', { ...ONCE, query: { tier } })).id;
  }
}
