/** Writes a parsed command line so that it can be pasted into a shell. */

export interface CommandLine {
  /** In the order in which they were typed. */
  readonly flags: readonly { readonly name: string; readonly value: string | boolean }[];
  readonly args: readonly string[];
}

/** Flags whose values may be secrets. They are hidden, because the command line may end up in a log. */
const SECRET_FLAGS = ['enc-c', 'custom-header'];

export function commandText(words: string, { flags, args }: CommandLine): string {
  const options = flags.map(({ name, value }) => {
    if (typeof value === 'boolean') return value ? `--${name}` : `--${name}=false`;
    return `--${name} ${SECRET_FLAGS.includes(name) ? 'REDACTED' : quoted(value)}`;
  });
  const separator = args.some((text) => text.startsWith('-')) ? ['--'] : [];
  return ['mts', words, ...options, ...separator, ...args.map(quoted)].join(' ');
}

/** For PowerShell on Windows, and for a POSIX shell elsewhere. */
function quoted(text: string): string {
  if (/^[\w./:+-]+$/.test(text)) return text;
  if (process.platform === 'win32') return `'${text.replace(/['\u2018-\u201b]/g, '$&$&')}'`;
  if (!/\p{Cc}/u.test(text)) return `'${text.replaceAll("'", "'\\''")}'`;
  const octal = (character: string): string =>
    [...Buffer.from(character)].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');
  return `$'${text.replace(/[\p{Cc}'\\]/gu, octal)}'`;
}
