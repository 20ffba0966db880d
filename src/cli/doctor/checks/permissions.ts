/**
 * Reports drives whose directories other local users can read. MinIO creates directories with such modes, as did mts
 * until 0.6.
 */
import { plural } from '../../../shared/base/index.js';
import type { S3 } from '../../../shared/client/index.js';
import { shell, type Finding } from '../finding.js';
import { IncompleteCheck, mtsReport } from '../requests.js';

interface OpenDrive {
  /** A directory, or a URL in a cluster. */
  readonly endpoint: string;
  readonly count: number;
  /** Some of the directories that other users can read. */
  readonly names: readonly string[];
}

interface Report {
  readonly drives: readonly OpenDrive[];
  readonly unchecked: readonly string[];
}

/** If some drives could not be checked, throws an IncompleteCheck that carries the findings for the others. */
export async function checkPermissions(s3: S3, signal: AbortSignal): Promise<Finding[]> {
  const { drives = [], unchecked = [] } = (await mtsReport<Report>(s3, 'open-directories', signal)) ?? {};
  const findings = drives.map(findingOf);
  if (unchecked.length > 0) throw new IncompleteCheck(`no result from ${unchecked.join(', ')}`, findings, undefined);
  return findings;
}

function findingOf({ endpoint, count, names }: OpenDrive): Finding {
  const unnamed = count - names.length;
  const where = [...names, ...(unnamed > 0 ? [plural(unnamed, names.length > 0 ? 'other bucket' : 'bucket')] : [])];
  return {
    check: 'permissions',
    severity: 'warning',
    subject: endpoint,
    problem: `the directory modes let every local user read the data in ${where.join(', ')}`,
    advice: "Close the drive's directory to other users. The server's user must be its owner or in its group.",
    command: shell`chmod o-rwx ${endpoint.replace(/^https?:\/\/[^/]+/, '')}`,
  };
}
