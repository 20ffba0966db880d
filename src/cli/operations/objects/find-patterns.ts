/**
 * The patterns of `find`. As in mc, they apply to the path below the target, but they can also be written for the full
 * path. A pattern that excludes is tried on both forms, so that it works whichever the user meant.
 */
import { posix } from 'node:path';
import { errorMessage, matchesWildcard, UsageError } from '../../../shared/base/index.js';

export interface PathPatterns {
  readonly name?: string | undefined;
  readonly path?: string | undefined;
  readonly ignore?: string | undefined;
  readonly regex?: string | undefined;
}

export interface SearchRoot {
  /** The directory or prefix that paths are relative to, with a final slash. */
  readonly prefix: string;
  /** How a pattern for the full path begins: `ALIAS/BUCKET/`, or `/` for local files. */
  readonly anchor: string;
  /**
   * True if, for this target, mc matches patterns against a relative path with a leading slash: `/a.txt` instead of
   * `a.txt`. A pattern that was written for mc, such as a wildcard followed by `/a.txt`, may then rely on that slash.
   */
  readonly hasLeadingSlash: boolean;
}

type PathTest = (full: string, relative: string) => boolean;

/** Returns a test of full paths. Throws UsageError for an invalid pattern. */
export function makePathTest({ name, path, ignore, regex }: PathPatterns, root: SearchRoot): (full: string) => boolean {
  const tests: PathTest[] = [];
  if (ignore) tests.push(ignoreTest(ignore));
  if (name) tests.push(nameTest(name));
  if (path) tests.push(wildcardTest(path, root));
  if (regex) tests.push(regexTest(regex, root));
  return (full) => tests.every((test) => test(full, full.slice(root.prefix.length)));
}

function ignoreTest(pattern: string): PathTest {
  return (full, relative) => ![relative, full, full.replace(/\/$/, '')].some((text) => matchesWildcard(pattern, text));
}

/** The test passes if the last path element matches the shell pattern, or if any element below the target equals it. */
function nameTest(pattern: string): PathTest {
  const wildcard = /[[\\]/.test(pattern) ? compileShellPattern(pattern) : undefined;
  return (full, relative) =>
    relative.split('/').includes(pattern) ||
    (wildcard?.test(posix.basename(full)) ?? matchesWildcard(pattern, posix.basename(full)));
}

function wildcardTest(pattern: string, { anchor, hasLeadingSlash }: SearchRoot): PathTest {
  if (pattern.startsWith(anchor)) return (full) => matchesWildcard(pattern, full);
  const allowsSlash = hasLeadingSlash && pattern.startsWith('*/');
  return (_full, relative) => matchesWildcard(pattern, allowsSlash ? `/${relative}` : relative);
}

function regexTest(text: string, { anchor, hasLeadingSlash }: SearchRoot): PathTest {
  const regex = compileRegex(text);
  const start = text.replace(/^(?:\(\?[ims]+\)|\(\?:|\\A|[(^])+/, '').replaceAll('\\', '');
  const isAnchored = start.startsWith(anchor) && (anchor !== '/' || /^\(*\^/.test(text));
  if (isAnchored) return (full) => regex.test(full);
  // A negative lookaround excludes paths, so the expression must match both the full and the relative path.
  if (/\(\?<?!/.test(text)) return (full, relative) => regex.test(full) && regex.test(relative);
  const allowsSlash = hasLeadingSlash && /^(?:\.\*)?\//.test(start);
  return (_full, relative) => regex.test(allowsSlash ? `/${relative}` : relative);
}

const escapeRegex = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');

/** Compiles a shell pattern with `*`, `?`, `[a-z]`, `[^a-z]` and backslash escapes. */
function compileShellPattern(pattern: string): RegExp {
  const source = pattern.replace(
    /\\(.)|\[(\^?)((?:\\.|[^\]\\])+)\]|./gsu,
    (token, escaped?: string, negation?: string, members?: string) => {
      if (members === undefined) return token === '*' ? '.*' : token === '?' ? '.' : escapeRegex(escaped ?? token);
      const literal = members.replace(/\\(.)|./gsu, (each, quoted?: string) =>
        quoted === '-' ? each : escapeRegex(quoted ?? each),
      );
      return `[${negation ?? ''}${literal}]`;
    },
  );
  return construct(pattern, `^${source}$`, 'su');
}

const POSIX_CLASSES: Readonly<Record<string, string>> = {
  alnum: '0-9A-Za-z',
  alpha: 'A-Za-z',
  ascii: '\\x00-\\x7f',
  blank: '\\t ',
  cntrl: '\\x00-\\x1f\\x7f',
  digit: '0-9',
  graph: '!-~',
  lower: 'a-z',
  print: ' -~',
  punct: '!-/:-@\\[-`{-~',
  space: '\\t-\\r ',
  upper: 'A-Z',
  word: '\\w',
  xdigit: '0-9A-Fa-f',
};

/** Compiles a regular expression, translating the parts of mc's RE2 syntax that JavaScript would misread. */
export function compileRegex(text: string): RegExp {
  const [prefix = '', modes = ''] = /^\(\?([ims]+)\)/.exec(text) ?? [];
  const flags = new Set(modes);
  const source = text
    .slice(prefix.length)
    .replace(/\\Q.*?(?:\\E|$)|\\[pP](?:\{\w+\}|[A-Z])|\\x\{|\\.|\[:\^?[a-z]+:\]|\(\?P</gs, (token) => {
      if (token.startsWith('[:')) {
        const members = POSIX_CLASSES[token.slice(2, -2)];
        if (members === undefined) throw new UsageError(`The character class ${token} is not supported.`);
        return members;
      }
      if (token.startsWith('\\Q')) return escapeRegex(token.slice(2).replace(/\\E$/, ''));
      if (/^\\(?:[pP].|x\{)/.test(token)) {
        flags.add('u');
        const name = token.slice(2).replace(/[{}]/g, '');
        return name === ''
          ? '\\u{'
          : `${token.slice(0, 2)}{${name.length > 2 && name !== 'Any' ? 'Script=' : ''}${name}}`;
      }
      return { '\\A': '^', '\\z': '$', '(?P<': '(?<' }[token] ?? token;
    });
  return construct(text, source, [...flags].join(''));
}

function construct(text: string, source: string, flags: string): RegExp {
  try {
    return new RegExp(source, flags);
  } catch (error) {
    throw new UsageError(`\`${text}\` is not a valid regular expression: ${errorMessage(error)}.`);
  }
}
