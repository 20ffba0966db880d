/** The configuration of external identity providers: OpenID and LDAP. */
import { encodeStrict } from '../sign.js';
import type { IdentityCalls } from './calls.js';

export type ProviderType = 'openid' | 'ldap';

export interface ListedProvider {
  readonly type: ProviderType;
  /** `_` for the one without a name. */
  readonly name: string;
  readonly enabled: boolean;
  readonly roleARN?: string;
}

export interface ProviderInfo {
  readonly type: ProviderType;
  readonly name?: string;
  readonly info: readonly {
    readonly key: string;
    readonly value: string;
    /** True for a setting, false for a value that the server derived. */
    readonly isCfg: boolean;
    /** It comes from the server's environment. */
    readonly isEnv: boolean;
  }[];
}

const UNNAMED = '_';

export class IdentityProviders {
  constructor(private readonly calls: IdentityCalls) {}

  async list(type: ProviderType): Promise<readonly ListedProvider[]> {
    return (await this.calls.sealed<ListedProvider[]>('GET', `idp-config/${type}`)) ?? [];
  }

  async info(type: ProviderType, name: string): Promise<ProviderInfo> {
    return (await this.calls.sealed<ProviderInfo>('GET', pathOf(type, name))) ?? { type, name, info: [] };
  }

  /**
   * @param settings space-separated `key=value` pairs
   * @returns true if they take effect immediately, false if the server needs a restart
   */
  async add(type: ProviderType, name: string, settings: string): Promise<boolean> {
    return this.#changed('PUT', type, name, await this.calls.seal(settings));
  }

  /** Like `add`, for an existing provider. */
  async update(
    type: ProviderType,
    name: string,
    settings: string,
    onDisabled?: (name: string) => void,
  ): Promise<boolean> {
    const { keepingDisabled } = await import('../configuration/keep-disabled.js');
    const kept = await keepingDisabled(this.calls, `identity_${type}:${name}`, settings, onDisabled);
    return this.#changed('POST', type, name, await this.calls.seal(kept));
  }

  /** Returns true if the removal takes effect immediately, false if the server needs a restart. */
  remove(type: ProviderType, name: string): Promise<boolean> {
    return this.#changed('DELETE', type, name);
  }

  async #changed(method: 'PUT' | 'POST' | 'DELETE', type: ProviderType, name: string, body?: Buffer): Promise<boolean> {
    const { headers } = await this.calls.send(method, pathOf(type, name), body === undefined ? {} : { body });
    return headers['x-minio-config-applied'] === 'true';
  }
}

const pathOf = (type: ProviderType, name: string): string => `idp-config/${type}/${encodeStrict(name || UNNAMED)}`;
