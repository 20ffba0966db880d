/** A server enables a target whenever a change omits `enable`, which suits only a new one. */
import { MAIN_TARGET, settingNamed, subsystemNamed } from '../../config/index.js';
import type { IdentityCalls } from '../identities/calls.js';
import { readShown } from './shown.js';

/**
 * Adds `enable=off` to the settings for a target that is configured and disabled. MinIO shows the state at its last
 * start, so `onKept` must tell the user.
 *
 * @param name `SUBSYSTEM[:TARGET]`
 * @param settings space-separated `key=value` pairs
 */
export async function keepingDisabled(
  calls: IdentityCalls,
  name: string,
  settings: string,
  onKept?: (name: string) => void,
): Promise<string> {
  const [key = '', named] = name.split(':');
  const subsystem = subsystemNamed(key);
  const namesStatus = /(?:^|\s)enable=/.test(settings.replace(/"[^"]*"/g, ''));
  if (subsystem === undefined || settingNamed(subsystem, 'enable') === undefined || namesStatus) return settings;
  const shown = await calls.sealedText('GET', 'get-config-kv', { query: { key } });
  const found = readShown(shown.replace(/^# (?!MINIO_)/gm, '')).find(
    ({ target = MAIN_TARGET }) => target === (named || MAIN_TARGET),
  );
  const valueOf = (setting: string): string => found?.kv.find((one) => one.key === setting)?.value ?? '';
  const isConfigured = subsystem.settings.some(
    (one) => one.isRequired === true && !['', one.default].includes(valueOf(one.key)),
  );
  if (!isConfigured || !/^(?:off|false|f|0|disabled)$/i.test(valueOf('enable'))) return settings;
  onKept?.(named ? name : key);
  return `${settings} enable=off`;
}
