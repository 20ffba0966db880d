/** Starts a real MinIO and mts alternately on the same drives. */
import { spawnSync } from 'node:child_process';
import { ServerProcess, MTS } from '../support/servers/server-process.js';
import type { Fixture } from '../support/fixtures/fixture.js';
import { clientOf, expectEverything } from '../support/fixtures/served.js';

/** The path of the MinIO binary. See vitest.config.ts. */
export const MINIO = process.env['MTS_MINIO'] ?? '';

type Deployment = Pick<Fixture, 'manifest' | 'layout'>;
type Credentials = Fixture['manifest']['credentials'];

function environment({ manifest }: Deployment): Record<string, string> {
  const { accessKey, secretKey } = manifest.credentials;
  return { ...manifest.env, MINIO_ROOT_USER: accessKey, MINIO_ROOT_PASSWORD: secretKey };
}

export function startMts(deployment: Deployment): Promise<ServerProcess> {
  return ServerProcess.start(deployment.layout, environment(deployment));
}

export function startMinio(deployment: Deployment): Promise<ServerProcess> {
  // Without MINIO_CI_CD, MinIO refuses drives on the root device.
  return ServerProcess.start(deployment.layout, { ...environment(deployment), MINIO_CI_CD: '1' }, { program: MINIO });
}

export async function expectServed(
  server: ServerProcess,
  deployment: Deployment,
  times: ReadonlyMap<string, number>,
): Promise<void> {
  const s3 = clientOf(server.url, deployment);
  await expectEverything(s3, deployment, times);
  s3.destroy();
}

interface HealItem {
  readonly type: string;
  readonly name: string;
  readonly before: { readonly color: string; readonly drives: readonly { readonly state: string }[] };
}

/** Returns the results of a deep heal of all objects, as a dry run. */
export function lookAtObjects({ url }: { readonly url: string }, { accessKey, secretKey }: Credentials): HealItem[] {
  const env = { ...process.env, MC_HOST_minio: url.replace('//', `//${accessKey}:${secretKey}@`) };
  const { stdout, stderr, status } = spawnSync(
    process.execPath,
    [MTS, 'heal', '--recursive', '--dry-run', '--scan', 'deep', '--json', '--insecure', 'minio'],
    { env, encoding: 'utf8', maxBuffer: 2 ** 30 },
  );
  if (status !== 0) throw new Error(`mts heal: ${stdout.slice(-1000)}${stderr}`);
  const items = stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as HealItem);
  return items.filter(({ type }) => type === 'object');
}
