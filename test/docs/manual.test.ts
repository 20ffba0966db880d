/** The manual covers the features and variables of the program, and its examples use commands and flags that exist. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { SUBSYSTEMS, type Subsystem } from '../../src/shared/config/index.js';
import { readCommands } from '../support/docs/commands.js';

const root = join(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const filesIn = (directory: string, extension: string): string[] =>
  readdirSync(join(root, directory), { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith(extension));

const pages = filesIn('docs', '.md').filter((name) => name !== 'README.md');
const writtenPages = pages.filter((name) => name !== 'reference/commands.md').map((name) => `docs/${name}`);

it('the index links to every page', () => {
  const index = read('docs/README.md');
  expect(pages.filter((name) => !index.includes(`](${name})`))).toEqual([]);
});

it('the terms that operators search for appear in headings', () => {
  const headings = writtenPages.flatMap((page) => read(page).match(/^#{1,3} .*$/gm) ?? []).join('\n');
  const terms = `troubleshooting, bucket notifications, audit log, migration, upgrade, monitoring, alerts, key rotation,
    authentication, permissions, service account, load balancer, reverse proxy, durability, consistency, latency, cpu,
    retry, supported platforms`.split(/,\s+/);
  expect(terms.filter((term) => !headings.toLowerCase().includes(term))).toEqual([]);
});

it('the list of unsupported features names every unsupported subsystem', () => {
  const page = read('docs/limitations.md');
  const unsupported = (SUBSYSTEMS as readonly Subsystem[]).filter(({ missing }) => missing !== undefined);
  expect(unsupported.map(({ name }) => name).filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});

it('the settings reference names every MTS_ variable', () => {
  const source = filesIn('src', '.ts').map((name) => read(`src/${name}`));
  // MTS_AC_ variables are private to the shell completion scripts.
  const variables = new Set(source.flatMap((text) => text.match(/\bMTS_(?!AC_)[A-Z_]+/g) ?? []));
  const page = read('docs/reference/settings.md');
  expect(variables).toContain('MTS_ERASURE');
  expect([...variables].filter((name) => !page.includes(`\`${name}`))).toEqual([]);
});

it('shell examples use existing commands and flags', () => {
  const commands = readCommands().flatMap(({ id, aliases, flags }) =>
    [id, ...aliases].map((name) => ({ name: `${name.replaceAll(':', ' ')} `, flags: Object.values(flags) })),
  );
  const isValid = (example: string): boolean => {
    const flags = example.match(/(?<= )--?[a-zA-Z][\w-]*/g) ?? [];
    return commands.some(
      (command) =>
        `${example} `.startsWith(command.name) &&
        flags.every((flag) => command.flags.some(({ name, char }) => flag === `--${name}` || flag === `-${char}`)),
    );
  };
  const examples = ['README.md', ...writtenPages]
    .flatMap((page) => read(page).match(/```sh\n[^]*?```/g) ?? [])
    .flatMap(
      (block) =>
        block
          .replaceAll('\\\n', '')
          .replaceAll(' && ', '\n')
          .match(/(?<=^ *(?:node bin\/run\.js|mts) )[a-z][^#|>\n]*/gm) ?? [],
    );
  expect(examples.length).toBeGreaterThan(100);
  expect(examples.filter((example) => !isValid(example))).toEqual([]);
});

it('no example lets npx fetch an unrelated package named mts or minio', () => {
  expect(['README.md', ...writtenPages].filter((page) => /npx (?:mts|minio)\b/.test(read(page)))).toEqual([]);
});

it('no example puts a secret key among the arguments of mts, where other users can see it', () => {
  const withSecret = /\bmts (?:alias set \S+ \S+ \w\S* \w|admin user add \S+ \S+ [\w"']|.*--secret-key )/;
  const lines = ['README.md', ...writtenPages].flatMap((page) => read(page).split('\n'));
  expect(lines.filter((line) => withSecret.test(line))).toEqual([]);
});
