/** Sums of sizes per folder, from one recursive listing in key order. */
import { isFolderObject, type Listed } from './list.js';

export interface Usage {
  /** The folder's path relative to the listed location, without a final slash; empty for that location itself. */
  readonly path: string;
  readonly sizeBytes: number;
  readonly count: number;
}

interface Open {
  readonly path: string;
  sizeBytes: number;
  count: number;
}

/**
 * Yields each folder once it is complete: children before their parents, the root last.
 * @param depthMax how many levels of folders are yielded: 1 for only the root, Infinity for all
 */
export async function* sumFolders(entries: AsyncIterable<Listed>, depthMax: number): AsyncGenerator<Usage> {
  const open: Open[] = [{ path: '', sizeBytes: 0, count: 0 }];
  for await (const entry of entries) {
    const { name, sizeBytes } = entry;
    const folders = name.split('/').slice(0, -1);
    const path = folders.slice(0, Number.isFinite(depthMax) ? depthMax - 1 : undefined).join('/');
    while (open.length > 1 && !isWithin(path, open.at(-1)?.path ?? '')) yield close(open);
    for (let depth = open.length; path !== '' && depth <= path.split('/').length; depth += 1) {
      open.push({ path: path.split('/').slice(0, depth).join('/'), sizeBytes: 0, count: 0 });
    }
    const innermost = open.at(-1);
    if (innermost !== undefined && !isFolderObject(entry)) {
      innermost.sizeBytes += sizeBytes;
      innermost.count += 1;
    }
  }
  while (open.length > 0) yield close(open);
}

const isWithin = (path: string, folder: string): boolean => path === folder || path.startsWith(`${folder}/`);

/** Removes the innermost open folder from the stack, and adds its totals to its parent. */
function close(open: Open[]): Usage {
  const done = open.pop() ?? { path: '', sizeBytes: 0, count: 0 };
  const parent = open.at(-1);
  if (parent !== undefined) {
    parent.sizeBytes += done.sizeBytes;
    parent.count += done.count;
  }
  return done;
}
