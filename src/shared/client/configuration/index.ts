/** The admin API for server configuration. */
import { IdentityCalls } from '../identities/calls.js';
import type { S3 } from '../s3.js';

export { readShown } from './shown.js';

export interface SettingsHelp {
  readonly subSys: string;
  readonly description: string;
  readonly multipleTargets: boolean;
  readonly keysHelp: readonly {
    readonly key: string;
    readonly type: string;
    readonly description: string;
    readonly optional: boolean;
    readonly multipleTargets: boolean;
  }[];
}

export interface Applied {
  /** False if the server needs a restart. */
  readonly isApplied: boolean;
  /** Settings that were stored but have no effect: `api requests_max`. */
  readonly idle: readonly string[];
}

export interface PastChange {
  readonly restoreId: string;
  /** RFC 3339. */
  readonly createTime: string;
  readonly data: string;
}

export class Configuration {
  readonly #calls: IdentityCalls;

  constructor(s3: S3) {
    this.#calls = new IdentityCalls(s3);
  }

  /** Help for all subsystems, one subsystem or one setting. `areVariables` selects environment variable names. */
  async help(subSys: string, key: string, areVariables: boolean): Promise<SettingsHelp> {
    const query = { subSys, key, ...(areVariables && { env: '' }) };
    const help = await this.#calls.json<SettingsHelp>('GET', 'help-config-kv', { query });
    return {
      ...help,
      // In the order in which mc shows them.
      keysHelp: help.keysHelp.map(({ key: name, description, optional, type, multipleTargets }) => ({
        key: name,
        description,
        optional,
        type,
        multipleTargets,
      })),
    };
  }

  /** Returns configuration lines in the syntax of `set`. */
  get(key: string): Promise<string> {
    return this.#calls.sealedText('GET', 'get-config-kv', { query: { key } });
  }

  set(text: string): Promise<Applied> {
    return this.#change('PUT', 'set-config-kv', text);
  }

  reset(text: string): Promise<Applied> {
    return this.#change('DELETE', 'del-config-kv', text);
  }

  /** Exports all settings, including secrets. */
  export(signal?: AbortSignal): Promise<string> {
    return this.#calls.sealedText('GET', 'config', { ...(signal && { signal }) });
  }

  /** Replaces all settings. */
  import(text: string): Promise<Applied> {
    return this.#change('PUT', 'config', text);
  }

  async history(count: number): Promise<readonly PastChange[]> {
    return (
      (await this.#calls.sealed<PastChange[]>('GET', 'list-config-history-kv', { query: { count: String(count) } })) ??
      []
    );
  }

  async clearHistory(): Promise<void> {
    await this.#calls.bytes('DELETE', 'clear-config-history-kv', { query: { restoreId: 'all' } });
  }

  async restore(restoreId: string): Promise<Applied> {
    return this.#applied(await this.#calls.send('PUT', 'restore-config-history-kv', { query: { restoreId } }));
  }

  async #change(method: 'PUT' | 'DELETE', path: string, text: string): Promise<Applied> {
    return this.#applied(await this.#calls.send(method, path, { body: await this.#calls.seal(text) }));
  }

  #applied({ headers }: Awaited<ReturnType<IdentityCalls['send']>>): Applied {
    const idle = String(headers['x-mts-config-idle'] ?? '');
    return {
      isApplied: headers['x-minio-config-applied'] === 'true',
      idle: idle === '' ? [] : idle.split(', '),
    };
  }
}
