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

const INDENT = '    ';

/**
 * A table without its empty columns, if that fits into `width`. Otherwise each row is a block: its first `leadCount`
 * cells on one line, and the others below with their labels.
 */
export async function renderTableWithin(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  { width, leadCount }: { readonly width: number; readonly leadCount: number },
): Promise<string> {
  const isUsed = (_: string, column: number): boolean => rows.some((row) => row[column] !== '');
  const table = await renderTable(
    head.filter(isUsed),
    rows.map((row) => row.filter(isUsed)),
  );
  // The first line is the top border, so its length is the table's width.
  if (table.indexOf('\n') <= width) return table;
  const { default: stringWidth } = await import('string-width');
  const fill = (parts: readonly string[], separator: string, indent: string): string[] => {
    const lines: string[] = [];
    for (const part of parts.filter((text) => text !== '')) {
      const longer = `${lines.at(-1)}${separator}${part}`;
      if (lines.length === 0) lines.push(indent + part);
      else if (stringWidth(longer) > width) lines.push(INDENT + part);
      else lines[lines.length - 1] = longer;
    }
    return lines;
  };
  return rows
    .flatMap((row) => [
      ...fill(row.slice(0, leadCount), '  ', ''),
      ...row.flatMap((cell, index) =>
        index < leadCount || cell === '' ? [] : fill(`${head[index]}: ${cell}`.split(' '), ' ', INDENT),
      ),
    ])
    .join('\n');
}
