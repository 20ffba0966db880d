/**
 * The text syntax of settings, one line per target: `notify_webhook:primary endpoint="http://hooks/" queue_limit=100`.
 * Lines that begin with `#` are comments.
 *
 * A target is one instance of a subsystem, such as `primary` in `notify_webhook:primary`. Every subsystem has an
 * unnamed one.
 */
import { closest, UsageError } from '../base/index.js';
import { nameOf, parseConfigTarget, quoted, shown, type ConfigTarget } from './config-target.js';
import { MAIN_TARGET, storedValue, withoutValues, withValues, type StoredSettings } from './stored.js';
import { COMMENT, settingNamed, subsystemNamed } from './table/index.js';
import type { Setting, Subsystem } from './table/setting.js';
import { normalizedValue, expectedValues } from './value-types.js';

/** Limits on an edit, whose duration grows quadratically with its size. */
const LINES_MAX = 1000;
const VALUES_MAX = 100;

export interface Edit {
  readonly stored: StoredSettings;
  /** The edited targets. */
  readonly targets: readonly ConfigTarget[];
  /** Settings that were set but that this server does not apply, such as `api list_quorum`. */
  readonly idle: readonly string[];
}

/** Throws a UsageError for the first invalid line. */
export function setLines(stored: StoredSettings, text: string): Edit {
  return editLines(stored, text, (before, configTarget, rest) => {
    const values = valuesIn(configTarget, rest);
    if (switchOf(configTarget.subsystem) !== undefined && !values.has('enable')) values.set('enable', 'on');
    const after = withValues(before, configTarget.subsystem.name, configTarget.target, values);
    checkWhole(after, configTarget);
    // Report a setting that this server ignores only if its value is not the default. An exported configuration lists
    // every default, so importing one would otherwise report them all.
    const idle = [...values].filter(([key, value]) => {
      const setting = key === COMMENT.key ? undefined : settingNamed(configTarget.subsystem, key);
      return setting?.isIdle === true && value !== setting.default;
    });
    return { stored: after, idle: idle.map(([key]) => `${nameOf(configTarget)} ${key}`) };
  });
}

/** Resets a setting (`api requests_max`) or removes a target (`notify_webhook:primary`). Throws a UsageError. */
export function resetLines(stored: StoredSettings, text: string): Edit {
  return editLines(stored, text, (before, configTarget, rest) => {
    const keys = rest.split(/\s+/).filter((key) => key !== '');
    for (const key of keys)
      if (settingNamed(configTarget.subsystem, key) === undefined) throw unknownKey(configTarget, key);
    if (configTarget.target !== MAIN_TARGET && before[configTarget.subsystem.name]?.[configTarget.target] === undefined)
      throw new UsageError(
        `${nameOf(configTarget)} is not configured: there is no target with this name`,
        'list the configured targets with `mts admin config get`',
      );
    return {
      stored: withoutValues(
        before,
        configTarget.subsystem.name,
        configTarget.target,
        keys.length === 0 ? undefined : keys,
      ),
      idle: [],
    };
  });
}

/** Replaces the value of each secret setting in `text` with the result of `mask`, and leaves the rest unchanged. */
export function maskedLines(text: string, mask: (secret: string) => string): string {
  return text.replace(/^[ \t]*([^\s:]+).*$/gm, (line, name: string) => {
    const settings = [...(subsystemNamed(name)?.settings ?? []), COMMENT];
    const keys = settings.map(({ key }) => key).join('|');
    // As in `valuesIn`, a value extends to the next key outside its quotes.
    const pair = new RegExp(String.raw`(?<=\s)(${keys})=((?:(["']).*?\3(?=\s|$))?.*?)(?=\s(?:${keys})=|$)`, 'g');
    return line.replace(pair, (whole, key: string, value: string) =>
      settings.some((setting) => setting.key === key && setting.isSecret === true) ? `${key}=${mask(value)}` : whole,
    );
  });
}

function editLines(
  stored: StoredSettings,
  text: string,
  edit: (before: StoredSettings, configTarget: ConfigTarget, rest: string) => Omit<Edit, 'targets'>,
): Edit {
  let after = stored;
  const targets: ConfigTarget[] = [];
  const idle: string[] = [];
  for (const line of text.split(/\r?\n/)) {
    if (line.trim() === '' || line.startsWith('#')) continue;
    if (targets.length === LINES_MAX)
      throw new UsageError(`the input has more than ${LINES_MAX} lines of settings`, 'send them in several parts');
    const [, name = '', rest = ''] = /^\s*(\S+)\s*(.*)$/s.exec(line) ?? [];
    const configTarget = parseConfigTarget(name);
    const done = edit(after, configTarget, rest.trim());
    after = done.stored;
    targets.push(configTarget);
    idle.push(...done.idle);
  }
  if (targets.length === 0) throw new UsageError('the input contains no settings', 'use the form SUBSYSTEM KEY=VALUE');
  return { stored: after, targets, idle };
}

/**
 * Parses the `key=value` pairs of a line. A value extends to the next `key=` of this subsystem, so it may contain
 * spaces. It needs quotes only if it contains such a `key=` itself.
 */
function valuesIn(configTarget: ConfigTarget, text: string): Map<string, string> {
  const { subsystem } = configTarget;
  const keys = [...subsystem.settings, COMMENT].map(({ key }) => key).join('|');
  const begin = new RegExp(String.raw`(?:^|\s)(${keys})=`, 'g');
  let found = begin.exec(text);
  const before = text.slice(0, found?.index).trim();
  if (before !== '') throw unknownKey(configTarget, before.split(/[=\s]/)[0] ?? '');
  if (found === null)
    throw new UsageError(`no settings specified for ${nameOf(configTarget)}`, 'add KEY=VALUE after the subsystem name');
  const values = new Map<string, string>();
  for (let count = 1; found !== null; count++) {
    if (count > VALUES_MAX)
      throw new UsageError(
        `${nameOf(configTarget)} has more than ${VALUES_MAX} values in one line`,
        'set each key once',
      );
    const [, key = ''] = found;
    const start = begin.lastIndex;
    const unquotedStart = endOfQuotes(text, start);
    begin.lastIndex = unquotedStart;
    found = begin.exec(text);
    const value = text.slice(start, found?.index).trim();
    const setting = settingNamed(subsystem, key);
    if (setting === undefined) continue;
    refuseMistypedKey(configTarget, setting, text.slice(unquotedStart, found?.index));
    values.set(key, checked(configTarget, setting, value.replace(/^(["'])(.*)\1$/s, '$2')));
  }
  return values;
}

/**
 * Throws if the unquoted text of a value contains ` NAME=`, which is probably a mistyped key. That key and its value,
 * perhaps a secret, would otherwise be stored as part of the preceding value. Strings and paths, such as an LDAP DN,
 * may legitimately contain ` NAME=`, so in them NAME is refused only if it contains `_` and resembles a valid key.
 */
function refuseMistypedKey(configTarget: ConfigTarget, { type }: Setting, unquoted: string): void {
  if (type === 'sentence') return;
  const isFreeText = type === 'string' || type === 'path';
  const keys = configTarget.subsystem.settings.map(({ key }) => key);
  for (const [, word = ''] of unquoted.matchAll(/\s(\w+)=/g))
    if (!isFreeText || (word.includes('_') && closest(word, keys) !== undefined)) throw unknownKey(configTarget, word);
}

/** Returns the position after the closing quote, or `start` if no quote opens there or the quote is not closed. */
function endOfQuotes(text: string, start: number): number {
  const quote = text[start];
  if (quote !== '"' && quote !== "'") return start;
  const end = new RegExp(String.raw`${quote}(?=\s|$)`, 'g');
  end.lastIndex = start + 1;
  return end.test(text) ? end.lastIndex : start;
}

function checked(configTarget: ConfigTarget, setting: Setting, text: string): string {
  const value = normalizedValue(setting.type, text);
  if (value !== undefined) return value;
  throw new UsageError(
    `${nameOf(configTarget)} ${setting.key} is ${shown(setting, text)}`,
    `it must be ${expectedValues(setting.type)}`,
  );
}

function checkWhole(stored: StoredSettings, configTarget: ConfigTarget): void {
  const { subsystem, target } = configTarget;
  const valueOf = ({ key, default: value }: Setting): string =>
    storedValue(stored, subsystem.name, target, key) || value;
  const enable = switchOf(subsystem);
  if (enable !== undefined && valueOf(enable) !== 'on') return;
  const missing = subsystem.settings.filter((setting) => setting.isRequired === true && valueOf(setting) === '');
  if (missing.length > 0)
    throw new UsageError(
      `${nameOf(configTarget)} requires ${missing.map(({ key }) => key).join(' and ')}`,
      enable === undefined ? 'add the missing settings' : 'add the missing settings, or set enable=off',
    );
}

const switchOf = (subsystem: Subsystem): Setting | undefined => settingNamed(subsystem, 'enable');

function unknownKey(configTarget: ConfigTarget, key: string): UsageError {
  const keys = configTarget.subsystem.settings.map((setting) => setting.key);
  const meant = closest(key, keys);
  return new UsageError(
    `${configTarget.subsystem.name} has no setting ${quoted(key)}`,
    meant === undefined ? `valid settings are ${keys.join(', ')}` : `did you mean ${meant}?`,
  );
}
