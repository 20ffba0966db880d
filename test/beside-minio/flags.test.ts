/** Every flag in mc's help is a flag of the same mts command, or is refused with a reason that the manual repeats. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { MTS } from '../support/servers/server-process.js';
import { IS_SOAK } from '../support/soak.js';

interface ManifestCommand {
  readonly id: string;
  readonly aliases?: readonly string[];
  readonly hiddenAliases?: readonly string[];
  readonly flags: Record<string, { char?: string; aliases?: readonly string[]; charAliases?: readonly string[] }>;
}

const read = (path: string): string => readFileSync(join(dirname(MTS), '..', path), 'utf8');
const commands = Object.values(
  (JSON.parse(read('oclif.manifest.json')) as { commands: Record<string, ManifestCommand> }).commands,
);
const namesOf = ({ id, aliases = [], hiddenAliases = [] }: ManifestCommand): string[] => [
  id,
  ...aliases,
  ...hiddenAliases,
];

function flagsOf({ flags }: ManifestCommand): string[] {
  return Object.entries(flags)
    .flatMap(([name, { char, aliases = [], charAliases = [] }]) => [name, char ?? name, ...aliases, ...charAliases])
    .concat('help', 'h')
    .map((name) => (name.length === 1 ? `-${name}` : `--${name}`));
}

/** The commands of mc below `words` that mts also has, with mc's flags that mts does not define. */
function* missingFlags(words: readonly string[], env: NodeJS.ProcessEnv): Generator<[string[], string]> {
  const id = words.join(':');
  const command = commands.find((entry) => namesOf(entry).includes(id));
  if (id !== '' && !command && !commands.flatMap(namesOf).some((name) => name.startsWith(`${id}:`))) return;
  // CI covers the commands without subcommands.
  if (words.length === 1 && !command && !IS_SOAK) return;
  const help = spawnSync(process.env['MTS_MC'] ?? 'mc', [...words, '--help'], { env, encoding: 'utf8' }).stdout;
  const section = (title: string): string[] =>
    (new RegExp(`^${title}:\\s*\\n((?:.*\\S.*\\n)+)`, 'm').exec(help)?.[1] ?? '')
      .split('\n')
      .map((line) => line.trim().split(/ {2,}/)[0] ?? '')
      .filter(Boolean);
  const subcommands = section('COMMANDS').map((line) => line.split(',')[0] ?? '');
  for (const name of subcommands) yield* missingFlags([...words, name], env);
  if (command === undefined || subcommands.length > 0) return;
  const flags = section('FLAGS').flatMap((line) => line.split(/,? /).filter((word) => word.startsWith('-')));
  for (const flag of flags) if (!flagsOf(command).includes(flag)) yield [[...words], flag];
}

test('mts defines each flag of mc, or refuses the flag with a documented reason', () => {
  using home = temporaryFolder('flags');
  const env = { PATH: process.env['PATH'], HOME: home.toString() };
  const manual = read('docs/mc-compatibility.md').split('\n');
  const tried = new Set<string>();
  for (const [words, flag] of missingFlags([], env)) {
    const name = words.join(' ');
    const isDocumented = manual.some((row) => row.includes(`\`${name}\``) && row.includes(`\`${flag}\``));
    expect.soft(isDocumented, `${name} ${flag} is documented`).toBe(true);
    if (tried.has(name) && !IS_SOAK) continue;
    tried.add(name);
    const { status, stderr } = spawnSync(process.execPath, [MTS, ...words, flag], { env, encoding: 'utf8' });
    expect.soft({ status, stderr }, `${name} ${flag}`).toEqual({
      status: 1,
      stderr: expect.stringContaining(`${flag} is not supported`) as string,
    });
  }
  expect(tried.size).toBeGreaterThan(0);
});
