import { readdirSync } from 'node:fs';
import { join } from 'node:path';

import { expect, it } from 'vitest';

import { findCommand } from '../../../src/cli/framework/command/find-command.js';

const ROOT = join(import.meta.dirname, '../../..');
const modules = Object.fromEntries(
  readdirSync(join(ROOT, 'commands'), { recursive: true, encoding: 'utf8' })
    .map((file) => `dist/commands/${file.replace(/\.ts$/, '.js')}`)
    .map((file) => [file, () => import(join(ROOT, file))]),
);
const isFound = (...args: string[]): boolean => findCommand(ROOT, modules, args) !== undefined;

it('the fast command lookup finds commands by their names, whatever follows', () => {
  for (const line of [
    'ls',
    'ls admin',
    'ls -r local/bkt',
    'admin info local --json',
    'admin user add local',
    'rm -- --help',
  ])
    expect(isFound(...line.split(' ')), line).toBe(true);
});

it('the fast command lookup leaves help, topics, aliases and unknown commands to oclif', () => {
  for (const line of [
    'admin',
    'ls --help',
    'admin user',
    'heal local',
    'help',
    'lsx',
    '../commands/ls',
    '--json ls',
    '',
  ])
    expect(isFound(...line.split(' ')), line).toBe(false);
});
