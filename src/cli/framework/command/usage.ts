/** The usage line of a command, and the error for a wrong number of arguments. */
import type { Command } from '@oclif/core';
import { plural } from '../../../shared/base/index.js';
import { ArgumentError, isNeeded, takesDefaultAlias } from './positionals.js';

/** What a command's class and its entry in the manifest have in common. */
interface Syntax {
  readonly usage?: string | readonly string[] | undefined;
  readonly strict?: boolean | undefined;
  readonly args: Readonly<Record<string, { readonly required?: boolean; readonly multiple?: boolean }>>;
}

type Declared = Pick<typeof Command, 'usage' | 'strict' | 'args' | 'examples'>;

/** The usage line of a command, such as `mirror [FLAGS] SOURCE TARGET`. */
export function usageOf(words: string, { usage, strict, args }: Syntax): string {
  if (typeof usage === 'string') return usage;
  const names = Object.entries(args).map(([name, { required, multiple }]) => {
    const shown = `${name.toUpperCase()}${multiple === true || strict === false ? '...' : ''}`;
    return required === true ? shown : `[${shown}]`;
  });
  return [words, '[FLAGS]', ...names].join(' ');
}

/** The lines below a usage error. */
export function usageLines(words: string, command: Declared): string[] {
  const [example] = command.examples ?? [];
  const line = typeof example === 'object' ? example.command : example;
  return [
    `Usage: mts ${usageOf(words, command)}`,
    ...(line === undefined ? [] : [`  e.g. ${line.replaceAll('<%= config.bin %>', 'mts')}`]),
    `Run \`mts ${words} --help\` for all flags.`,
  ];
}

/** The error for too few or too many arguments. It never prints surplus arguments, because one may be a secret. */
export function argumentError(
  words: string,
  command: Declared,
  { count, least, most }: { readonly count: number; readonly least: number; readonly most: number },
): ArgumentError {
  const usage = usageLines(words, command);
  if (count > most) {
    const limit = `${least === most ? '' : 'at most '}${plural(most, 'argument')}`;
    return new ArgumentError(`\`${words}\` takes ${limit}, but got ${count}.`, undefined, usage);
  }
  const all = Object.entries(command.args).map(([name, declared]) => ({ name: name.toUpperCase(), declared }));
  const needed = all.filter(({ declared }) => isNeeded(declared));
  // The caller may demand more arguments (`least`) than the command declares as required. Then also name the last
  // declared argument as missing, which is an optional one or a list.
  const missing = [...new Set([...needed.slice(count, least), ...(least > needed.length ? all.slice(-1) : [])])];
  const wantsMore = least > needed.length && needed.length === all.length;
  const names = wantsMore
    ? `at least ${plural(least, 'argument')}`
    : new Intl.ListFormat('en-GB').format(missing.map(({ name }) => withArticle(name)));
  const width = Math.max(...missing.map(({ name }) => name.length));
  const meanings = missing.map(
    ({ name, declared }) => `  ${name.padEnd(width)}  ${declared.description?.replace(/ \[default: .*/, '')}`,
  );
  const hint =
    count === 0 && takesDefaultAlias(command.args, [])
      ? 'With these flags, it has no default; on a node, you can specify `@here`.'
      : undefined;
  return new ArgumentError(`\`${words}\` needs ${names}.`, hint, [...meanings, ...usage]);
}

function withArticle(name: string): string {
  if (/[^AS]S$/.test(name)) return name;
  return `${/^[AEIO]/.test(name) ? 'an' : 'a'} ${name}`;
}
