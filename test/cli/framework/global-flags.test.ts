import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { MtsCommand } from '../../../src/cli/framework/command/command.js';

it('the help lists the global flags for every command but the server, which has its own', () => {
  const { commands } = JSON.parse(readFileSync(new URL('../../../oclif.manifest.json', import.meta.url), 'utf8')) as {
    commands: Record<string, { id: string; flags: object }>;
  };
  const names = Object.keys(MtsCommand.baseFlags);
  const lacking = Object.values(commands).filter(({ flags }) => !names.every((name) => name in flags));
  expect(lacking.map(({ id }) => id)).toEqual(['server']);
});
