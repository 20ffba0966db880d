/** Links, anchors and file paths in the documentation must exist. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');
const pages = [
  'README.md',
  'CONTRIBUTING.md',
  'bench/README.md',
  ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => join('docs', name)),
];
const read = (page: string): string => readFileSync(join(root, page), 'utf8');

/** The anchors that GitHub generates for headings. */
function anchorsOf(page: string): string[] {
  return [...read(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

function isValidLink(page: string, link: string): boolean {
  const [path = '', anchor] = link.split('#');
  const target = path === '' ? page : join(dirname(page), path);
  return existsSync(join(root, target)) && (anchor === undefined || anchorsOf(target).includes(anchor));
}

it.each(pages)('%s has no broken links or file paths', (page) => {
  const links = [...read(page).matchAll(/(?:\]\(|<img src=")(?!https?:)([^)"\s]+)/g)].map(([, link = '']) => link);
  expect(links.filter((link) => !isValidLink(page, link))).toEqual([]);

  const files = read(page).match(/(?<![\w./@-])(?:src|commands|test|bench|deploy|docs|bin)\/[\w./-]*\w/g) ?? [];
  expect(files.filter((file) => !existsSync(join(root, file)))).toEqual([]);
});

it('the source refers only to existing pages', () => {
  const sources = ['src', 'commands', 'deploy'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && !entry.name.endsWith('.wasm'))
      .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'utf8')),
  );
  const named = new Set(sources.flatMap((source) => source.match(/\bdocs\/[\w/-]+\.md\b/g) ?? []));
  expect([...named].filter((page) => !existsSync(join(root, page)))).toEqual([]);
});
