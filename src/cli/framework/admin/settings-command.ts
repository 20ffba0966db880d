/** The base of the server configuration commands. */
import type { Command } from '@oclif/core';
import type { Applied, SettingsHelp } from '../../../shared/client/index.js';
import { AdminCommand } from './admin-command.js';
import { failWith } from '../command/failure.js';

export abstract class SettingsCommand<T extends typeof Command> extends AdminCommand<T> {
  /** Prints the help for the available settings. */
  protected async describe(
    alias: string,
    [subsystem = '', key = '']: readonly string[],
    areVariables: boolean,
  ): Promise<void> {
    const configuration = await this.configuration(alias);
    const help = await configuration
      .help(subsystem, key, areVariables)
      .catch(failWith('Unable to get help for the settings.'));
    this.say({ status: 'success', help }, settingsHelp(help));
  }

  /** Prints the result and the settings that the server ignores, and `restart` if a restart is required. */
  protected sayApplied({ isApplied, idle }: Applied, result: object, text: string, restart: string): void {
    const lines = [
      text,
      ...(isApplied ? [] : [restart]),
      ...(idle.length === 0 ? [] : [`Stored for MinIO compatibility but ignored by this server: ${idle.join(', ')}.`]),
    ];
    this.say({ status: 'success', ...result, ...(idle.length > 0 && { idle }) }, lines.join('\n'));
  }
}

function settingsHelp({ subSys, description, multipleTargets, keysHelp }: SettingsHelp): string {
  if (subSys === '')
    return ['KEYS:', ...inColumns(keysHelp.map(({ key, description: text }) => [key, text]))].join('\n');
  const rows = keysHelp.map(({ key, type, optional, description: text }) => [
    `${key}${optional ? '' : '*'}`,
    `(${type})`,
    text,
  ]);
  return [`KEY:\n${subSys}${multipleTargets ? '[:name]' : ''}  ${description}\n\nARGS:`, ...inColumns(rows)].join('\n');
}

function inColumns(rows: readonly (readonly string[])[]): string[] {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}
