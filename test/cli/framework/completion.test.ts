import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { CommandTable } from '../../../src/cli/framework/command/arguments.js';
import { expected } from '../../../src/cli/framework/command/completion.js';

const table = JSON.parse(
  readFileSync(join(import.meta.dirname, '../../../oclif.manifest.json'), 'utf8'),
) as CommandTable;
const at = (line: string): ReturnType<typeof expected> => expected(line.split(' '), table);

describe('shell completion', () => {
  it.each([
    ['mts al', ['alias']],
    ['mts alias ', ['export', 'import', 'list', 'remove', 'set']],
    ['mts admin service re', ['restart']],
    ['mts cp --recu', ['--recursive']],
    ['mts rm --ver', ['--version-id', '--versions']],
    ['mts nosuch ', []],
    ['mts hea', ['head', 'heal']],
    ['mts heal --sc', ['--scan']],
    ['mts admin decom ', ['cancel', 'start', 'status']],
  ])('offers the commands, subcommands or flags that match the typed text: "%s" gives %j', (line, words) => {
    expect(at(line)).toEqual({ kind: 'words', words });
  });

  it('treats every alias of a command like the command itself', () => {
    for (const [id, { aliases = [], hiddenAliases = [] }] of Object.entries(table.commands))
      for (const name of [...aliases, ...hiddenAliases])
        for (const begun of ['--', 'lo'])
          expect(expected(['mts', ...name.split(':'), begun], table), name).toEqual(
            expected(['mts', ...id.split(':'), begun], table),
          );
  });

  it.each([
    ['mts cp ', { kind: 'place', begun: '', isLocal: false }],
    ['mts cp -r a.txt local/ph', { kind: 'place', begun: 'local/ph', isLocal: false }],
    ['mts ls --rewind 1d local/', { kind: 'place', begun: 'local/', isLocal: false }],
    ['mts server /mnt/', { kind: 'place', begun: '/mnt/', isLocal: true }],
    ['mts cp --config-dir /et', { kind: 'place', begun: '/et', isLocal: true }],
    ['mts admin info lo', { kind: 'alias', begun: 'lo' }],
    ['mts alias remove lo', { kind: 'alias', begun: 'lo' }],
    ['mts admin user svcacct list lo', { kind: 'alias', begun: 'lo' }],
  ])('of "%s" offers paths or aliases, according to the argument being typed', (line, location) => {
    expect(at(line)).toEqual(location);
  });

  it.each([
    ['mts drive offline --yes prod ', 'drive'],
    ['mts drive info prod ', 'drive'],
    ['mts node cordon --for 2h prod ', 'node'],
    ['mts admin trace prod --node ', 'node'],
    ['mts admin jobs cancel prod ', 'job'],
    ['mts admin user disable prod ', 'user'],
    ['mts admin group add prod staff ada ', 'user'],
    ['mts admin policy attach prod readonly --user ', 'user'],
  ])('asks the server for names where an argument is a drive, node, job or user: "%s" needs a %s', (line, of) => {
    expect(at(line)).toEqual({ kind: 'name', of, alias: 'prod', begun: '' });
  });

  it.each(['mts node cordon --for 2h ', 'mts admin user add prod ', 'mts admin group add prod '])(
    'of "%s" offers aliases, and requests no names from a server',
    (line) => expect(at(line).kind).toBe('alias'),
  );
});
