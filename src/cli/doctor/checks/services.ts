/** Checks that the server can reach its remote tiers and has the encryption keys for its stored data. */
import type { S3, UnavailableTier } from '../../../shared/client/index.js';
import { shell, type Finding } from '../finding.js';
import { mtsReport } from '../requests.js';

export function checkTiers(unavailable: readonly UnavailableTier[], alias: string): Finding[] {
  return unavailable.map(({ name, reason, timedOut }) => ({
    check: 'tiers',
    severity: timedOut ? 'warning' : 'critical',
    subject: name,
    problem: `${timedOut ? 'the tier is slow or unresponsive' : 'objects on the tier cannot be read'} (${reason})`,
    advice: 'Start its server, or correct its credentials with "mts ilm tier update". Then test it.',
    command: shell`mts ilm tier check ${alias} ${name}`,
  }));
}

/**
 * Reports stored data that the server cannot decrypt. A KMS can be online and still hold other keys than the data
 * needs.
 */
export async function checkDecryption(s3: S3, signal: AbortSignal): Promise<Finding[]> {
  const { problems = [] } = (await mtsReport<{ readonly problems: string[] }>(s3, 'undecryptable', signal)) ?? {};
  return problems.map((problem) => ({
    check: 'kms',
    severity: 'critical',
    subject: s3.alias.name,
    problem,
    advice:
      'Restart the server with the MINIO_KMS_SECRET_KEY or KES key store, and the root credentials, that wrote the data.',
    command: shell`mts admin logs --last 100 ${s3.alias.name}`,
  }));
}
