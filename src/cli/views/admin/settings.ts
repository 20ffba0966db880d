/** The help for server settings. */
import type { SettingsHelp } from '../../../shared/client/index.js';

export function settingsHelp({ subSys, description, multipleTargets, keysHelp }: SettingsHelp): string {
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
