/**
 * Checks that `mts cluster status`, `mts doctor` and the metric `mts_health_check` agree about the health of a server,
 * whose alias is `srv`.
 */
import { expect } from 'vitest';
import type { Finding } from '../../../src/cli/doctor/index.js';
import { doctor, mtsOn, WAIT } from './run-doctor.js';

type Server = Parameters<typeof mtsOn>[0];

/** Returns the exit code and the output of `mts cluster status`, on one line. */
export async function statusOf(server: Server): Promise<string> {
  const { code, stdout } = await mtsOn(server, ['cluster', 'status', '--insecure', 'srv']);
  return `${code} ${stdout.replace(/\s+/g, ' ')}`;
}

/**
 * Returns each check that fails according to the metric, as `SEVERITY CHECK`, or undefined if the metric is missing.
 */
async function failingChecks(server: Server): Promise<string[] | undefined> {
  const { stdout } = await mtsOn(server, ['admin', 'prometheus', 'metrics', '--insecure', 'srv']);
  const samples = [...stdout.matchAll(/^mts_health_check\{check="([^"]+)".*severity="(\w+)"\} (\d)$/gm)];
  if (samples.length === 0) return undefined;
  return samples.flatMap(([, check, severity, value]) => (value === '0' ? [] : `${severity} ${check}`));
}

/**
 * Waits until all three report a problem, and returns doctor's finding.
 *
 * @param check for example `warning space`
 * @param status matches the exit code and the text of the status
 */
export async function expectProblem(server: Server, check: string, status: RegExp): Promise<Finding> {
  await expect.poll(() => statusOf(server), WAIT).toMatch(status);
  await expect.poll(() => failingChecks(server), WAIT).toContain(check);
  const { findings, summary } = await doctor(server, ['--insecure']);
  expect(summary).toContain(check);
  return findings[summary.indexOf(check)]!;
}

export async function expectHealthy(server: Server): Promise<void> {
  await expect.poll(() => statusOf(server), WAIT).toMatch(/^0 HEALTHY /);
  await expect.poll(() => failingChecks(server), WAIT).toEqual([]);
}
