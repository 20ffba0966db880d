/** The commands of docs/live-migration.md. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';

import { runMts, spawnMts } from '../support/clients/mts.js';

export const GUIDE = readFileSync(join(import.meta.dirname, '../../docs/live-migration.md'), 'utf8');

/** The commands under each heading. */
export const STEPS = new Map(
  GUIDE.split(/^## /m).flatMap((section) => {
    const commands = (section.match(/^mts .*$/gm) ?? [])
      .flatMap((line) => line.split(' && '))
      .map((line) => line.split(' ').slice(1));
    return commands.length === 0 ? [] : [[section.slice(0, section.indexOf('\n')), commands] as const];
  }),
);

/** Runs the fixes suggested by `verify` that pipe one mts command into another. */
export async function followPipes(remedies: string, aliases: Record<string, string>): Promise<void> {
  for (const [, from = '', to = ''] of remedies.matchAll(/run "mts (.+) \| mts (.+)"/g)) {
    const { stdout } = await runMts(from.split(' '), aliases);
    const child = spawnMts(to.split(' '), aliases, 'pipe');
    child.stdin!.end(stdout);
    expect(await once(child, 'exit'), to).toEqual([0, null]);
  }
}
