/** Tables with mc's borders. */
import type Table from 'cli-table3';

export interface TableOptions {
  /** Default: all left. */
  readonly alignments?: readonly ('left' | 'center' | 'right')[];
}

/** Renders a header and rows, without a final newline. */
export async function renderTable(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  options: TableOptions = {},
): Promise<string> {
  const { default: Drawn } = (await import('cli-table3')) as { default: typeof Table };
  const table = new Drawn({
    style: { head: [], border: [], compact: true },
    ...(options.alignments === undefined ? {} : { colAligns: [...options.alignments] }),
  });
  table.push([...head], ...rows.map((row) => [...row]));
  return table.toString();
}
