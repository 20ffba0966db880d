/**
 * Determines the completions at the cursor from the command table alone. The caller looks up locations (files, aliases,
 * buckets, keys).
 */
import type { CommandTable } from './arguments.js';

export type Expected =
  | { readonly kind: 'words'; readonly words: readonly string[] }
  /** An alias, and nothing below it. */
  | { readonly kind: 'alias'; readonly begun: string }
  /** `isLocal`: on this machine only. */
  | { readonly kind: 'place'; readonly begun: string; readonly isLocal: boolean };

/** Commands that take only local drives or files; all others also accept remote paths. */
const LOCAL = /^(server|inspect|rescue:.*|format:rebuild)$/;
const OF_ALIASES = /^(admin:(?!heal$).*|alias:.*|cluster:.*|idp:.*|ping|ready)$/;

/** @param words all words up to the cursor, the program's name first; the last is the one that is being typed, maybe empty */
export function expected(words: readonly string[], { commands }: CommandTable): Expected {
  const [begun = '', before = ''] = [words.at(-1), words.at(-2)];
  const typed = words.slice(1, -1).filter((word) => !word.startsWith('-'));
  const shown = Object.entries(commands).filter(([, { hidden }]) => hidden !== true);
  const startingWith = (all: Iterable<string>): Expected => ({
    kind: 'words',
    words: [...new Set(all)].filter((word) => word.startsWith(begun)).sort(),
  });
  const depth = [4, 3, 2, 1].find((count) => commands[typed.slice(0, count).join(':')] !== undefined) ?? 0;
  const id = typed.slice(0, depth).join(':');
  const command = commands[id];
  if (command === undefined || id === '') {
    const above = typed.map((word) => `${word}:`).join('');
    return startingWith(
      shown.flatMap(([name]) => (name.startsWith(above) ? [name.slice(above.length).split(':')[0] ?? ''] : [])),
    );
  }
  const flags = Object.entries(command.flags ?? {});
  const valued = flags.find(
    ([name, { type, char }]) => type === 'option' && (before === `--${name}` || before === `-${char}`),
  )?.[1];
  if (valued !== undefined)
    return valued.options === undefined ? { kind: 'place', begun, isLocal: true } : startingWith(valued.options);
  if (begun.startsWith('-'))
    return startingWith(flags.flatMap(([name, { hidden }]) => (hidden === true ? [] : [`--${name}`])));
  return OF_ALIASES.test(id) ? { kind: 'alias', begun } : { kind: 'place', begun, isLocal: LOCAL.test(id) };
}
