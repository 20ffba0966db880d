/** `legalhold set` and `legalhold clear`, which differ only in the status and the verb. */
import { loadObjectLock } from '../../operations/index.js';
import { forEachVersion, type VersionFlags } from './object-lock.js';
import type { ObjectCommand } from '../objects/object-command.js';
import { holdObject, nameOf, shortKey, versionNote } from '../../views/index.js';

export async function putHolds(command: ObjectCommand, flags: VersionFlags, status: 'ON' | 'OFF'): Promise<void> {
  const [target = ''] = await command.given();
  const { putLegalHold } = await loadObjectLock();
  const [verb, done] = status === 'ON' ? ['set', 'set'] : ['clear', 'cleared'];
  const named = command.location(target, 'target');
  await forEachVersion(command, named, flags, `Failed to ${verb} legal hold on`, async (location, version) => {
    if (command.isDryRun)
      return () =>
        command.sayWouldChange(
          `${status === 'ON' ? 'Setting' : 'Clearing'} the legal hold of`,
          nameOf(location, version),
          version,
        );
    await putLegalHold({ ...location, ...version }, status);
    const what = `\`${shortKey(location, version.key)}\`${versionNote(version)}`;
    return () =>
      command.say(holdObject(location, version, status), `Object legal hold successfully ${done} for ${what}.`);
  });
}
