/** The permissions of users whose policy, policy attachment or group document was lost from all drives. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';

import { unshared } from '../../../src/engine/cluster/index.js';
import { Documents } from '../../../src/engine/store/documents.js';
import { createStore } from '../../../src/engine/store/index.js';
import { LossRecords, lossId } from '../../../src/engine/store/losses/records.js';
import { pathOf } from '../../../src/server/iam/accounts/documents.js';
import { Changes, Identities } from '../../../src/server/iam/index.js';
import { identityDocuments, IDENTITIES } from '../../../src/server/main/node/identities.js';
import { silentLog } from '../../../src/shared/base/index.js';
import { lossScene } from '../../engine/store/losses/scene.js';

const BLIND = unshared('only the test writes it');
const DENY = { Version: '2012-10-17', Statement: [{ Effect: 'Deny', Action: ['s3:*'], Resource: ['arn:aws:s3:::*'] }] };
const [POLICY, ATTACHMENT, GROUP] = [pathOf.policy('deny'), pathOf.attachedToUser('ann'), pathOf.group('staff')];

/** Ann has the policy `deny` and is in the group `staff`. Bob has neither. */
async function deployment() {
  const scene = await lossScene();
  const { context, paths } = scene.testSet;
  const documents = new Documents(scene.store);
  const stored = {
    [POLICY]: DENY,
    [ATTACHMENT]: { policy: 'deny,readwrite', updatedAt: '2025-01-02T03:04:05.678Z' },
    [GROUP]: { members: ['ann'] },
    [pathOf.attachedToGroup('staff')]: { policy: 'readonly' },
    ...Object.fromEntries(
      ['ann', 'bob'].map((name) => [pathOf.user(name), { credentials: { accessKey: name, secretKey: 'password' } }]),
    ),
  };
  for (const [path, document] of Object.entries(stored))
    await documents.write(IDENTITIES + path, Buffer.from(JSON.stringify(document)), BLIND);
  await scene.store.idle();
  const stops: (() => Promise<void>)[] = [];
  const erase = (path: string): void => {
    for (const drive of paths) rmSync(join(drive, '.minio.sys', IDENTITIES, path), { recursive: true, force: true });
  };
  const set = context.deployment.pools[0]!.sets[0]!;
  return {
    scene,
    set,
    documents,
    stored,
    erase,
    /**
     * Destroys a document and lets a heal record the loss. Then removes its remaining files, as replacing their drive
     * would.
     */
    async lose(path: string): Promise<void> {
      scene.destroy(IDENTITIES + path, '.minio.sys');
      await scene.store.reported.healNow(set, '.minio.sys', IDENTITIES + path);
      erase(path);
    },
    /** Starts another process on the same drives. */
    async start() {
      const { deployment: drives, locker, random } = context;
      const store = createStore({ deployment: drives, locker, random, clock: scene.clock, log: silentLog });
      const own = identityDocuments(new Documents(store), store.healing.losses.documents);
      const identities = new Identities(own, silentLog);
      stops.push(async () => {
        identities.close();
        await store.healing.close();
        await store.idle();
      });
      const directory = await identities.whole();
      const changes = new Changes({
        identities,
        documents: own,
        root: 'root',
        clock: scene.clock,
        exclusively: (work) => documents.locked('config/iam', work),
        refresh: () => Promise.resolve(),
        announce: () => Promise.resolve(),
      });
      const lossOf = (user: string): string | undefined =>
        directory.lossAffecting(user, [], directory.attachedTo(user, []));
      return { identities, changes, lossOf };
    },
    async [Symbol.asyncDispose](): Promise<void> {
      for (const stop of stops) await stop();
      await scene[Symbol.asyncDispose]();
    },
  };
}

it.each([POLICY, ATTACHMENT, GROUP])(
  'every process denies the users that the lost IAM document %s affects, until an operator acknowledges the loss',
  async (path) => {
    await using site = await deployment();
    const running = await site.start();
    await site.lose(path);
    await running.identities.learn([path]);
    const processes = [running, await site.start()];
    for (const { identities, lossOf } of processes) {
      await identities.refresh();
      // The members of a lost group are unknown.
      expect([lossOf('ann'), lossOf('bob')]).toEqual([path, path === GROUP ? path : undefined]);
    }
    await site.scene.losses.acknowledge(site.scene.records('open'));
    for (const { identities } of processes) await identities.learn([path]);
    for (const { lossOf } of [...processes, await site.start()]) expect(lossOf('ann')).toBeUndefined();
  },
);

it.each([POLICY, GROUP])(
  'the server keeps denying the affected users if an IAM document looks as if MinIO had deleted it, but other IAM documents still refer to it: %s',
  async (path) => {
    await using site = await deployment();
    site.scene.attributeToMinio(IDENTITIES + path, '.minio.sys');
    await site.lose(path);
    expect(site.scene.records('deleted')).toHaveLength(1);
    expect((await site.start()).lossOf('ann')).toBe(path);
  },
);

it('the server denies no user for a group that MinIO deleted while a drive was offline', async () => {
  await using site = await deployment();
  site.scene.attributeToMinio(IDENTITIES + GROUP, '.minio.sys');
  site.erase(pathOf.attachedToGroup('staff'));
  await site.lose(GROUP);
  expect((await site.start()).lossOf('ann')).toBeUndefined();
});

it.each(['remains', 'record'])(
  'the server denies no user for a group that mts created and MinIO deleted, whether the drives still hold remains of its documents or a record of their loss: %s',
  async (left) => {
    await using site = await deployment();
    for (const path of [pathOf.attachedToGroup('staff'), GROUP])
      if (left === 'record') await site.lose(path);
      else site.scene.destroy(IDENTITIES + path, '.minio.sys');
    const { lossOf } = await site.start();
    expect([lossOf('ann'), lossOf('bob')]).toEqual([undefined, undefined]);
  },
);

it('the server denies all users if a group document is lost through damage, even if the group has no policy', async () => {
  await using site = await deployment();
  site.erase(pathOf.attachedToGroup('staff'));
  for (const drive of site.scene.testSet.paths.slice(1))
    writeFileSync(join(drive, '.minio.sys', IDENTITIES, GROUP, 'xl.meta'), 'damaged');
  await site.scene.store.reported.healNow(site.set, '.minio.sys', IDENTITIES + GROUP);
  site.erase(GROUP);
  expect((await site.start()).lossOf('bob')).toBe(GROUP);
});

it.each(['before', 'after'])(
  'writing a lost policy attachment again ends the denial of its user, even if the attachment is removed later (the writing process started %s the loss)',
  async (when) => {
    await using site = await deployment();
    const early = await site.start();
    await site.lose(ATTACHMENT);
    const { changes } = when === 'before' ? early : await site.start();
    await changes.make((draft) => draft.write(ATTACHMENT, { policy: 'deny' }));
    await changes.make((draft) => draft.remove(ATTACHMENT));
    expect((await site.start()).lossOf('ann')).toBeUndefined();
  },
);

it.each(['before', 'after'])(
  'the server denies no user because of an attached policy that another server deleted %s this server started',
  async (when) => {
    await using site = await deployment();
    const early = await site.start();
    site.erase(POLICY);
    if (when === 'after') await early.identities.refresh();
    const { lossOf } = when === 'after' ? early : await site.start();
    expect([lossOf('ann'), await site.scene.listed()]).toEqual([undefined, []]);
  },
);

it('the server denies no user because of an attached policy that was deleted on purpose, for example by a peer site', async () => {
  await using site = await deployment();
  const { lossOf, changes } = await site.start();
  await changes.make((draft) => draft.remove(POLICY));
  expect([lossOf('ann'), (await site.start()).lossOf('ann')]).toEqual([undefined, undefined]);
});

it('a server that starts with an offline drive finds a lost policy attachment that release 0.5 recorded, without reading the records of unrelated losses', async () => {
  await using site = await deployment();
  const { context, faulty } = site.scene.testSet;
  await site.lose(ATTACHMENT);
  const records = new LossRecords(context, site.documents);
  const [id = ''] = site.scene.records('open');
  const record = (await records.read('open', id))!;
  const path = `mts/losses/open/${id}`;
  await site.documents.write(path, (await site.documents.read(path))!, BLIND);
  for (let number = 0; number < 20; number++)
    await records.write('open', { ...record, bucket: 'data', id: lossId('data', String(number), '', 0n) });
  faulty[0]!.misbehave('every', { fail: 'drive-not-found' }).pretend('offline');
  const read = vi.spyOn(LossRecords.prototype, 'read');
  const { lossOf } = await site.start();
  const unrelated = read.mock.calls.filter(([, one]) => one !== id && site.scene.records('open').includes(one));
  read.mockRestore();
  expect([lossOf('ann'), lossOf('bob'), unrelated]).toEqual([ATTACHMENT, undefined, []]);
});
