/**
 * Rejects paths that are clearly mistakes before a command changes anything. In scripts, an empty variable turns
 * `S/$B/site` into `S//site` and `$DIR/` into `/`; a mistyped alias would create a local directory.
 */
import { existsSync, statSync } from 'node:fs';
import { belowRoot, fileNameProblem, IS_WINDOWS, resolve } from '../../../shared/platform/index.js';
import { UsageError } from '../../../shared/base/index.js';
import { isPreset } from './alias-config.js';
import type { LocalLocation, Location, RemoteLocation } from '../transfer/location.js';

/**
 * How a command uses a location: only reads it (`look`), copies from it (`source`), writes to it (`target`), removes one
 * item (`remove`), or removes all its contents (`clear`).
 */
export type LocationUse = 'look' | 'source' | 'target' | 'remove' | 'clear';

/**
 * Throws a UsageError that explains the problem and the fix.
 * @param isDangerous allows clearing a whole server
 */
export function refuseUnsafeTarget(location: Location, use: LocationUse, isDangerous = false): void {
  if (location.text === '') throw new UsageError('An argument is empty.', EMPTY_VARIABLE);
  if (location.kind === 'local') refuseLocal(location, use);
  else if (use !== 'look') {
    refuseAmbiguousPreset(location);
    refuseRemote(location, use, isDangerous);
  }
}

/**
 * Refuses one of mc's preset aliases if a local directory has the same name. A user who has never set up `play` and has
 * a directory `play` would otherwise upload to a public server.
 */
export function refuseAmbiguousPreset({ text, alias: name, s3: { alias } }: RemoteLocation): void {
  if (name === 'local' || !isPreset(alias) || statSync(name, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  throw new UsageError(
    `\`${text}\` is ambiguous: \`${name}\` is a local directory, and mc's preset alias for ${alias.url}.`,
    `For the directory, write \`./${text}\`. For the server, run the command in another directory.`,
  );
}

/** Rejects the remote paths of other tools, and `-`, which would otherwise become local names. */
export function refuseForeignSyntax(text: string, use: LocationUse, isAlias: (name: string) => boolean): void {
  const forLocal = `For a local path, use \`./${text}\`.`;
  if (text === '-' && use === 'target')
    throw new UsageError('`-` is not a valid target.', `To write to standard output, use \`mts cat\`. ${forLocal}`);
  const [first = ''] = text.split('/');
  const colonAt = first.indexOf(':');
  if (colonAt <= 0 || first.includes('\\') || (IS_WINDOWS && colonAt === 1)) return;
  const isUrl = /^[a-z][a-z0-9+.-]*:\/\//i.test(text);
  const hasTime = /(?<![\d.])\d\d:\d\d(?!\d)/.test(first);
  const looksRemote =
    (first !== text && !hasTime) || first.endsWith(':') || first.includes('@') || isAlias(first.slice(0, colonAt));
  const meant = text.startsWith('s3://')
    ? `ALIAS/${text.slice(5)}`
    : isAlias(first.slice(0, colonAt))
      ? text.replace(/:\/*/, '/')
      : undefined;
  if (isUrl || (looksRemote && !existsSync(first)))
    throw new UsageError(
      `\`${text}\` is not a valid path: objects are addressed as ALIAS/BUCKET/KEY.`,
      `${meant === undefined ? '' : `Write \`${meant}\`. `}To see the aliases, run \`mts alias list\`. ${forLocal}`,
    );
}

const EMPTY_VARIABLE = 'Check for an unset shell variable.';

/**
 * The hint for a path that ends with `//`. A listing of `dir/` shows its folder object (the empty object `dir/`) as the
 * entry `/`, so a script that appends each listed name to the prefix produces `dir//`.
 */
const folderObjectHint = (text: string): string =>
  ' If the last slash is the entry `/` of a listing, skip that entry. To remove only the folder object that it stands ' +
  `for, run \`mts rm '${text.slice(0, -1).replaceAll("'", "'\\''")}'\`.`;

function refuseRemote({ text, alias, bucket, key }: RemoteLocation, use: LocationUse, isDangerous: boolean): void {
  // Allow `a//b` when copying from it or removing that one item, because servers other than MinIO can have such keys.
  // If the slashes come from an empty variable, the key is simply not found.
  const isEmptyPartMeant = (use === 'source' || use === 'remove') && !`/${key}`.endsWith('//');
  const isListedFolder = (use === 'remove' || use === 'clear') && /^(?:[^/]+\/)+\/$/.test(key);
  if (text.startsWith(`${alias}//`) || (`/${key}`.includes('//') && !isEmptyPartMeant)) {
    throw new UsageError(
      `\`${text}\` has an empty path element between two slashes.`,
      EMPTY_VARIABLE + (isListedFolder ? folderObjectHint(text) : ''),
    );
  }
  if (bucket === '' && (use === 'remove' || use === 'clear') && !isDangerous) {
    throw new UsageError(
      `\`${text}\` is an entire server: this operation results in site-wide removal.`,
      'If you are really sure, retry this command with ‘--dangerous’ (rm and rb also require ‘--force’).',
    );
  }
}

function refuseLocal({ text }: LocalLocation, use: LocationUse): void {
  const first = /^([\w-]+)\//.exec(text)?.[1];
  if (first !== undefined && !existsSync(first)) {
    throw new UsageError(
      `\`${first}\` is neither an alias nor a local directory.`,
      `To create the alias, run \`mts alias set ${first} URL\`; for a local path, use \`./${text}\`.`,
    );
  }
  if (use === 'look') return;
  const path = belowRoot(resolve(text));
  const problem = use === 'target' || use === 'clear' ? fileNameProblem(path) : undefined;
  if (problem !== undefined) throw new UsageError(`\`${text}\` is not a valid path: ${problem}.`);
  const isRoot = path === '';
  if (isRoot && (use === 'remove' || use === 'clear')) {
    throw new UsageError(`\`${text}\` is the root directory, which mts refuses to remove.`, EMPTY_VARIABLE);
  }
  if (isRoot && /^[/\\]+$/.test(text)) {
    throw new UsageError(
      `\`${text}\` is the root directory.`,
      `${EMPTY_VARIABLE} To use the root directory, specify \`/.\`.`,
    );
  }
  // On Windows, skip the first character, because a UNC path starts with two slashes.
  if (use === 'clear' && /[/\\]{2}/.test(IS_WINDOWS ? text.slice(1) : text)) {
    throw new UsageError(`\`${text}\` has an empty path element between two slashes.`, EMPTY_VARIABLE);
  }
}
