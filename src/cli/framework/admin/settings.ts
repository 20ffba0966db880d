/** What the `admin config` commands share. */
import type { Applied } from '../../../shared/client/index.js';
import type { AdminCommand } from './admin-command.js';
import { failWith } from '../command/failure.js';
import { settingsHelp } from '../../views/index.js';

/** Prints the help for the available settings. */
export async function describeSettings(
  command: AdminCommand,
  alias: string,
  [subsystem = '', key = '']: readonly string[],
  areVariables: boolean,
): Promise<void> {
  const configuration = await command.configuration(alias);
  const help = await configuration
    .help(subsystem, key, areVariables)
    .catch(failWith('Unable to get help for the settings.'));
  command.say({ status: 'success', help }, settingsHelp(help));
}

/** Prints the result of a change, the message `restart` if a restart is required, and any ignored settings. */
export function sayApplied(
  command: AdminCommand,
  { isApplied, idle }: Applied,
  result: object,
  text: string,
  restart: string,
): void {
  const lines = [
    text,
    ...(isApplied ? [] : [restart]),
    ...(idle.length === 0 ? [] : [`Stored for MinIO compatibility but ignored by this server: ${idle.join(', ')}.`]),
  ];
  command.say({ status: 'success', ...result, ...(idle.length > 0 && { idle }) }, lines.join('\n'));
}
