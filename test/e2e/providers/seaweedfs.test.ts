// @module-tag long
// @module-tag system
/** mts as a client of an S3 server that is neither mts nor MinIO. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { everydayCommands } from '../../support/contracts/everyday-commands.js';
import { reservePort } from '../../support/ports.js';
import { RemoteSetup } from '../../support/servers/remote-server.js';
import { temporaryFolder } from '../../support/folders.js';
import { ACCESS_KEY, SECRET_KEY } from '../../support/servers/server-process.js';
import { ServiceProcess, type ServiceCommand } from '../../support/services/service-process.js';

const WEED = join(import.meta.dirname, '../../../node_modules/.cache/test-services/seaweedfs/bin/weed');
const OTHER_PORTS = [
  's3.port.grpc',
  ...['master', 'volume', 'filer'].flatMap((part) => [`${part}.port`, `${part}.port.grpc`]),
];

class SeaweedFs extends ServiceProcess {
  protected readonly command: ServiceCommand;

  constructor(port: number, portFlags: readonly string[]) {
    super('seaweedfs', port);
    const credentials = [{ accessKey: ACCESS_KEY, secretKey: SECRET_KEY }];
    const identities = [{ name: 'test', credentials, actions: ['Admin', 'Read', 'Write', 'List', 'Tagging'] }];
    writeFileSync(join(this.folder, 's3.json'), JSON.stringify({ identities }));
    const flags = [
      '-dir=. -ip=127.0.0.1 -master.peers=none -master.telemetry=false -master.volumeSizeLimitMB=100',
      '-volume.max=30 -volume.minFreeSpace=0 -filer.localSocket=filer.sock',
      `-s3 -s3.config=s3.json -s3.port=${port} -s3.port.iceberg=0 -s3.localSocket=s3.sock`,
    ];
    this.command = { program: WEED, args: ['server', ...flags.join(' ').split(' '), ...portFlags] };
  }
}

async function startSeaweedFs(): Promise<SeaweedFs> {
  const portFlags = await Promise.all(OTHER_PORTS.map(async (name) => `-${name}=${await reservePort()}`));
  const weed = new SeaweedFs(await reservePort(), portFlags);
  await weed.listen();
  return weed;
}

describe.skipIf(!existsSync(WEED))('SeaweedFS', () =>
  everydayCommands(startSeaweedFs, { hasTags: true, hasVersions: true }),
);

test.skipIf(!existsSync(WEED))('cp, mirror, a tier and batch jobs work with SeaweedFS', async () => {
  await using weed = await startSeaweedFs();
  using folder = temporaryFolder('seaweedfs-client');
  await using setup = await RemoteSetup.start(folder.toString(), `http://127.0.0.1:${weed.port}`);
  await setup.checkTransfers();
  await setup.checkTier();
  await setup.checkBatchJobs();

  // SeaweedFS marks the null version of a deleted key as latest, and applies If-Match to the current version.
  for (const command of [
    'mb far/history srv/history',
    'cp tree/small far/history/key',
    'version enable far/history',
    'version enable srv/history',
    'cp tree/large far/history/key',
    'rm far/history/key',
    'mirror --versions far/history srv/history',
    'diff --versions --download far/history srv/history',
  ])
    await setup.mts(command);
  expect(await setup.mts('ls --versions srv/history')).toMatch(/ DEL .*\n.* PUT .*\n.* null .*\n$/);
});
