/**
 * Converts MinIO's `config.json` of 2015 to 2019, from its configuration directory or drives, to current settings.
 *
 * A subsystem is a group of settings, such as `api`. A target is one instance of a subsystem, such as `primary` in
 * `notify_webhook:primary`. Every subsystem also has an unnamed target.
 */
import { closest, errorMessage, isRecord, UsageError } from '../../base/index.js';
import { cut, shown } from '../config-target.js';
import { MAIN_TARGET, withValues, type StoredSettings } from '../stored.js';
import { settingNamed, subsystemNamed } from '../table/index.js';
import type { Subsystem } from '../table/setting.js';
import { normalizedValue, expectedValues } from '../value-types.js';
import { FIELDS, type Field, type FieldKind } from './fields.js';

export interface ConfigJson {
  readonly version: number;
  /** Values whose current equivalent is an environment variable, mainly the root credentials. By variable name. */
  readonly environment: Readonly<Record<string, string>>;
  readonly stored: StoredSettings;
  /** One message per invalid field, with its path; the other fields are still read. */
  readonly faults: readonly string[];
  /** One message per field that no longer has a setting. */
  readonly dropped: readonly string[];
}

const VERSION_MAX = 33;

interface Leaf {
  /** As spelled in the file. */
  readonly name: string;
  readonly path: readonly string[];
  readonly value: unknown;
}

/** A target found in the file. `#finished` discards it if it is only a placeholder. */
interface Found {
  readonly subsystem: Subsystem;
  readonly target: string;
  readonly path: string;
  readonly values: Map<string, string>;
  readonly parts: Map<string, string>;
}

/** @param name the file name for messages. Throws a UsageError if the text is not a `config.json`. */
export function readConfigJson(text: string, name: string): ConfigJson {
  const document = parse(text, name);
  return new Reader(versionOf(document, name)).read(document);
}

/** Parses the configuration on the drives, including the legacy `config.json` of 2019; undefined if it is invalid. */
export function openStored(bytes: Uint8Array): StoredSettings | undefined {
  const text = Buffer.from(bytes).toString('utf8');
  try {
    const document = parse(text, '');
    return 'version' in document ? readConfigJson(text, '').stored : wellFormed(document);
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}

/** Keeps only well-formed settings, because the file may have been edited by hand. */
function wellFormed(document: object): StoredSettings {
  const subsystems = Object.entries(document).filter(([, targets]) => isRecord(targets));
  return Object.fromEntries(
    subsystems.map(([name, targets]: [string, object]) => [
      name,
      Object.fromEntries(
        Object.entries(targets).map(([target, settings]) => [
          target,
          Array.isArray(settings) ? settings.filter((setting) => isSetting(setting)) : null,
        ]),
      ),
    ]),
  );
}

const isSetting = (value: unknown): value is { readonly key: string; readonly value: string } =>
  isRecord(value) && typeof value['key'] === 'string' && typeof value['value'] === 'string';

class Reader {
  readonly #environment: Record<string, string> = {};
  readonly #found = new Map<string, Found>();
  readonly #faults: string[] = [];
  readonly #dropped: string[] = [];
  readonly #fields: readonly (Field & { readonly segments: readonly string[] })[];

  constructor(private readonly version: number) {
    this.#fields = FIELDS.filter(({ versions: [first, last] }) => version >= first && version <= last).map((field) => ({
      ...field,
      segments: field.path.split('.'),
    }));
  }

  read(document: object): ConfigJson {
    for (const leaf of leavesOf(document, [])) if (leaf.name !== 'version') this.#take(leaf);
    let stored: StoredSettings = {};
    for (const found of this.#found.values()) {
      const values = this.#finished(found);
      if (values.size > 0) stored = withValues(stored, found.subsystem.name, found.target, values);
    }
    return {
      version: this.version,
      environment: this.#environment,
      stored,
      faults: this.#faults,
      dropped: this.#dropped,
    };
  }

  #take({ name, path, value }: Leaf): void {
    const field = this.#fields.find(({ segments }) => fits(segments, path));
    if (field === undefined) {
      const meant = closest(
        name,
        this.#fields.map((one) => one.path),
      );
      this.#faults.push(
        `${name} is not a valid field in version ` +
          `${this.version}${meant === undefined ? '' : `; did you mean ${meant}?`}`,
      );
      return;
    }
    const text = textOf(field.kind, value);
    if (text === undefined) this.#faults.push(`${name} is ${described(name, value)}; it must be ${WANTED[field.kind]}`);
    else if (text === '' || text === '0') return;
    else if (field.to === undefined) {
      if (field.gone !== '') this.#dropped.push(`${name}: ${field.gone ?? ''}`);
    } else if (field.to.startsWith('MINIO_')) this.#environment[field.to] = text;
    else this.#note(field.to, name, { text, path, star: field.segments.indexOf('*') });
  }

  #note(
    to: string,
    name: string,
    { text, path, star }: { readonly text: string; readonly path: readonly string[]; readonly star: number },
  ): void {
    const target = path[star] ?? MAIN_TARGET;
    const holder = name
      .split('.')
      .slice(0, star < 0 ? -1 : star - path.length + 1)
      .join('.');
    if (to.startsWith('part ')) {
      this.#of(SUBSYSTEM_OF_PARTS[path[1] ?? ''] ?? '', target, holder).parts.set(to.slice(5), text);
      return;
    }
    const [subsystem = '', key = ''] = to.split('.');
    const found = this.#of(subsystem, target, holder);
    const setting = settingNamed(found.subsystem, key);
    const value = setting && normalizedValue(setting.type, text);
    if (setting !== undefined && value === undefined)
      this.#faults.push(`${name} is ${shown(setting, text)}; it must be ${expectedValues(setting.type)}`);
    else found.values.set(key, value ?? text);
  }

  #of(name: string, target: string, path: string): Found {
    const id = `${name}:${target}`;
    const known = this.#found.get(id);
    if (known !== undefined) return known;
    const subsystem = subsystemNamed(name);
    if (subsystem === undefined) throw new Error(`assertion failed: unknown subsystem ${name}`);
    const found: Found = { subsystem, target, path, values: new Map(), parts: new Map() };
    this.#found.set(id, found);
    return found;
  }

  /**
   * Returns a target's values to store, without those that equal the default. Returns none for a target that is
   * disabled and lacks a required setting, because MinIO writes such placeholders to every file.
   */
  #finished({ subsystem, path, values, parts }: Found): ReadonlyMap<string, string> {
    joinParts(subsystem.name, values, parts);
    const missing = subsystem.settings.filter(({ isRequired, key }) => isRequired === true && !values.has(key));
    const isOn = values.get('enable') === 'on';
    const isSwitched = settingNamed(subsystem, 'enable') !== undefined;
    if (isSwitched && !isOn && missing.length > 0) return new Map();
    if (isOn)
      for (const { key, type } of missing)
        this.#faults.push(
          `${path} is enabled, but ${key} is not set; it must be ${expectedValues(type) || 'a string'}`,
        );
    return new Map(
      [...values].filter(([key, value]) => key === 'enable' || settingNamed(subsystem, key)?.default !== value),
    );
  }
}

const SUBSYSTEM_OF_PARTS: Readonly<Record<string, string>> = { mysql: 'notify_mysql', postgresql: 'notify_postgres' };

/** Builds a database connection string from the separate legacy fields. */
function joinParts(name: string, values: Map<string, string>, parts: ReadonlyMap<string, string>): void {
  if (parts.size === 0) return;
  const part = (key: string, otherwise: string): string => parts.get(key) ?? otherwise;
  if (name === 'notify_mysql' && !values.has('dsn_string')) {
    const user = parts.has('user') ? `${part('user', '')}:${part('password', '')}@` : '';
    values.set(
      'dsn_string',
      `${user}tcp(${part('host', 'localhost')}:${part('port', '3306')})/${part('database', '')}`,
    );
  }
  if (name === 'notify_postgres') {
    const names = { host: 'host', port: 'port', user: 'user', password: 'password', database: 'dbname' };
    const pairs = Object.entries(names).flatMap(([key, word]) =>
      parts.has(key) ? [`${word}=${quoted(part(key, ''))}`] : [],
    );
    values.set('connection_string', [...pairs, values.get('connection_string') ?? ''].join(' ').trim());
  }
}

/** Quotes a value for a PostgreSQL connection string. */
const quoted = (text: string): string =>
  /[\s'\\]/.test(text) ? `'${text.replaceAll(/['\\]/g, String.raw`\$&`)}'` : text;

const WANTED: Readonly<Record<FieldKind, string>> = {
  text: 'a string',
  switch: 'true or false',
  number: 'a number',
  texts: 'a list of strings',
  nanoseconds: 'a number of nanoseconds',
  anything: '',
};

/** Secrets are hidden even if they are invalid. */
const described = (name: string, value: unknown): string =>
  /password|secret|token/i.test(name) ? 'an invalid value' : valueText(value);

/** Formats a value for a message. A nested value is not printed, because its depth has no limit. */
const valueText = (value: unknown): string =>
  typeof value === 'object' && value !== null && Object.values(value).some((inner) => typeof inner === 'object')
    ? 'a nested value'
    : cut(JSON.stringify(value));

/** Converts a JSON value to a setting's text; undefined if it has the wrong type. */
function textOf(kind: FieldKind, value: unknown): string | undefined {
  if (value === null) return '';
  switch (kind) {
    case 'text':
      return typeof value === 'string' ? value : undefined;
    case 'switch':
      if (typeof value === 'boolean') return value ? 'on' : 'off';
      return value === '' || typeof value !== 'string' ? undefined : normalizedValue('on|off', value);
    case 'number':
      return isNaturalNumber(value) ? String(value) : undefined;
    case 'texts':
      return Array.isArray(value) && value.every((item) => typeof item === 'string') ? value.join(',') : undefined;
    case 'anything':
      return [false, 0, ''].some((nothing) => nothing === value) || isEmptyList(value) ? '' : 'something';
    case 'nanoseconds':
      return isNaturalNumber(value) ? duration(value) : undefined;
  }
}

const isNaturalNumber = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;

const isEmptyList = (value: unknown): boolean => Array.isArray(value) && value.length === 0;

const duration = (ns: number): string => (ns === 0 ? '0' : ns % 1e9 === 0 ? `${ns / 1e9}s` : `${ns}ns`);

function parse(text: string, name: string): object {
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (error) {
    // Take only the position from the parser's message, because the rest of it may quote secrets.
    const at = /position (\d+)/.exec(errorMessage(error))?.[1];
    const line = at === undefined ? '' : ` at line ${text.slice(0, Number(at)).split('\n').length}`;
    throw new UsageError(
      `${name} is not valid JSON${line}`,
      'correct the file, or use the original file written by MinIO',
    );
  }
  if (isRecord(document)) return document;
  throw new UsageError(`${name} contains no settings`, 'the file must be a JSON object with a "version" field');
}

function versionOf(document: object, name: string): number {
  const stated = 'version' in document ? document.version : undefined;
  const version = typeof stated === 'string' || typeof stated === 'number' ? Number(stated) : Number.NaN;
  if (Number.isInteger(version) && version >= 1 && version <= VERSION_MAX) return version;
  throw new UsageError(
    `version of ${name} is ${stated === undefined ? 'missing' : valueText(stated)}`,
    `it must be one of "1" to "${VERSION_MAX}"`,
  );
}

function leavesOf(value: object, path: readonly string[]): Leaf[] {
  return Object.entries(value).flatMap(([key, member]: [string, unknown]) => {
    const inner = [...path, key];
    return isRecord(member)
      ? leavesOf(member, inner)
      : [{ name: inner.join('.'), path: sinceVersion6(inner), value: member }];
  });
}

/**
 * Converts a path of version 5, which kept notification targets under `logger`, to its later form: `logger.amqp.url`
 * becomes `notify.amqp.1.url`.
 */
const sinceVersion6 = ([log = '', kind = '', ...rest]: readonly string[]): readonly string[] =>
  log === 'logger' && /^(amqp|elasticsearch|redis)$/.test(kind)
    ? ['notify', kind, '1', ...rest]
    : [log, kind, ...rest].filter((segment) => segment !== '');

const fits = (pattern: readonly string[], path: readonly string[]): boolean =>
  pattern.length === path.length && pattern.every((segment, index) => segment === '*' || segment === path[index]);
