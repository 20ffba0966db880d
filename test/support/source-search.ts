/** Searches the source files, so that a test can fail when new code is missing from its table of cases. */
import { readFileSync } from 'node:fs';

import { sourceFiles } from '../../packaging/sources.js';

/** The sorted paths, relative to `directory`, of the source files whose text matches. */
export const sourcesMatching = (directory: string, pattern: RegExp): string[] =>
  sourceFiles()
    .filter((file) => file.startsWith(`${directory}/`) && pattern.test(readFileSync(file, 'utf8')))
    .map((file) => file.slice(directory.length + 1))
    .sort();
