/** The commands of docs/live-migration.md. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const GUIDE = readFileSync(join(import.meta.dirname, '../../docs/live-migration.md'), 'utf8');

/** The commands under each heading. */
export const STEPS = new Map(
  GUIDE.split(/^## /m).flatMap((section) => {
    const commands = (section.match(/^mts .*$/gm) ?? []).map((line) => line.split(' ').slice(1));
    return commands.length === 0 ? [] : [[section.slice(0, section.indexOf('\n')), commands] as const];
  }),
);
