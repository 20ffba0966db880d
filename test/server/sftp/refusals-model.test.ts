// @module-tag long
/**
 * Random uploads to upload-only folders while quotas, policies and folders change. A model predicts which request is
 * refused. That must never be the request that closes the file, because curl, Paramiko and sshfs ignore its status.
 */
import { createHash } from 'node:crypto';
import { ListObjectsV2Command } from '@aws-sdk/client-s3';
import type { Stats } from 'ssh2';
import { expect, it } from 'vitest';

import { patterned } from '../../support/clients/tree.js';
import { generator } from '../../support/fuzzing.js';
import { policyOf, ROOT } from '../../support/servers/access-fixture.js';
import { MIB, Session, startSftp, statusOf } from '../../support/servers/sftp-fixture.js';
import { scaled } from '../../support/soak.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from({ length: scaled(1, 100) }, (_, index) => FIRST_SEED + index);
/** The folder `named` appears in the user's policy, so it exists even when it is empty. */
const FOLDERS = ['inbox', 'in', 'named'];
const WRITING = { Effect: 'Allow', Action: 's3:PutObject', Resource: ['arn:aws:s3:::*', 'arn:aws:s3:::d*/named/*'] };
const DENIAL = { Effect: 'Deny', Action: 's3:PutObject', Resource: 'arn:aws:s3:::docs/*' };
const EMPTY = Buffer.alloc(0);

class Model {
  readonly objects = new Map<string, Buffer>();
  quota = 100 * MIB;
  isUserDenied = false;
  isBucketDenied = false;

  get used(): number {
    return [...this.objects.values()].reduce((sum, { length }) => sum + length, 0);
  }

  keysIn(folder: string): string[] {
    return [...this.objects.keys()].filter((key) => key.startsWith(`${folder}/`));
  }

  isFolder(name: string): boolean {
    return name === 'named' || this.keysIn(name).length > 0;
  }

  /** The status of a request that takes an upload to this size. */
  status(key: string, size: number): string {
    if (this.isUserDenied || this.isBucketDenied) return 'denied';
    return this.used - (this.objects.get(key)?.length ?? 0) + size > this.quota ? 'failure' : 'ok';
  }
}

it.each(SEEDS)(
  'the SFTP server either refuses an upload before the client closes the file, or stores it, seed %i',
  { timeout: 600_000 },
  async (seed) => {
    const server = await startSftp();
    const [partner, root] = [
      await Session.open(server, await server.addUser('ada', WRITING)),
      await Session.open(server),
    ];
    const [model, next, s3] = [new Model(), generator(seed), server.s3()];
    const below = (count: number): number => Math.floor(next() * count);
    const pick = <T>(items: readonly T[]): T => items[below(items.length)]!;

    async function setQuota(free: number): Promise<void> {
      model.quota = Math.max(model.used + free, 1);
      await server.admin('PUT', 'set-bucket-quota?bucket=docs', { quota: model.quota, quotatype: 'hard' });
    }
    async function denyUser(isDenied: boolean): Promise<void> {
      model.isUserDenied = isDenied;
      await server.admin('PUT', 'add-canned-policy?name=ada', policyOf(WRITING, ...(isDenied ? [DENIAL] : [])));
    }
    async function denyBucket(isDenied: boolean): Promise<void> {
      model.isBucketDenied = isDenied;
      const body = JSON.stringify(policyOf({ ...DENIAL, Principal: '*' }));
      await server.status(ROOT, isDenied ? 'PUT' : 'DELETE', '/docs?policy', isDenied ? { body } : {});
    }
    const tighten = (): Promise<void> => setQuota(pick([-1, 0, 1, 900, 30_000, MIB + 900]));
    async function change(): Promise<void> {
      if (below(4) === 0) await pick([tighten, tighten, () => denyUser(true), () => denyBucket(true)])();
    }

    /** Uploads a file with gaps between its writes. Returns true if the file is stored. */
    async function upload(key: string): Promise<boolean> {
      await change();
      const opening = partner.openFile(`docs/${key}`, 'w');
      let [bytes, status] = [EMPTY, model.status(key, 0)];
      expect(await statusOf(opening), `open ${key}`).toBe(status);
      if (status !== 'ok') return false;
      const handle = await opening;
      for (let left = below(4); left > 0 && status === 'ok'; left--) {
        await change();
        const data = patterned(pick([0, 1, 900, 900, 30_000, MIB]), below(1e9));
        bytes = Buffer.concat([bytes, Buffer.alloc(pick([0, 0, 0, 1, 300_000])), data]);
        const size = bytes.length;
        const request =
          data.length > 0
            ? partner.write(handle, size - data.length, data)
            : partner.call('fsetstat', handle, { size });
        expect(await statusOf(request), `grow ${key} to ${size}`).toBe((status = model.status(key, size)));
      }
      expect(await partner.status('close', handle), `close ${key}`).toBe(status);
      if (status === 'ok') model.objects.set(key, bytes);
      return status === 'ok';
    }

    const steps: Record<string, (folder: string, key: string) => Promise<unknown>> = {
      upload: (_, key) => upload(key),
      /** Stats the folder and then uploads into it, as the sftp command `put FILE FOLDER` does. */
      async drop(folder, key) {
        const found = await partner.call<Stats>('stat', `docs/${folder}`).catch(() => undefined);
        expect(found?.isDirectory() === true, `stat ${folder}`).toBe(model.isFolder(folder));
        if (found && (await upload(key)) && folder !== 'named') model.objects.set(`${folder}/`, EMPTY);
        await partner.call('stat', 'docs');
      },
      async uploadToFolderName(folder) {
        if (model.isFolder(folder)) expect(await partner.status('open', `docs/${folder}`, 'w')).toBe('failure');
      },
      async uploadToLongName(folder) {
        expect(await partner.status('open', `docs/${folder}/${'n'.repeat(256)}`, 'w')).toBe('failure');
      },
      async collect(folder, key) {
        if (!model.objects.delete(key)) return;
        await root.call('unlink', `docs/${key}`);
        if (model.keysIn(folder).length === 0) model.objects.set(`${folder}/`, EMPTY);
      },
      async collectThroughS3(folder) {
        for (const key of model.keysIn(folder).filter(() => below(3) > 0)) {
          await server.status(ROOT, 'DELETE', `/docs/${key}`);
          model.objects.delete(key);
        }
      },
    };
    for (let count = 0; count < scaled(50, 110); count++) {
      if (model.quota - model.used !== 20 * MIB) await setQuota(20 * MIB);
      if (model.isUserDenied) await denyUser(false);
      if (model.isBucketDenied) await denyBucket(false);
      const [name, folder] = [pick(['upload', 'upload', 'drop', ...Object.keys(steps)]), pick(FOLDERS)];
      await steps[name]!(folder, `${folder}/${pick(['a', 'b.csv'])}`);
      const { Contents = [] } = await s3.send(new ListObjectsV2Command({ Bucket: 'docs' }));
      expect(new Map(Contents.map(({ Key, ETag }) => [Key, ETag])), `step ${count}: ${name}`).toEqual(
        new Map([...model.objects].map(([key, bytes]) => [key, `"${createHash('md5').update(bytes).digest('hex')}"`])),
      );
    }
  },
);
