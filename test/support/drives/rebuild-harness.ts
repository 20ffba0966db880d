import { lstatSync, readdirSync, readFileSync } from 'node:fs';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { Session, type SshOptions } from '../../../src/cli/operations/index.js';
import { prepareRebuild, type RebuildPlan } from '../../../src/cli/offline/index.js';
import { sealChunks, writeZip } from '../../../src/shared/encoding/index.js';
import type { Reply } from '../doubles/fake-server.js';

/** Fixtures of every generation of the erasure format, with one set of 4 to 16 drives, several sets, or two pools. */
export const FIXTURES = [
  '2017-xl4',
  '2017-xl6',
  '2017-xl16',
  '2018-xl4',
  '2018-xl8-sets',
  '2020-xl4',
  '2020-sets',
  '2021-xl4',
  '2025-xl4',
  '2025-xl16',
  '2025-sets',
  '2025-pools',
];

/** CI rebuilds by admin API and SSH with the oldest format, with today's, and with several erasure sets. */
export const tagsOf = (name: string): { readonly tags: string[] } => ({
  tags: ['2017-xl4', '2021-xl4', '2025-xl4', '2025-sets'].includes(name) ? [] : ['soak'],
});

export interface RebuildRequest {
  readonly drives: readonly string[];
  readonly from: readonly string[];
  readonly slots?: readonly string[];
  readonly layout?: readonly string[];
  readonly host?: string;
  readonly environment?: NodeJS.ProcessEnv;
  readonly ssh?: Partial<SshOptions>;
  readonly credentials?: { readonly accessKey: string; readonly secretKey: string };
}

/** `prepareRebuild` as the command calls it, without anything of this machine's own configuration. */
export async function prepare({
  slots = [],
  layout = [],
  ssh = {},
  credentials = { accessKey: 'minioadmin', secretKey: 'minioadmin' },
  ...options
}: RebuildRequest): Promise<RebuildPlan> {
  const session = new Session({ configDir: '/nonexistent' });
  try {
    return await prepareRebuild({
      ...options,
      slots,
      layout,
      environment: options.environment ?? {},
      access: { session, credentials, ssh: { timeoutMs: 5000, ...ssh } },
    });
  } finally {
    session.close();
  }
}

interface ReportedDrive {
  readonly endpoint: string;
  /** The state as MinIO names it. */
  readonly state: string;
  readonly format: string;
  /** The minor number of its device. */
  readonly minor?: number | undefined;
}

/**
 * The answers for one set of four drives on two servers. MinIO sends the files of the drives that have one, in a zip
 * without a manifest, and names all drives in `info` only.
 */
export function minioAnswers(reported: readonly ReportedDrive[]): Reply {
  const zip = writeZip(
    reported
      .filter(({ state }) => state === 'ok')
      .map(({ endpoint, format }) => ({
        name: `${endpoint.replace('http://', '')}/.minio.sys/format.json`,
        bytes: Buffer.from(format),
      })),
  );
  const key = Buffer.alloc(32, 7);
  const inspected = Buffer.concat([Uint8Array.of(1), key, sealChunks(key, zip)]);
  const drives = reported.map(({ endpoint, state, minor }, index) => ({
    endpoint,
    state,
    minor,
    pool_index: 0,
    set_index: 0,
    disk_index: index,
  }));
  // MinIO lists the servers in no particular order.
  const info = {
    mode: 'online',
    servers: [
      { endpoint: 'b', state: 'online', drives: [drives[2], drives[3]] },
      { endpoint: 'a', state: 'online', drives: [drives[1], drives[0]] },
    ],
  };
  return ({ url }, response) => void response.end(url.includes('/inspect-data') ? inspected : JSON.stringify(info));
}

export const formatFile = (drive: string): string => join(drive, '.minio.sys', 'format.json');

/** The names, sizes, times and contents of all files below a path, to check that nothing was written. */
export function treeOf(path: string): string {
  const digest = createHash('sha256');
  const visit = (at: string): void => {
    const { mtimeNs, size, mode } = lstatSync(at, { bigint: true });
    digest.update(`${at} ${mtimeNs} ${size} ${mode}\n`);
    if (!lstatSync(at).isDirectory()) digest.update(readFileSync(at));
    else for (const name of readdirSync(at).sort()) visit(join(at, name));
  };
  visit(path);
  return digest.digest('hex');
}
