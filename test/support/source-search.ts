/** Lets a contract fail when the source gains a path that its table lacks. */
import { readFileSync } from 'node:fs';

import { sourceFiles } from '../../packaging/sources.js';

/** The sorted paths, relative to `directory`, of the source files whose text matches. */
export const sourcesMatching = (directory: string, pattern: RegExp): string[] =>
  sourceFiles()
    .filter((file) => file.startsWith(`${directory}/`) && pattern.test(readFileSync(file, 'utf8')))
    .map((file) => file.slice(directory.length + 1))
    .sort();
