/** The final report of `mts convert`, which migrates the objects on existing drives to new drives or to a server. */
import type { ConvertReport } from '../../offline/index.js';
import { formatPreciseSize } from '../output/size.js';

const WORDS: Readonly<Record<string, string>> = {
  etag: 'a different ETag',
  time: 'a new modification time',
  'version-id': 'a new version ID',
  metadata: 'different metadata',
};

export function convertSummary({
  isDryRun,
  isExact,
  bucketCount,
  versionCount,
  sizeBytes,
  doneCount,
  foundCount,
  failures,
  differences,
  notes,
  completed,
}: ConvertReport): string {
  const there = `${bucketCount} bucket${bucketCount === 1 ? '' : 's'}, ${versionCount} version${versionCount === 1 ? '' : 's'}, ${formatPreciseSize(sizeBytes)}`;
  if (isDryRun && completed !== undefined)
    return `Nothing to do: a previous run, completed at ${completed}, already migrated ${there}.`;
  if (isDryRun)
    return (
      `Would migrate ${there}. Nothing was written ` +
      `(--dry-run).${isExact ? '' : ' The target assigns new modification times and version IDs; ETags are preserved if the part sizes are known.'}`
    );
  if (completed !== undefined) {
    return (
      `A previous run, completed at ${completed}, already migrated and verified ${there}. Nothing was done, so ` +
      'later changes on the target are preserved. To verify everything again, remove ' +
      '.minio.sys/mts/conversion.json from the target drives.'
    );
  }
  const lines = [
    `${doneCount} of ${versionCount} versions are on the target and verified (${foundCount} were already ` +
      'present).',
  ];
  for (const [what, count] of Object.entries(differences))
    lines.push(`${count} of them have ${WORDS[what] ?? what} on the target.`);
  for (const { bucket, document, reason } of notes)
    lines.push(`The target did not accept ${document} of ${bucket}: ${reason}`);
  lines.push(
    failures.length === 0
      ? `Migration complete: ${there}.`
      : `${failures.length} could not be migrated; fix the cause and run the command again.`,
  );
  return lines.join('\n');
}
