/** Migrates the settings in the `config.json` of an old MinIO to the drives, once. MinIO did the same in 2019. */
import { errorMessage, type Log } from '../../../shared/base/index.js';
import type { OldConfig } from '../settings/index.js';
import type { SettingsDocument } from './settings-document.js';

/** Never rejects: a server that ran before must start regardless of the file's content. */
export async function adoptOldConfig(
  { file, stored, faults, dropped }: OldConfig,
  settings: SettingsDocument,
  log: Log,
): Promise<void> {
  if (Object.keys(stored).length === 0 && faults.length === 0) return;
  try {
    if (await settings.isThere()) log.info(`${file} is ignored because the drives already have settings`);
    else if (faults.length > 0)
      log.error(`the settings in ${file} are not migrated until the file is corrected: ${faults.join('; ')}`);
    else if (await settings.begin(stored)) {
      for (const sentence of dropped) log.info(`${file} contains an obsolete setting: ${sentence}`);
      log.info(`the settings in ${file} were migrated to the drives; use \`mts admin config\` to change them`);
    }
  } catch (error) {
    log.error(`the settings in ${file} could not be migrated`, {
      reason: errorMessage(error),
    });
  }
}
