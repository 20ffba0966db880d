/**
 * Aliases are named servers with credentials, stored in mc's config.json format (version 10) in `--config-dir`.
 * `MC_HOST_<alias>` and `MTS_HOST_<alias>` variables override the file. The default directory also inherits the
 * aliases in mc's file, which is never written or copied.
 */
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { errorMessage, UsageError } from '../../../shared/base/index.js';
import { ALIAS_NAME, aliasDocument, parseAlias, type Alias } from '../../../shared/client/index.js';
import { IS_WINDOWS, renameSync } from '../../../shared/platform/index.js';
import { aliasesFromEnvironment, aliasFromEnvironment } from './alias-environment.js';
import { readSettings } from '../input/settings-file.js';

/**
 * The alias of the server that this machine's service file, such as /etc/default/mts, configures. It is not a valid
 * name for a configured alias, so the two cannot collide.
 */
export const SERVICE_ALIAS = '@here';

/** The oldest version of the config.json format that stores credentials per named server. */
const OLDEST_VERSION = 7;

interface StoredConfig {
  readonly version: string;
  /** The raw entries, including fields that only mc uses. */
  readonly aliases: Record<string, unknown>;
  /** Aliases of mc that were removed with `mts alias remove`. */
  readonly hiddenAliases?: readonly string[] | undefined;
}

/** MTS_CONFIG_DIR, MC_CONFIG_DIR or `~/.mts`. */
export function defaultConfigDir(): string {
  return process.env['MTS_CONFIG_DIR'] || process.env['MC_CONFIG_DIR'] || join(homedir(), '.mts');
}

/** The search path for settings. The default directory falls back to mc's, which is never written. */
export function settingsFolders(dir: string): string[] {
  return dir === join(homedir(), '.mts') ? [dir, join(homedir(), IS_WINDOWS ? 'mc' : '.mc')] : [dir];
}

/** A new installation has an alias for the default address of `mts server`. */
const FIRST_CONFIG: StoredConfig = {
  version: '10',
  aliases: { local: { url: 'http://localhost:9000', accessKey: '', secretKey: '', api: 'S3v4', path: 'auto' } },
};

/** The entries that mc or mts writes into a new file, by name: their URL and their access key. */
const PRESETS: Readonly<Record<string, readonly [url: RegExp, accessKey: RegExp]>> = {
  local: [/^http:\/\/localhost:9000\/?$/, /^$/],
  play: [/^https:\/\/play\.(min\.io|minio\.io:9000)\/?$/, /^Q3AM3UQ867SPQQA43P2F$/],
  dl: [/^https:\/\/dl\.minio\.io(:9000)?\/?$/, /^$/],
  s3: [/^https:\/\/s3\.amazonaws\.com\/?$/, /^YOUR-ACCESS-KEY/],
  gcs: [/^https:\/\/storage\.googleapis\.com\/?$/, /^YOUR-ACCESS-KEY/],
};

export function isPreset({ name, url, accessKey, credentialProvider, source }: Alias): boolean {
  const preset = Object.hasOwn(PRESETS, name) ? PRESETS[name] : undefined;
  if (preset === undefined || source === 'env' || credentialProvider !== undefined) return false;
  return preset[0].test(url) && preset[1].test(accessKey);
}

/**
 * The aliases of one config directory, read on demand. Writes replace the whole file and keep the previous one as
 * config.json.old.
 */
export class AliasConfig {
  readonly file: string;
  /** The alias SERVICE_ALIAS, set once the service file has been read. It is never listed or stored. */
  service: Alias | undefined;

  constructor(readonly dir: string) {
    this.file = join(dir, 'config.json');
  }

  /** All aliases, sorted by name; the environment overrides the file. Throws UsageError if the file is invalid. */
  list(): Alias[] {
    const byName = new Map<string, Alias>();
    for (const [name, { stored, file }] of this.#entries()) byName.set(name, fromStored(name, stored, file));
    for (const alias of aliasesFromEnvironment()) byName.set(alias.name, alias);
    return [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Like `list`, without the presets of mc and mts that the user has not changed. */
  configured(): Alias[] {
    return this.list().filter((alias) => !isPreset(alias));
  }

  find(name: string): Alias | undefined {
    if (name === SERVICE_ALIAS) return this.service;
    if (!ALIAS_NAME.test(name)) return undefined;
    const fromEnvironment = aliasFromEnvironment(name);
    if (fromEnvironment !== undefined) return fromEnvironment;
    const entry = this.#entries().get(name);
    return entry && fromStored(name, entry.stored, entry.file);
  }

  /**
   * True if a config.json, of this directory or of mc, has credentials for this alias, which `set` would replace. They
   * count even if an environment variable overrides the alias, or the entry is invalid.
   */
  storesCredentials(name: string): boolean {
    const { accessKey, secretKey, credentialProvider } = (this.#entries().get(name)?.stored ?? {}) as Partial<Alias>;
    return Boolean(accessKey || secretKey || credentialProvider);
  }

  set(alias: Omit<Alias, 'source'>): void {
    const config = this.#own() ?? this.#initial();
    config.aliases[alias.name] = aliasDocument(alias);
    this.#write(config);
  }

  /**
   * Returns false if there is no such alias. An alias that is inherited from mc is only hidden, because mc's file is
   * never written.
   */
  remove(name: string): boolean {
    if (!this.#entries().has(name)) return false;
    const config = this.#own() ?? this.#initial();
    delete config.aliases[name];
    const isInherited = Object.hasOwn(this.#inherited(true)?.aliases ?? {}, name);
    const hiddenAliases = isInherited ? [...new Set(config.hiddenAliases).add(name)] : config.hiddenAliases;
    this.#write({ ...config, hiddenAliases });
    return true;
  }

  /**
   * The stored aliases by name. Those of this directory override mc's, except that mc's `local` overrides a `local`
   * that is still as in FIRST_CONFIG.
   */
  #entries(): Map<string, { readonly stored: unknown; readonly file: string }> {
    const own = this.#own();
    const inherited = this.#inherited(own !== undefined);
    const entries = new Map<string, { stored: unknown; file: string }>();
    for (const [name, stored] of Object.entries(inherited?.aliases ?? {}))
      if (own?.hiddenAliases?.includes(name) !== true) entries.set(name, { stored, file: inherited?.file ?? '' });
    for (const [name, stored] of Object.entries((own ?? (inherited ? undefined : FIRST_CONFIG))?.aliases ?? {})) {
      const isDefault = name === 'local' && isDeepStrictEqual(stored, FIRST_CONFIG.aliases[name]);
      if (!isDefault || !entries.has(name)) entries.set(name, { stored, file: this.file });
    }
    return entries;
  }

  #own(): StoredConfig | undefined {
    return readConfig(this.file);
  }

  /**
   * Reads mc's config.json, if this directory inherits from it.
   * @param isOptional if true, an invalid file is ignored, so that it does not disable the aliases of this directory
   */
  #inherited(isOptional: boolean): (StoredConfig & { readonly file: string }) | undefined {
    const [, folder] = settingsFolders(this.dir);
    if (folder === undefined) return undefined;
    const file = join(folder, 'config.json');
    try {
      const config = readConfig(file);
      return config && { ...config, file };
    } catch (error) {
      if (isOptional) return undefined;
      throw error;
    }
  }

  #initial(): StoredConfig {
    return this.#inherited(true) === undefined ? structuredClone(FIRST_CONFIG) : { version: '10', aliases: {} };
  }

  #write(config: StoredConfig): void {
    mkdirSync(this.dir, { recursive: true, mode: 0o700 });
    const fresh = `${this.file}.${process.pid}.new`;
    writeFileSync(fresh, JSON.stringify(config, undefined, '\t'), { mode: 0o600 });
    // Copy the old file instead of renaming it. After a rename, config.json would be missing for a moment, and a
    // concurrent command would then use the default aliases.
    if (existsSync(this.file)) copyFileSync(this.file, `${this.file}.old`);
    renameSync(fresh, this.file);
  }
}

function readConfig(file: string): StoredConfig | undefined {
  const text = readSettings(file);
  return text === undefined ? undefined : parseConfig(text, file);
}

function parseConfig(text: string, file: string): StoredConfig {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    const isEmpty = text.trim() === '';
    throw new UsageError(
      isEmpty
        ? `The configuration ${file} is empty.`
        : `The configuration ${file} is not valid JSON: ${errorMessage(error)}.`,
      existsSync(`${file}.old`)
        ? `Repair the file, or replace it with ${file}.old.`
        : 'Repair the file, or remove it and set the aliases again.',
    );
  }
  const {
    version: given,
    aliases,
    hosts,
    hiddenAliases,
  } = (parsed ?? {}) as { version?: unknown; aliases?: unknown; hosts?: unknown; hiddenAliases?: unknown };
  const version = typeof given === 'number' ? String(given) : given;
  // Until 2020, mc called the `aliases` field `hosts`. Versions before OLDEST_VERSION keyed credentials by host name
  // pattern, which cannot be converted to aliases.
  const table = aliases ?? hosts;
  if (typeof version === 'string' && Number.parseFloat(version) < OLDEST_VERSION)
    throw new UsageError(
      `The configuration ${file} has version ${version}, which has been obsolete since 2016.`,
      'Move the file aside and set the aliases again with `mts alias set`, or run a current mc once to upgrade ' +
        'it.',
    );
  if (typeof version !== 'string' || typeof table !== 'object' || table === null || Array.isArray(table)) {
    throw new UsageError(
      `${file} is not an mc or mts configuration: "version" and "aliases" are ` +
        `required${
          typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed)
            ? ''
            : `, but the file contains ${text.trim().slice(0, 20)}`
        }.`,
      'Remove the file and set the aliases again, or replace it with a valid configuration.',
    );
  }
  return {
    version: '10',
    aliases: table as Record<string, unknown>,
    hiddenAliases: Array.isArray(hiddenAliases) ? hiddenAliases.map(String) : undefined,
  };
}

const fromStored = (name: string, stored: unknown, file: string): Alias =>
  parseAlias(name, stored, file, `The alias \`${name}\` in ${file}`);
