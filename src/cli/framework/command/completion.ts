/**
 * Determines what shell completion should offer at the cursor, using only oclif's table of commands and flags. The
 * caller looks up the actual files, aliases, buckets and keys. `begun` is the partial word that is being typed.
 */
import type { NameKind } from '../../operations/index.js';
import { commandIds, type CommandTable } from './arguments.js';

export type Expected =
  | { readonly kind: 'words'; readonly words: readonly string[] }
  /** The name of a drive, node, job or user, which the caller fetches from the server of `alias`. */
  | { readonly kind: 'name'; readonly of: NameKind; readonly alias: string; readonly begun: string }
  /** An alias without a bucket or key. */
  | { readonly kind: 'alias'; readonly begun: string }
  /** A file, an alias, or a bucket or key below an alias. With `isLocal`, only a local file. */
  | { readonly kind: 'place'; readonly begun: string; readonly isLocal: boolean };

/** Commands whose arguments are only local drives or files. */
const LOCAL = /^(server|inspect|rescue:.*|format:rebuild)$/;
const OF_ALIASES = /^(admin:(?!heal$).*|alias:.*|cluster:.*|drive:.*|idp:.*|node:.*|ping|ready)$/;

/** What an argument or a flag of a command names, if the server can list it. */
function nameKindOf(id: string, parameter: string): NameKind | undefined {
  if (parameter === 'drive' && id.startsWith('drive:')) return 'drive';
  if (parameter === 'node') return 'node';
  if (parameter === 'id' && id.startsWith('admin:jobs:')) return 'job';
  // Offer no existing users to the commands that take a new user, a former root user, or a user of an identity
  // provider.
  return parameter === 'user' && !/^(idp:|admin:user:add$|admin:root:)/.test(id) ? 'user' : undefined;
}

/** @param words all words up to the cursor, the program's name first; the last is the one that is being typed, maybe empty */
export function expected(words: readonly string[], table: CommandTable): Expected {
  const { commands } = table;
  const [begun = '', before = ''] = [words.at(-1), words.at(-2)];
  const typed = words.slice(1, -1).filter((word) => !word.startsWith('-'));
  const entries = Object.entries(commands);
  const shown = entries.flatMap(([id, { hidden, aliases = [] }]) => (hidden === true ? [] : [id, ...aliases]));
  const ids = commandIds(table);
  const startingWith = (all: Iterable<string>): Expected => ({
    kind: 'words',
    words: [...new Set(all)].filter((word) => word.startsWith(begun)).sort(),
  });
  const depth = [4, 3, 2, 1].find((count) => ids.has(typed.slice(0, count).join(':'))) ?? 0;
  const id = ids.get(typed.slice(0, depth).join(':')) ?? '';
  const command = commands[id];
  if (command === undefined || id === '') {
    const above = typed.map((word) => `${word}:`).join('');
    const below = (names: readonly string[]): string[] =>
      names.flatMap((name) => (name.startsWith(above) ? [name.slice(above.length).split(':')[0] ?? ''] : []));
    // Offer hidden command aliases only after the user has typed a command group that is itself a hidden alias, such as
    // `admin decom`.
    const isShownTopic = shown.some((name) => name.startsWith(above));
    return startingWith(below(isShownTopic ? shown : entries.flatMap(([, { hiddenAliases = [] }]) => hiddenAliases)));
  }
  const flags = Object.entries(command.flags ?? {});
  const valuedFlag = (word = ''): (typeof flags)[number] | undefined =>
    flags.find(([name, { type, char }]) => type === 'option' && (word === `--${name}` || word === `-${char}`));
  const given = words
    .slice(1, -1)
    .filter((word, index) => !word.startsWith('-') && valuedFlag(words[index]) === undefined)
    .slice(depth);
  const [flagName, valued] = valuedFlag(before) ?? [];
  const args = Object.entries(command.args ?? {});
  const [argumentName = ''] = args[given.length] ?? args.find(([, { multiple }]) => multiple === true) ?? [];
  const of = nameKindOf(id, flagName ?? argumentName);
  if (of !== undefined && given[0] !== undefined && !begun.startsWith('-'))
    return { kind: 'name', of, alias: given[0], begun };
  if (valued !== undefined)
    return valued.options === undefined ? { kind: 'place', begun, isLocal: true } : startingWith(valued.options);
  if (begun.startsWith('-'))
    return startingWith(flags.flatMap(([name, { hidden }]) => (hidden === true ? [] : [`--${name}`])));
  return OF_ALIASES.test(id) ? { kind: 'alias', begun } : { kind: 'place', begun, isLocal: LOCAL.test(id) };
}
