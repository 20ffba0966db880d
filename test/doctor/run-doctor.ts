/** `mts doctor` as a process, against a server that it knows as `srv`. */
import type { FeatureUse, Finding } from '../../src/doctor/index.js';
import { runMts, type Ended } from '../../test/commands/mts.js';
import { ACCESS_KEY, SECRET_KEY } from '../e2e/server-process.js';

export const WAIT = { timeout: 90_000, interval: 300 };

/** Several nodes with their workers start slowly on a busy machine. */
export const START_MS = 180_000;

interface Server {
  readonly url: string;
  readonly accessKey?: string;
  readonly secretKey?: string;
}

export function mtsOn(
  { url, accessKey = ACCESS_KEY, secretKey = SECRET_KEY }: Server,
  words: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<Ended> {
  return runMts(words, { MC_HOST_srv: url.replace('//', `//${accessKey}:${secretKey}@`), ...environment });
}

/** The timeout is long, because the machine that runs the tests is busy. */
export async function doctor(
  server: Server,
  flags: readonly string[] = [],
  environment: Readonly<Record<string, string>> = {},
): Promise<{ code: number | null; findings: Finding[]; summary: string[] }> {
  const ended = await mtsOn(server, ['doctor', '--json', '--timeout', '60', ...flags, 'srv'], environment);
  const findings = ended.objects[0]?.['findings'] as Finding[] | undefined;
  if (findings === undefined) throw new Error(ended.stdout + ended.stderr);
  return { code: ended.code, findings, summary: findings.map(({ severity, check }) => `${severity} ${check}`) };
}

/** `support feature: names`, one for each row of `doctor --migration --json`. */
export function featureRows({ objects, stdout, stderr }: Ended): string[] {
  const features = objects[0]?.['features'] as FeatureUse[] | undefined;
  if (features === undefined) throw new Error(stdout + stderr);
  return features.flatMap(({ support, feature, usedBy }) =>
    usedBy.length === 0 ? [`${support} ${feature}`] : usedBy.map((name) => `${support} ${feature}: ${name}`),
  );
}
