/** Adapts MinIO's and mc's flag syntax to oclif: `--force=false`, `--state Enable`, and repeated options. */
import { UsageError } from './errors.js';

interface FlagKind {
  readonly type: 'boolean' | 'option';
  readonly char?: string | undefined;
  readonly aliases?: readonly string[] | undefined;
  readonly multiple?: boolean | undefined;
  readonly options?: readonly string[] | undefined;
}

/** What Go's flag package takes for a boolean, as mc does. */
const BOOLEANS: Readonly<Record<string, boolean>> = {
  ...Object.fromEntries(['1', 't', 'T', 'true', 'TRUE', 'True'].map((text) => [text, true])),
  ...Object.fromEntries(['0', 'f', 'F', 'false', 'FALSE', 'False'].map((text) => [text, false])),
};

/** true, false, or undefined for what is neither. */
export function booleanOf(text: string): boolean | undefined {
  return Object.hasOwn(BOOLEANS, text) ? BOOLEANS[text] : undefined;
}

/** Like `booleanOf`, for MinIO's on/off settings, which also accept `on`, `off`, `enabled` and `disabled`. */
export function switchOf(text: string): boolean | undefined {
  if (/^(on|enabled)$/i.test(text)) return true;
  return /^(off|disabled)$/i.test(text) ? false : booleanOf(text);
}

/**
 * Rewrites `--force=false` and `--force=true` to oclif's `--no-force` and `--force`. A value that is not a boolean
 * throws a UsageError. Also corrects the letter case of a value to match the flag's `options`: `--state Enable` becomes
 * `--state enable`. Parse the result with flags from `lenient`, which accept the `--no-` forms.
 */
export function spellValues(argv: readonly string[], flags: Readonly<Record<string, FlagKind>>): string[] {
  const known = new Map(
    Object.entries(flags).flatMap(([name, { type, char, aliases = [], options }]) =>
      [name, ...aliases, ...(char === undefined ? [] : [char])].map((word) => [word, { name, type, options }] as const),
    ),
  );
  const end = argv.indexOf('--');
  return argv.map((text, index) => {
    if (end >= 0 && index > end) return text;
    const before = known.get(/^--?([^=]+)$/.exec(argv[index - 1] ?? '')?.[1] ?? '');
    if (before?.type === 'option') return listedForm(text, before.options);
    const [, word = '', value = ''] = /^--?([^=]+)=(.*)$/s.exec(text) ?? [];
    const flag = known.get(word);
    if (flag === undefined) return text;
    if (flag.type === 'option') return text.slice(0, text.length - value.length) + listedForm(value, flag.options);
    const isOn = booleanOf(value);
    if (isOn === undefined)
      throw new UsageError(`Invalid boolean value \`${value}\` for --${word}.`, 'Use true or false.');
    return isOn ? `--${flag.name}` : `--no-${flag.name}`;
  });
}

function listedForm(value: string, options: readonly string[] = []): string {
  if (options.includes(value)) return value;
  return options.find((option) => option.toLowerCase() === value.toLowerCase()) ?? value;
}

/**
 * Returns flags that accept `--no-` forms and repeated options, as mc does; `lastValues` then takes the last value. Use
 * them only for oclif's parser, because its help would show each boolean as `--[no-]force`.
 */
export function lenient<F extends object>(flags: F): F {
  return Object.fromEntries(
    Object.entries(flags).map(([name, flag]: [string, FlagKind]) => [
      name,
      flag.type === 'boolean'
        ? { ...flag, allowNo: true }
        : flag.multiple === true
          ? flag
          : { ...flag, multiple: true, multipleNonGreedy: true },
    ]),
  ) as F;
}

/**
 * `lenient` makes oclif return an array for every option. This keeps only the last value of each array, unless the
 * original flag is declared as `multiple`.
 */
export function lastValues(
  values: Readonly<Record<string, unknown>>,
  flags: Readonly<Record<string, FlagKind>>,
): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(values).map(([name, value]) => [
      name,
      Array.isArray(value) && flags[name]?.multiple !== true ? (value.at(-1) as unknown) : value,
    ]),
  );
}
