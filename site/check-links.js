/** Fails if a link, anchor or image of the built site has no target. VitePress itself does not check anchors. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const dist = join(import.meta.dirname, 'dist');
const base = new URL(`${process.env.SITE_BASE ?? ''}/`, 'file:///');
const valuesOf = (html, pattern) => [...html.matchAll(pattern)].map(([, value]) => value);

const pages = new Map(
  readdirSync(dist, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.html'))
    .map((name) => {
      const html = readFileSync(join(dist, name), 'utf8');
      const links = valuesOf(html, /<(?:a|img)\b[^>]* (?:href|src)="([^"]*)"/g);
      return [name, { links, ids: new Set(valuesOf(html, / id="([^"]*)"/g)) }];
    }),
);

function resolves(page, link) {
  const url = new URL(link, new URL(page, base));
  if (url.protocol !== base.protocol) return true;
  if (!url.pathname.startsWith(base.pathname)) return false;
  const target = decodeURIComponent(url.pathname.replace(/\/$/, '/index.html').slice(base.pathname.length));
  if (url.hash === '') return existsSync(join(dist, target));
  return pages.get(target)?.ids.has(decodeURIComponent(url.hash.slice(1))) === true;
}

const broken = [...pages].flatMap(([page, { links }]) =>
  links.filter((link) => !resolves(page, link)).map((link) => `${page}: ${link}`),
);
if (broken.length > 0) throw new Error(`The site has broken links:\n${broken.join('\n')}`);
process.stdout.write(`The site is in site/dist: ${pages.size} pages, no broken links.\n`);
