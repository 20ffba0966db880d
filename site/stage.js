/**
 * Copies the manual to content/, with the files outside docs/ that it links to, so that the site needs no repository.
 * Each README.md becomes index.md, and each file of deploy/ a page that shows it.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';

const root = join(import.meta.dirname, '..');
const content = join(import.meta.dirname, 'content');
const LANGUAGES = { '.conf': 'nginx', '.json': 'json', '.yaml': 'yaml', '.yml': 'yaml', '.service': 'ini' };
const CODE_OR_LINK = /^ *(`{3,})[^]*?^ *\1$|(?<=\]\(|<img src=")(?!https?:)[^)"#\s]+/gm;

const isDirectory = (path) => statSync(join(root, path)).isDirectory();

/** The site's page for a file or directory of the repository. */
function pageOf(path) {
  if (isDirectory(path)) return `files/${path}/index.md`;
  if (path.startsWith('docs/')) return path.slice('docs/'.length).replace(/README\.md$/, 'index.md');
  return path.endsWith('.md') ? `project/${path.toLowerCase()}` : `files/${path.replaceAll('.', '-')}.md`;
}

function markdownOf(path) {
  if (isDirectory(path)) {
    const links = readdirSync(join(root, path)).map((name) => `- [${name}](${posix.basename(path)}/${name})\n`);
    return `---\nsearch: false\n---\n# ${path}\n\n${links.join('')}`;
  }
  const text = readFileSync(join(root, path), 'utf8');
  if (path.endsWith('.md')) return text;
  const fence = '````';
  return `---\nsearch: false\n---\n# ${path}\n\n${fence}${LANGUAGES[posix.extname(path)] ?? 'text'}\n${text}${fence}\n`;
}

rmSync(content, { recursive: true, force: true });
cpSync(join(root, 'docs/images'), join(content, 'images'), { recursive: true });

// A set also iterates over the entries that are added meanwhile.
const paths = new Set(['docs/README.md']);
for (const path of paths) {
  const page = pageOf(path);
  const markdown = markdownOf(path).replace(CODE_OR_LINK, (link, fence) => {
    if (fence !== undefined) return link;
    const target = posix.join(posix.dirname(path), link).replace(/\/$/, '');
    if (!existsSync(join(root, target))) throw new Error(`${path} links to ${link}, which does not exist`);
    if (!target.startsWith('docs/images/')) paths.add(target);
    return `./${posix.relative(posix.dirname(page), pageOf(target))}`;
  });
  mkdirSync(dirname(join(content, page)), { recursive: true });
  writeFileSync(join(content, page), markdown);
}
