/** The base of commands that print a table, or one JSON object per row. */
import type { Command } from '@oclif/core';
import { parseDurationMs, sanitize, UsageError } from '../../../shared/base/index.js';
import { loadAdmin, type Diagnostics } from '../../../shared/client/index.js';
import { renderTable } from '../../views/index.js';
import { AdminCommand } from './admin-command.js';

const DURATION_MAX_MS = 24 * 3_600_000;

export abstract class RowsCommand<T extends typeof Command> extends AdminCommand<T> {
  /** @param columns the heading and text of each column */
  protected async rows<Row extends object>(
    rows: readonly Row[],
    columns: Readonly<Record<string, (row: Row) => string>>,
    none: string,
  ): Promise<void> {
    for (const row of rows) this.say({ status: 'success', ...row }, undefined);
    if (this.flags.json) return;
    const cells = rows.map((row) => Object.values(columns).map((cell) => sanitize(cell(row))));
    this.print(rows.length === 0 ? none : await renderTable(Object.keys(columns), cells));
  }

  protected async diagnostics(target: string): Promise<Diagnostics> {
    const [{ admin }, { Diagnostics: Client }] = await Promise.all([this.target(target), loadAdmin()]);
    return new Client(admin.s3, this.signal);
  }

  /** Throws a UsageError. */
  protected durationMs(text: string): number {
    const ms = parseDurationMs(text);
    if (ms === undefined || ms < 1 || ms > DURATION_MAX_MS)
      throw new UsageError(`\`${text}\` is not a valid duration.`, 'Use a value such as 10s or 1m, at most 24h.');
    return Math.round(ms);
  }
}
