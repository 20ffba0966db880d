/** Legal holds as `legalhold` changes and shows them. */
import type { Command } from '@oclif/core';
import { loadObjectLock, type LegalHold, type NamedVersion, type RemoteLocation } from '../../operations/index.js';
import { centered, LockCommand, nameOf, versionNote, type VersionFlags } from './object-lock.js';

export function holdObject(location: RemoteLocation, version: NamedVersion, legalhold: string): object {
  const { s3, bucket } = location;
  return {
    legalhold,
    urlpath: `${s3.alias.url}/${bucket}/${version.key}`,
    key: shortKey(location, version.key),
    versionID: version.versionId ?? '',
    status: 'success',
  };
}

/** The key relative to the last slash in the target. */
export function shortKey({ text, bucket, key: target }: RemoteLocation, key: string): string {
  const path = target === '' && !text.endsWith('/') ? bucket : `${bucket}/${target}`;
  return `${bucket}/${key}`.slice(path.lastIndexOf('/') + 1);
}

export function holdRow(location: RemoteLocation, version: NamedVersion, hold: LegalHold | undefined): string {
  const { versionId } = version;
  const id = versionId === undefined ? '' : ` ${versionId} `;
  return `[ ${centered(hold ?? 'Not set', 8)} ] ${id} ${shortKey(location, version.key)}`;
}

/** The base of the commands that set and clear legal holds. They differ only in the status and the verb. */
export abstract class HoldCommand<T extends typeof Command> extends LockCommand<T> {
  protected async putHolds(flags: VersionFlags, status: 'ON' | 'OFF'): Promise<void> {
    const [target = ''] = await this.given();
    const { putLegalHold } = await loadObjectLock();
    const [verb, done] = status === 'ON' ? ['set', 'set'] : ['clear', 'cleared'];
    const named = this.location(target, 'target');
    await this.forEachVersion(named, flags, `Failed to ${verb} legal hold on`, async (location, version) => {
      if (this.isDryRun)
        return () =>
          this.sayWouldChange(
            `${status === 'ON' ? 'Setting' : 'Clearing'} the legal hold of`,
            nameOf(location, version),
            version,
          );
      await putLegalHold({ ...location, ...version }, status);
      const what = `\`${shortKey(location, version.key)}\`${versionNote(version)}`;
      return () =>
        this.say(holdObject(location, version, status), `Object legal hold successfully ${done} for ${what}.`);
    });
  }
}
