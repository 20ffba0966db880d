/** docs/commands.md, made of the commands' own help: summary, description, arguments, flags and examples. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { EXIT_HELP } from '../../src/view/cli/exit-codes.js';

interface Flag {
  readonly name: string;
  readonly char?: string;
  readonly description: string;
  readonly helpGroup?: string;
  readonly hidden?: boolean;
  readonly options?: readonly string[];
  readonly default?: string | number | boolean;
  readonly multiple?: boolean;
}

interface Command {
  readonly id: string;
  readonly aliases: readonly string[];
  readonly hidden?: boolean;
  readonly summary: string;
  readonly description?: string;
  readonly usage?: string;
  readonly strict?: boolean;
  readonly args: Readonly<Record<string, { readonly name: string; readonly description?: string }>>;
  readonly flags: Readonly<Record<string, Flag>>;
  readonly examples?: readonly (string | { readonly description: string; readonly command: string })[];
}

const HEAD = `# Commands

<!-- Made of the commands' help by \`npm run docs\`: change the help, not this page. -->

\`mts COMMAND --help\` shows the same. ${EXIT_HELP} Commands whose status says more have it in their text; all are listed under
[Errors and exit codes](errors.md#exit-codes).
`;

/** Every command that people see, by name. */
export function readCommands(): readonly Command[] {
  const path = join(import.meta.dirname, '../../oclif.manifest.json');
  const { commands } = JSON.parse(readFileSync(path, 'utf8')) as { commands: Record<string, Command> };
  return Object.values(commands).filter(({ hidden }) => hidden !== true);
}

export function commandsPage(): string {
  const commands = readCommands();
  const global = Object.values(commands.find(({ id }) => id === 'ls')?.flags ?? {}).filter(isGlobal);
  return [
    HEAD,
    ['| command | does |', '|---|---|', ...commands.map(contentsRow)].join('\n') + '\n',
    '## Flags of all commands\n',
    flagTable([], global),
    ...commands.flatMap(section),
  ].join('\n');
}

const spaced = (id: string): string => `mts ${id.replaceAll(':', ' ')}`;
const anchor = (id: string): string => spaced(id).replaceAll(' ', '-');
const isGlobal = ({ helpGroup, hidden }: Flag): boolean => helpGroup === 'GLOBAL' && hidden !== true;
const isOwn = ({ helpGroup, hidden }: Flag): boolean => helpGroup !== 'GLOBAL' && hidden !== true;
const cell = (text: string): string => text.replaceAll('|', '\\|').replaceAll('\n', ' ');

function contentsRow({ id, aliases, summary }: Command): string {
  const names = [`[\`${spaced(id)}\`](#${anchor(id)})`, ...aliases.map((alias) => `\`${spaced(alias)}\``)];
  return `| ${names.join(', ')} | ${cell(summary)} |`;
}

function section(command: Command): string[] {
  const { id, summary, description = '', args, flags, examples = [] } = command;
  const named = Object.values(args).filter((arg) => arg.description !== undefined);
  const own = Object.values(flags).filter(isOwn);
  return [
    `\n## ${spaced(id)}\n`,
    `${summary}\n`,
    `    ${usageOf(command)}\n`,
    ...paragraphs(description),
    ...(named.length + own.length === 0 ? [] : [flagTable(named, own)]),
    ...(examples.length === 0 ? [] : ['```sh', ...examples.flatMap(exampleLines), '```']),
  ];
}

function usageOf({ id, usage, args, strict }: Command): string {
  if (usage !== undefined) return `mts ${usage}`;
  const names = Object.values(args).map(({ name }) => name.toUpperCase());
  const more = strict === false && names.length === 1 ? '...' : '';
  return [spaced(id), '[FLAGS]', ...names.map((name) => `[${name}${more}]`)].join(' ');
}

/** Lines that are set in by two blanks are steps to type; they keep their layout. */
function paragraphs(description: string): string[] {
  const text = description.replace(EXIT_HELP, '').trim();
  if (text === '') return [];
  return [text.replace(/^ {2}(?=\S)/gm, '    ').replace(/^(\S.*)\n(?= {4})/gm, '$1\n\n') + '\n'];
}

function flagTable(args: readonly { name: string; description?: string }[], flags: readonly Flag[]): string {
  return [
    '| argument, flag | meaning |',
    '|---|---|',
    ...args.map(({ name, description = '' }) => `| \`${name.toUpperCase()}\` | ${cell(description)} |`),
    ...flags.map((flag) => {
      const names = [...(flag.char === undefined ? [] : [`-${flag.char}`]), `--${flag.name}`];
      return `| ${names.map((name) => `\`${name}\``).join(', ')} | ${cell(flag.description + choiceOf(flag))} |`;
    }),
    '',
  ].join('\n');
}

function choiceOf({ options, default: value, multiple }: Flag): string {
  const notes = [
    ...(options === undefined ? [] : [options.join(', ')]),
    ...(value === undefined || typeof value === 'boolean' ? [] : [`default: ${value}`]),
    ...(multiple === true ? ['may be repeated'] : []),
  ];
  return notes.length === 0 ? '' : ` (${notes.join('; ')})`;
}

function exampleLines(example: string | { readonly description: string; readonly command: string }): string[] {
  const command = typeof example === 'string' ? example : example.command;
  const comment = typeof example === 'string' ? [] : [`# ${example.description}`];
  return [...comment, command.replaceAll('<%= config.bin %>', 'mts')];
}
