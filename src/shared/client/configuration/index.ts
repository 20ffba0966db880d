/** The admin API for server configuration. */
import { IdentityCalls } from '../identities/calls.js';
import type { S3 } from '../s3.js';
import { readShown, type PastChange } from './shown.js';

export { readShown, type PastChange };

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
  /** Settings that were stored but have no effect, such as `api list_quorum`. */
  readonly idle: readonly string[];
}

/** MinIO still applies these deprecated subsystems, but leaves them out of its export. */
const UNEXPORTED = ['region', 'policy_opa'];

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
      // Put the fields of each entry in the order in which mc prints them.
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

  async set(text: string, onDisabled?: (name: string) => void): Promise<Applied> {
    const { keepingDisabled } = await import('./keep-disabled.js');
    const lines: string[] = [];
    for (const line of text.split(/\r?\n/)) {
      const [, name, settings = ''] = /^\s*(\S+)\s+(.+)$/.exec(line) ?? [];
      lines.push(
        name === undefined ? line : `${name} ${await keepingDisabled(this.#calls, name, settings, onDisabled)}`,
      );
    }
    return this.#change('PUT', 'set-config-kv', lines.join('\n'));
  }

  reset(text: string): Promise<Applied> {
    return this.#change('DELETE', 'del-config-kv', text);
  }

  /** Exports all settings, including secrets. */
  async export(signal?: AbortSignal): Promise<string> {
    let text = await this.#calls.sealedText('GET', 'config', { ...(signal && { signal }) });
    if (await this.#calls.s3.runs(['mts'], signal)) return text;
    const exported = readShown(text).map(({ subSystem }) => subSystem);
    for (const name of UNEXPORTED.filter((one) => !exported.includes(one))) {
      const lines = await this.get(name);
      const values = readShown(lines).flatMap(({ kv }) => kv);
      if (values.every(({ value }) => value === '')) continue;
      if (name === 'policy_opa' && !values.some(({ key }) => key === 'auth_token'))
        throw new Error(
          "The server's export is incomplete without the token of policy_opa; move that setting to policy_plugin",
        );
      text = `${text.trimEnd()}\n${lines}`;
    }
    return text;
  }

  /**
   * Replaces all settings. Throws a UsageError, and changes nothing, if `text` has a non-default value for a setting
   * that a MinIO server does not support.
   */
  async import(text: string): Promise<Applied> {
    if (await this.#calls.s3.runs(['mts'])) return this.#change('PUT', 'config', text);
    const { supportedLines } = await import('./supported.js');
    const targets = readShown((await this.#calls.sealedText('GET', 'config')).replace(/^# (?!MINIO_)/gm, ''));
    // MinIO's export and its help each omit some keys, so combine the keys of both.
    const keysOf = async (name: string): Promise<string[]> => {
      const shown = targets.flatMap(({ subSystem, kv }) => (subSystem === name ? kv : []));
      const described = shown.length === 0 ? [] : (await this.help(name, '', false)).keysHelp;
      return [...shown, ...described].map(({ key }) => key);
    };
    return this.#change('PUT', 'config', await supportedLines(text, keysOf));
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
