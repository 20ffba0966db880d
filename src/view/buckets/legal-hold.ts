/** Legal holds as `legalhold` changes and shows them. */
import type { Command } from '@oclif/core';
import { loadObjectLock, type LegalHold, type NamedVersion, type RemotePlace } from '../../operations/index.js';
import { centered, LockCommand, versionNote, type VersionFlags } from './object-lock.js';

export function holdObject(place: RemotePlace, version: NamedVersion, legalhold: string): object {
  const { s3, bucket } = place;
  return {
    legalhold,
    urlpath: `${s3.alias.url}/${bucket}/${version.key}`,
    key: shortKey(place, version.key),
    versionID: version.versionId ?? '',
    status: 'success',
  };
}

/** The key relative to the last slash in the target. */
export function shortKey({ text, bucket, key: target }: RemotePlace, key: string): string {
  const path = target === '' && !text.endsWith('/') ? bucket : `${bucket}/${target}`;
  return `${bucket}/${key}`.slice(path.lastIndexOf('/') + 1);
}

export function holdRow(place: RemotePlace, version: NamedVersion, hold: LegalHold | undefined): string {
  const { versionId } = version;
  const id = versionId === undefined ? '' : ` ${versionId} `;
  return `[ ${centered(hold ?? 'Not set', 8)} ] ${id} ${shortKey(place, version.key)}`;
}

/** The base of the commands that set and clear legal holds. They differ only in the status and the verb. */
export abstract class HoldCommand<T extends typeof Command> extends LockCommand<T> {
  protected async putHolds(flags: VersionFlags, status: 'ON' | 'OFF'): Promise<void> {
    const [target = ''] = await this.given(1, 1);
    const { putLegalHold } = await loadObjectLock();
    const [verb, done] = status === 'ON' ? ['set', 'set'] : ['clear', 'cleared'];
    const named = this.place(target, 'target');
    await this.forEachVersion(named, flags, `Failed to ${verb} legal hold on`, async (place, version) => {
      await putLegalHold({ ...place, ...version }, status);
      const what = `\`${shortKey(place, version.key)}\`${versionNote(version)}`;
      this.say(holdObject(place, version, status), `Object legal hold successfully ${done} for ${what}.`);
    });
  }
}
