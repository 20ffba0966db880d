/** mts and a real MinIO take turns on the drives of a replication source, with a MinIO as the target. Needs MTS_MINIO. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished, vi } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { Link, Site, WAIT } from '../support/servers/replication-site.js';
import { reservePort } from '../support/ports.js';
import { MINIO } from './servers.js';

const bucket = 'papers';
/** With a KMS, the remote targets are encrypted on the drives. */
const ENV = {
  MINIO_CI_CD: '1',
  MINIO_SCANNER_SPEED: 'fastest',
  MINIO_KMS_SECRET_KEY: `main:${Buffer.alloc(32, 1).toString('base64')}`,
};

it(
  "replication rules and their backlog carry over when mts takes over MinIO's drives and back, and mc can manage them",
  { tags: ['soak'] },
  async () => {
    using folder = temporaryFolder('replication-source');
    const root = folder.toString();
    const port = await reservePort();
    const drives = [join(root, 'source{1...4}')];
    await using first = await ServerProcess.start(drives, ENV, { port, program: MINIO });
    await using remote = await ServerProcess.start([join(root, 'target')], ENV, { program: MINIO });
    const [source, target] = [first, remote].map(
      ({ url }) => new Site({ url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY }),
    ) as [Site, Site];
    onTestFinished(() => [source, target].forEach((site) => site.close()));
    await using link = await Link.to(target.address);
    const env = {
      PATH: process.env['PATH'],
      HOME: root,
      MC_HOST_src: first.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`),
    };
    const mc = async (...words: string[]): Promise<string> =>
      (await promisify(execFile)(process.env['MTS_MC'] ?? 'mc', ['--config-dir', root, 'replicate', ...words], { env }))
        .stdout;
    const converged = (): Promise<void> =>
      vi.waitFor(async () => expect(await target.contents(bucket)).toEqual(await source.contents(bucket)), {
        ...WAIT,
        interval: 250,
      });
    /** One change of each kind, while the target is offline. */
    const changeOffline = async (name: string): Promise<void> => {
      const [tagged, removed] = [
        await source.put(bucket, `${name}/tagged`),
        await source.put(bucket, `${name}/removed`),
      ];
      await source.put(bucket, `${name}/hidden`);
      for (const key of ['tagged', 'removed', 'hidden'])
        await expect.poll(() => source.statusOf(bucket, `${name}/${key}`), WAIT).toBe('COMPLETED');
      link.isDown = true;
      await source.put(bucket, `${name}/new`);
      await source.tag(bucket, `${name}/tagged`, tagged, { by: name });
      await source.s3.delete(bucket, `${name}/removed`, { versionId: removed });
      await source.mark(bucket, `${name}/hidden`);
    };

    for (const site of [source, target]) await site.makeBucket(bucket);
    const arn = await source.addTarget(bucket, link.address);
    await source.setRules(bucket, { arn, id: 'everything' });
    await changeOffline('minio');
    await first.end('SIGKILL');

    await using mts = await ServerProcess.start(drives, ENV, { port });
    await expect.poll(() => source.targets(bucket), WAIT).toMatchObject([{ online: false, backlog: { count: 4 } }]);
    link.isDown = false;
    await converged();
    expect(await target.keys(bucket)).toEqual(['minio/new', 'minio/tagged']);

    expect(await mc('ls', `src/${bucket}`)).toContain('everything');
    const remoteUrl = `${link.address.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`)}/${bucket}`;
    await mc('update', `src/${bucket}`, '--id', 'everything', '--remote-bucket', remoteUrl, '--bandwidth', '2G');
    expect(await mc('status', `src/${bucket}`)).toContain(new URL(link.address.url).host);
    await mc('resync', 'start', `src/${bucket}`, '--remote-bucket', arn);
    const resyncStatus = (): Promise<string> =>
      mc('resync', 'status', '--json', `src/${bucket}`, '--remote-bucket', arn);
    await expect.poll(resyncStatus, { ...WAIT, interval: 500 }).toContain('"Completed"');
    await changeOffline('mts');
    await mts.end();

    link.isDown = false;
    await first.start();
    await converged();
    expect(await target.keys(bucket)).toEqual(['minio/new', 'minio/tagged', 'mts/new', 'mts/tagged']);
    expect(await resyncStatus()).toContain('"Completed"');
  },
);
