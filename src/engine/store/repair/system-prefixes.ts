/** The system data under `.minio.sys` that is worth healing. */
import { HISTORY_DIRECTORY } from '../../../shared/history/index.js';
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import { halfOf, type ErasureSet } from '../../cluster/index.js';
import { MULTIPART_FOLDER, SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { SHORT_GRACE, decideInTime, offlineError, outcomeOf } from '../outcomes.js';
import { LOST_MARKS, type Drive } from '../../drive/index.js';
import { LOSS_MARKS } from '../read/missed-by.js';

export const TIER_JOURNAL_PREFIX = 'mts/tier-journal/';
/** The directory of the event queues and their dead letters (undeliverable events), on one drive of each node. */
export const QUEUES_DIRECTORY = 'mts/events';

/**
 * Directories below `.minio.sys` that are not healed as objects: plain files that belong to a single drive, and
 * multipart uploads.
 */
export const WITHOUT_OBJECTS = [
  'tmp',
  'tmp-old',
  MULTIPART_FOLDER,
  QUEUES_DIRECTORY,
  LOSS_MARKS,
  LOST_MARKS,
  HISTORY_DIRECTORY,
  'mts/generation',
  'mts/missed',
  'mts/quarantine',
  'mts/spare',
];

/**
 * The prefixes of all system objects in a set, the configuration first. They are read from the drives, so that no
 * feature's documents can be forgotten. Throws read-quorum.
 */
export function systemPrefixes(set: ErasureSet): Promise<string[]> {
  const lists = set.drives.map((drive) =>
    outcomeOf(drive?.state === 'online' ? prefixesOn(drive) : Promise.reject(offlineError(drive))),
  );
  return decideInTime(lists, halfOf(set.size), SHORT_GRACE, (outcomes) => {
    const known = outcomes.flatMap((outcome) => (outcome?.ok === true ? [outcome.value] : []));
    if (known.length < halfOf(set.size))
      throw new StorageError(
        'read-quorum',
        `only ${known.length} of the ${set.size} drives in set ${set.setIndex + 1} can be listed`,
      );
    const names = [...new Set(known.flat())].filter((name) => !WITHOUT_OBJECTS.includes(name)).sort();
    // The prefixes have no trailing slash, because a directory can be an object itself. A listing of the prefix `a`
    // therefore also covers `ab`, so drop each name that begins with another name.
    const prefixes = names.filter((name) => !names.some((other) => other !== name && name.startsWith(other)));
    return prefixes.sort((a, b) => Number(b === 'config') - Number(a === 'config'));
  });
}

async function prefixesOn(drive: Drive): Promise<string[]> {
  const directoriesIn = async (directory: string): Promise<string[]> => {
    const listed = await outcomeOf(drive.listDir(SYSTEM_VOLUME, directory));
    if (!listed.ok && !isStorageError(listed.error, 'file-not-found', 'volume-not-found')) throw listed.error;
    return (listed.ok ? listed.value : []).flatMap((name) => (name.endsWith('/') ? [name.slice(0, -1)] : []));
  };
  const [top, own] = await Promise.all([directoriesIn(''), directoriesIn('mts')]);
  return [...top.filter((name) => name !== 'mts'), ...own.map((name) => `mts/${name}`)];
}

/** Listing caches are not worth healing. */
export function isListingCache(volume: string, path: string): boolean {
  return volume === SYSTEM_VOLUME && path.includes('/.metacache/');
}
