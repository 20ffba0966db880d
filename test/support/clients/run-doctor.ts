/** Runs `mts doctor`, as a child process or in the test's process, against a server whose alias is `srv`. */
import { execFile } from 'node:child_process';
import { tmpdir } from 'node:os';
import { promisify } from 'node:util';
import { Admin } from '../../../src/shared/client/admin/admin.js';
import { S3 } from '../../../src/shared/client/index.js';
import { examine, type ExamineOptions } from '../../../src/cli/doctor/examine.js';
import type { FeatureUse, Finding } from '../../../src/cli/doctor/index.js';
import { runMts, type Ended } from './mts.js';
import { ACCESS_KEY, MTS, SECRET_KEY } from '../servers/server-process.js';
import { WAIT_MS } from '../wait.js';

export const WAIT = { timeout: WAIT_MS, interval: 500 };

/** Several nodes with their workers start slowly on a busy machine. */
export const START_MS = 180_000;

export const KEYS = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };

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

/** Runs the checks of `mts doctor` in the test's process, which is faster than starting the command. */
export async function findingsOf(
  { url, accessKey = ACCESS_KEY, secretKey = SECRET_KEY }: Server,
  { timeoutMs = 60_000, ignored = [] }: Partial<ExamineOptions> = {},
): Promise<Finding[]> {
  const s3 = new S3({ name: 'srv', url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });
  try {
    return await examine(new Admin(s3), { timeoutMs, ignored, signal: new AbortController().signal });
  } finally {
    s3.transport.close();
  }
}

/** Formats a finding as `severity check subject: problem`. */
export const lineOf = ({ severity, check, subject, problem }: Finding): string =>
  `${severity} ${check} ${subject}: ${problem}`;

/** Filters out findings about slow drives, because any drive of a busy machine can be slow for a minute. */
export const isNotSlowDrive = ({ problem }: Finding): boolean => !problem.startsWith('the drive is slow');

/** Runs the command of a finding in a shell, after the definitions in `prelude`. Rejects if it fails. */
export async function runFix(
  { url, accessKey = ACCESS_KEY, secretKey = SECRET_KEY }: Server,
  { command }: Finding,
  { prelude = '', cwd = tmpdir() } = {},
): Promise<void> {
  const env = {
    PATH: process.env['PATH'],
    HOME: cwd,
    NODE: process.execPath,
    MTS,
    MC_HOST_srv: url.replace('//', `//${accessKey}:${secretKey}@`),
  };
  await promisify(execFile)('sh', ['-c', `mts() { "$NODE" "$MTS" "$@"; }\n${prelude}\n${command}`], { cwd, env });
}

/** `support feature: names`, one for each row of `doctor --migration --json`. */
export function featureRows({ objects, stdout, stderr }: Ended): string[] {
  const features = objects[0]?.['features'] as FeatureUse[] | undefined;
  if (features === undefined) throw new Error(stdout + stderr);
  return features.flatMap(({ support, feature, usedBy }) =>
    usedBy.length === 0 ? [`${support} ${feature}`] : usedBy.map((name) => `${support} ${feature}: ${name}`),
  );
}
