/** The generated parts of docs/ must match the source. `npm run docs` regenerates them. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { commandsPage } from '../support/docs/commands.js';
import { withTables } from '../support/docs/tables.js';

const docs = join(import.meta.dirname, '../../docs');
const pages = readdirSync(docs, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.md'));

it('docs/reference/commands.md matches the command help', async () => {
  await expect(commandsPage()).toMatchFileSnapshot(join(docs, 'reference/commands.md'));
});

it.each(pages)('the generated tables in docs/%s are up to date', async (name) => {
  const written = withTables(name, readFileSync(join(docs, name), 'utf8'));
  await expect(written).toMatchFileSnapshot(join(docs, name));
  expect(written.match(/^\| `.*\|  \|$/gm), 'new rows need a description').toBeNull();
});
