import { expect, it } from 'vitest';
import { runMts } from '../../support/clients/mts.js';
import { readCommands } from '../../support/docs/commands.js';

it('the top-level help lists every command once, with the everyday ones first', async () => {
  const { stdout } = await runMts(['--help'], {});
  const listed = stdout.match(/(?<=^ {2})[a-z]+(?= {2,}[A-Z])/gm) ?? [];
  const names = readCommands().flatMap(({ id, aliases }) => [id, ...aliases].map((name) => name.split(':')[0]));
  expect(listed.toSorted()).toEqual([...new Set(names)].sort());
  expect(stdout).toMatch(/\[COMMAND\]\n\nEVERYDAY COMMANDS\n {2}alias /);
});
