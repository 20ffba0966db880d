/** The message for an unknown command: oclif's hook `command_not_found`. */
import type { Hook } from '@oclif/core';
import { closest, UsageError } from '../../shared/base/index.js';
import { EXIT } from './command/exit-codes.js';
import { failureObject, failureSentence } from './command/failure.js';

/** Never suggested, so that following a hint cannot delete data. */
const DESTROYING: readonly string[] = ['rm', 'rb', 'mv'];

/** Commands that only mc has. */
const MC_ONLY = ['od'];

/** The commands of rclone and the AWS CLI that have another name here. */
const FOREIGN: Readonly<Record<string, string>> = {
  sync: 'Use `mts mirror --overwrite`. With --remove, it also removes what the source lacks; try --dry-run first.',
  copy: 'Use `mts cp --recursive`, or `mts mirror --no-overwrite` to copy only what is missing.',
  check: 'Use `mts diff --exit-code`.',
};

/** Maps words that users may type for a report on their server to the mts command that prints the report. */
const REPORTS: Readonly<Record<string, string>> = {
  status: 'cluster status',
  health: 'cluster status',
  'admin status': 'cluster status',
  'admin health': 'cluster status',
  'admin cluster status': 'cluster status',
  'cluster health': 'cluster status',
  'cluster info': 'cluster status',
  df: 'cluster space',
  space: 'cluster space',
  losses: 'cluster losses',
  info: 'admin info',
  logs: 'admin logs',
  trace: 'admin trace',
};

/** Maps command names that mc has retired to their replacements. */
const RENAMED: Readonly<Record<string, string>> = {
  policy: 'anonymous',
  'config host': 'alias',
  'config host add': 'alias set',
  'config host list': 'alias list',
  'config host ls': 'alias list',
  'config host remove': 'alias remove',
  'config host rm': 'alias remove',
  'admin policy add': 'admin policy create',
  'admin policy set': 'admin policy attach',
  'admin policy unset': 'admin policy detach',
  'admin policy update': 'admin policy attach',
};

const unknownCommand: Hook<'command_not_found'> = function ({ id, config, argv = [] }) {
  const isTopic = (topic: string): boolean => topic === 'config:host' || config.findTopic(topic) !== undefined;
  const typed = commandWords(id.split(':'), isTopic);
  const names = config.commands
    .filter(({ id, hidden }) => hidden !== true && !DESTROYING.includes(id))
    .map((command) => command.id.replaceAll(':', ' '));
  const error = absentCommand(typed) ?? mistypedCommand(typed, names);
  if (argv.includes('--json')) process.stdout.write(`${JSON.stringify(failureObject(error, 'fatal'))}\n`);
  else process.stderr.write(`mts: <ERROR> ${failureSentence(error)}\n`);
  this.exit(EXIT.failed);
  return Promise.resolve();
};
export default unknownCommand;

function absentCommand(typed: string): UsageError | undefined {
  const renamed = RENAMED[typed];
  if (renamed !== undefined) return new UsageError(`\`${typed}\` has been renamed.`, `Use \`mts ${renamed}\`.`);
  if (Object.hasOwn(FOREIGN, typed)) return new UsageError(`\`${typed}\` is not a recognized command.`, FOREIGN[typed]);
  if (!MC_ONLY.includes(typed)) return undefined;
  return new UsageError(`mts does not support \`${typed}\`.`, `Use the MinIO client: \`mc ${typed}\`.`);
}

function mistypedCommand(typed: string, names: readonly string[]): UsageError {
  const meant = withTopic(typed, names) ?? closest(typed, names);
  const hint = `${meant === undefined ? '' : `Did you mean \`mts ${meant}\`? `}Get help using \`--help\` flag.`;
  return new UsageError(`\`${typed}\` is not a recognized command.`, hint);
}

/**
 * The command to suggest: the entry of `REPORTS` for the typed words or, if the user left out `admin` before a topic (a
 * group of commands), the full topic, such as `admin user` for `user`.
 */
function withTopic(typed: string, names: readonly string[]): string | undefined {
  if (Object.hasOwn(REPORTS, typed)) return REPORTS[typed];
  return names.some((name) => name.startsWith(`admin ${typed} `)) ? `admin ${typed}` : undefined;
}

/**
 * The words that were meant as a command, without its arguments: the leading words that name a topic (a group of
 * commands), and the word after them. For `admin user lst myalias`, that is `admin user lst`.
 */
function commandWords(words: readonly string[], isTopic: (id: string) => boolean): string {
  let count = 1;
  while (count < words.length && isTopic(words.slice(0, count).join(':'))) count += 1;
  return words.slice(0, count).join(' ');
}
