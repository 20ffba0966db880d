/** Applies the server's check of what a directory holds to the drives that are to be rebuilt. */
import { bucketsOn, refuseOccupied } from '../../../engine/cluster/index.js';
import { LocalDrive, nestedDrives } from '../../../engine/drive/index.js';
import type { FormatObservation } from '../format/observation.js';
import type { LostDrive } from './types.js';

/** Throws a UsageError for a drive with data that is not the deployment's. Returns warnings where that is uncertain. */
export async function checkContents(
  lost: readonly LostDrive[],
  peers: readonly FormatObservation[],
  deploymentId: string,
): Promise<string[]> {
  const opened: LocalDrive[] = [];
  const open = (path: string): LocalDrive => {
    const drive = new LocalDrive(path, { isReadOnly: true });
    opened.push(drive);
    return drive;
  };
  // A drive that is being healed may lack buckets.
  const local = peers.filter(
    ({ path, server, format, isHealing }) => server === undefined && path.startsWith('/') && format && !isHealing,
  );
  let listed: Promise<string[] | undefined> | undefined;
  const buckets = (): Promise<string[] | undefined> => (listed ??= bucketsOn(local.map(({ path }) => open(path))));
  const warnings: string[] = [];
  try {
    for (const { path } of lost.flatMap(({ observation }) => (observation.format === undefined ? observation : []))) {
      const drive = open(path);
      await refuseOccupied(drive, { deploymentId, nested: nestedDrives(path), buckets });
      const names = (await drive.listVolumes()).map(({ name }) => name);
      const known = names.length === 0 ? [] : await buckets();
      const name = names.find((each) => known?.includes(each) !== true);
      if (name !== undefined)
        warnings.push(
          `${path} has the bucket ${name}, which ${known === undefined ? 'cannot be compared with the peers from here' : 'the peers lack'}. ` +
            'Check that this is not a drive of another deployment, whose objects healing would remove.',
        );
    }
    return warnings;
  } finally {
    await Promise.all(opened.map((drive) => drive.close()));
  }
}
