/**
 * Removes the settings that a server does not know from an exported configuration. MinIO would read an unknown key as
 * part of the preceding value.
 */
import { UsageError } from '../../base/index.js';
import { settingNamed, subsystemNamed } from '../../config/index.js';

const PAIR = /\s(\w+)=(?:"([^"]*)"|(\S*))/g;

/**
 * Leaves out the settings that the server lacks. Throws a UsageError if one of them is not at its default.
 * @param keysOf gives the keys that the server has in a subsystem
 */
export async function supportedLines(
  text: string,
  keysOf: (subsystem: string) => Promise<readonly string[]>,
): Promise<string> {
  const unsupported: string[] = [];
  const fit = async (line: string): Promise<string> => {
    const subsystem = subsystemNamed(/^\w+/.exec(line)?.[0] ?? '');
    // Keep the line of a deprecated subsystem (`isFormer`): servers accept its settings, although `keysOf` omits them.
    if (subsystem === undefined || subsystem.isFormer === true) return line;
    const keys = await keysOf(subsystem.name);
    const rest = line.replace(PAIR, (pair, key: string, quoted?: string, plain?: string) => {
      const setting = settingNamed(subsystem, key);
      if (setting === undefined || key === 'enable' || keys.includes(key)) return pair;
      if (['', setting.default].includes(quoted ?? plain ?? '')) return '';
      if (setting.isFormer !== true) unsupported.push(`${subsystem.name} ${key}`);
      return pair;
    });
    return rest === line || rest.includes('=') ? rest : '';
  };
  const lines: string[] = [];
  for (const line of text.split('\n')) lines.push(await fit(line));
  if (unsupported.length === 0) return lines.join('\n');
  throw new UsageError(
    `Nothing was imported, because this server does not support ${unsupported.join(', ')}.`,
    'Remove these settings from the input.',
  );
}
