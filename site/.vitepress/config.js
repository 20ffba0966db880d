import { readFileSync } from 'node:fs';
import { defineConfig } from 'vitepress';

/** The sections of the manual's index, with their links. */
const sidebar = readFileSync(new URL('../content/index.md', import.meta.url), 'utf8')
  .split(/^#{2,3} /m)
  .slice(1)
  .map((section, index) => ({
    text: section.split('\n', 1)[0],
    collapsed: index > 1,
    items: [...section.matchAll(/\[([^\]]+)\]\(\.(\/[^)]+)\.md\)/g)].map(([, text, link]) => ({ text, link })),
  }))
  .filter(({ items }) => items.length > 0);

/** GitHub's anchors, so that a link works on the site and in the repository. */
const slugify = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

export default defineConfig({
  title: 'mts',
  description: 'The manual of mts, an S3 server and admin CLI for MinIO drives',
  base: `${process.env.SITE_BASE ?? ''}/`,
  srcDir: 'content',
  outDir: 'dist',
  markdown: {
    anchor: { slugify },
    // Braces are text, as in /mnt/drive{1...4}, and so are URLs that are not written as links.
    attrs: { disable: true },
    linkify: false,
    config(markdown) {
      // Vue would evaluate {{ }} in inline code.
      markdown.renderer.rules.code_inline = (tokens, index) =>
        `<code v-pre>${markdown.utils.escapeHtml(tokens[index].content)}</code>`;
    },
  },
  themeConfig: { sidebar, outline: [2, 3], search: { provider: 'local', options: { detailedView: true } } },
  vite: { build: { chunkSizeWarningLimit: 2000, reportCompressedSize: false } },
});
