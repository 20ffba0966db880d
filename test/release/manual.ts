/** The examples of the manual, which the end-to-end tests run. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { ROOT } from '../support/release/artifacts.js';

/** The code blocks below a heading, up to the next one. Throws unless there are `count`, so that none goes untested. */
export function codeBlocks(page: string, heading: string, count: number): string[] {
  const text = readFileSync(join(ROOT, 'docs', page), 'utf8');
  const blocks: string[] = [];
  let current = '';
  for (const [, indent, code = '', title] of text.matchAll(/^( *)```\w+\n([^]*?)^\1```$|^#+ (.*)$/gm)) {
    if (title !== undefined) current = title;
    else if (current === heading) blocks.push(code.replaceAll(new RegExp(`^${indent}`, 'gm'), ''));
  }
  if (blocks.length !== count)
    throw new Error(`docs/${page} has ${blocks.length} code blocks below "${heading}", but its test follows ${count}`);
  return blocks;
}
