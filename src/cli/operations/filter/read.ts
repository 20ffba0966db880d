/** Reads filter rules and lists of names from flags, files and standard input. */
import { isUtf8 } from 'node:buffer';
import { decodeText, UsageError } from '../../../shared/base/index.js';
import { readInputFile, sourceName } from '../../../shared/platform/index.js';
import { escapeBytes } from './invalid-names.js';
import { NameList } from './name-list.js';
import { FilterRules } from './rules.js';

const FILE_MIB_MAX = { filter: 4, list: 256 };
const LINE_LENGTH_MAX = 4096;

/**
 * In `text`, lines are trimmed, and those that start with `#` or `;` are comments. `raw` has one name per line, without
 * trimming or comments. `nul` has NUL-separated names.
 */
type Format = 'text' | 'raw' | 'nul';

/**
 * A map from file name to content, to which each input that cannot be read twice, such as standard input, is added. A
 * command needs that content to suggest a retry with the same filters.
 */
type PipedInput = Map<string, Uint8Array>;

type Values<Flag extends string> = Readonly<Partial<Record<Flag, readonly string[] | undefined>>>;

interface RuleChecks {
  readonly onPattern?: (pattern: string) => void;
  readonly onEmptyFile?: (name: string) => void;
}

/**
 * As in rclone, the rules apply in the order --exclude-from, --filter, --filter-from, wherever these flags are on the
 * command line. Throws UsageError.
 */
export async function readRules(
  flags: Values<'exclude-from' | 'filter' | 'filter-from'>,
  piped?: PipedInput,
  { onPattern, onEmptyFile }: RuleChecks = {},
): Promise<FilterRules> {
  const rules = new FilterRules();
  let count = 0;
  const add = (rule: string): void => {
    rules.add(rule);
    onPattern?.(rule.slice(2));
    count += 1;
  };
  const addFile = async (file: string, addLine: (line: string) => void): Promise<void> => {
    const before = count;
    await readLines(file, piped, 'filter', 'text', addLine);
    if (count === before) onEmptyFile?.(sourceName(file));
  };
  const exclude = (pattern: string): void => {
    // rsync accepts `+ PATTERN` and `- PATTERN` in an exclude file. Refuse them: read as patterns, they would exclude
    // nothing.
    if (/^[+-] /.test(pattern)) throw new SyntaxError('it is a rule; use --filter-from, or put \\ before a name');
    add(`- ${pattern}`);
  };
  for (const file of flags['exclude-from'] ?? []) await addFile(file, exclude);
  for (const rule of flags.filter ?? []) take(rule, add, () => '--filter');
  for (const file of flags['filter-from'] ?? []) await addFile(file, add);
  return rules;
}

/** Throws UsageError. */
export async function readNames(
  flags: Values<'files-from' | 'files-from-raw' | 'files-from0'> & { readonly links?: boolean | undefined },
  piped?: PipedInput,
): Promise<NameList> {
  const names = new NameList(flags.links);
  const add = (name: string): void => names.add(name);
  for (const file of flags['files-from'] ?? []) await readLines(file, piped, 'list', 'text', add);
  for (const file of flags['files-from-raw'] ?? []) await readLines(file, piped, 'list', 'raw', add);
  for (const file of flags['files-from0'] ?? []) await readLines(file, piped, 'list', 'nul', add);
  return names;
}

async function readLines(
  file: string,
  piped: PipedInput | undefined,
  kind: keyof typeof FILE_MIB_MAX,
  format: Format,
  add: (line: string) => void,
): Promise<void> {
  const bytes = await readInputFile(file, kind, FILE_MIB_MAX[kind]);
  if (file === '-' || /^\/(?:dev|proc\/self)\/(?:stdin$|fd\/)/.test(file)) piped?.set(file, bytes);
  const invalid = (reason: string, hint?: string): Error =>
    new UsageError(`Invalid ${kind} in ${sourceName(file)}: ${reason}.`, hint);
  let text: string;
  try {
    // Accept UTF-16 only with a byte-order mark. Without one, it looks like a list of NUL-separated names.
    const isMarked = (bytes[0] === 0xff && bytes[1] === 0xfe) || (bytes[0] === 0xfe && bytes[1] === 0xff);
    text = isMarked ? decodeText(bytes, { fatal: true }) : new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    if (format === 'text') throw invalid('it is not UTF-8 text');
    // A raw list, such as the output of `find`, may have names that are not UTF-8. Escape them as the directory walk
    // does, instead of refusing the whole list. The walk then reports those files, and the other names are still used.
    text = Buffer.from(bytes)
      .toString('latin1')
      .replace(format === 'nul' ? /[^/\0]+/g : /[^/\n]+/g, (element) => {
        const raw = Buffer.from(element, 'latin1');
        return isUtf8(raw) ? raw.toString() : escapeBytes(raw);
      });
  }
  if (format !== 'nul' && text.includes('\0'))
    throw invalid('it contains NUL characters', 'Save it as UTF-8, or use --files-from0 for NUL-separated names.');
  const lines = { text: /([^\r\n]*)\r?\n?/g, raw: /([^\n]*)\n?/g, nul: /([^\0]*)\0?/g }[format];
  let number = 0;
  const where = (): string => `line ${number} of ${sourceName(file)}`;
  for (const [, whole = ''] of text.matchAll(lines)) {
    number += 1;
    const line = format === 'text' ? whole.trim() : format === 'raw' ? whole.replace(/\r$/, '') : whole;
    if (line !== '' && !(format === 'text' && /^[#;]/.test(line))) take(line, add, where);
  }
}

function take(line: string, add: (line: string) => void, where: () => string): void {
  try {
    if (line.length > LINE_LENGTH_MAX) throw new SyntaxError('it is longer than 4,096 characters');
    add(line);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new UsageError(`Invalid ${where()} (\`${line.replace(/(?<=^.{80}).+/su, '…')}\`): ${error.message}.`);
  }
}
