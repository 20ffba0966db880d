/** Reports where a server's state differs from the provisioning file that it was started with (`server --apply`). */
import type { S3 } from '../../../shared/client/index.js';
import type { Difference } from '../../../shared/provision/index.js';
import { shell, type Finding } from '../finding.js';
import { mtsReport } from '../requests.js';

interface Report {
  readonly file: string;
  readonly differences: readonly Difference[];
  /** The number of differences that the requester may not read. */
  readonly hidden: number;
}

export async function checkProvisioning(s3: S3, signal: AbortSignal): Promise<Finding[]> {
  const alias = s3.alias.name;
  const { file = '', differences = [], hidden = 0 } = (await mtsReport<Report>(s3, 'provisioning', signal)) ?? {};
  const warning = { check: 'provisioning', severity: 'warning' } as const;
  if (hidden > 0)
    return [
      {
        ...warning,
        subject: alias,
        problem: `entries of ${file} that differ from the server: ${hidden}`,
        advice: 'Run the check with admin:ExportIAM to see them.',
        command: shell`mts doctor ${alias}`,
      },
    ];
  if (differences.length === 0) return [];
  const { resolutionOf } = await import('../../../shared/provision/index.js');
  return differences.map((one) => ({ ...warning, ...resolutionOf(one, alias, file), problem: one.problem }));
}
