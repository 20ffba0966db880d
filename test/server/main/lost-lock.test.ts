/** Contract: a change of the server's configuration commits only while it holds the lock under which it read the old one. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';

import { StorageError } from '../../../src/shared/base/index.js';
import { writeZip } from '../../../src/shared/encoding/index.js';
import { LocalLocker } from '../../../src/engine/cluster/index.js';
import { runMts } from '../../support/clients/mts.js';
import { request } from '../../support/clients/requester.js';
import { AccessServer, ROOT } from '../../support/servers/access-fixture.js';
import { until } from '../../support/wait.js';
import { heldLock } from '../../support/doubles/held-lock.js';

interface Writer {
  /** The mts commands that prepare the case. The alias `t` is the tested server, and `r` is another server. */
  readonly given: readonly string[];
  readonly write: (server: AccessServer) => Promise<number>;
  /** `lock` and `document` are paths below `.minio.sys`. */
  readonly lock: string;
  readonly document: string;
}

afterEach(() => void vi.restoreAllMocks());

/** The lock is lost when the write of the document has begun, so that an earlier check is not enough. */
function loseLock({ lock, document }: Pick<Writer, 'lock' | 'document'>): void {
  const acquire = Reflect.get(LocalLocker.prototype, 'acquire');
  let isLost = false;
  vi.spyOn(LocalLocker.prototype, 'acquire').mockImplementation(async function (this: LocalLocker, names, ...more) {
    const held = await acquire.call(this, names, ...more);
    isLost ||= names.includes(`.minio.sys/${document}`);
    const check = (): void => {
      if (isLost && names.includes(`.minio.sys/${lock}`)) throw new StorageError('write-quorum', 'the lock was lost');
    };
    return heldLock({ check, release: () => held.release() });
  });
}

const admin =
  (...call: Parameters<AccessServer['admin']>): Writer['write'] =>
  async (server) =>
    (await server.admin(...call)).status;
const USER = {
  given: ['admin user add t alice alice-secret'],
  lock: 'config/iam',
  document: 'config/iam/users/alice/identity.json',
};
const SITE_USER = { ...USER, given: ['admin replicate add t r', ...USER.given] };
const disableUser = admin('PUT', 'set-user-status?accessKey=alice&status=disabled');

/** The primary site holds this lock while it numbers and applies a change. */
const COUNTER_LOCK = 'config/site-replication/mts/locks/standing';
const REPLICATED = ['mb --with-versioning t/docs r/docs', 'replicate add t/docs --remote-bucket r/docs'];

const WRITERS: Record<string, Writer> = {
  'a change of a user that is counted for other sites': {
    ...SITE_USER,
    write: disableUser,
    lock: COUNTER_LOCK,
  },
  'a change of a bucket that is counted for other sites': {
    given: ['admin replicate add t r', 'mb t/docs'],
    write: admin('PUT', 'set-bucket-quota?bucket=docs', '{"size":1000000,"quotatype":"hard"}'),
    lock: COUNTER_LOCK,
    document: 'buckets/docs/.metadata.bin',
  },
  'a removal of sites': {
    given: ['admin replicate add t r'],
    write: admin('PUT', 'site-replication/peer/remove', '{"all":true}'),
    lock: 'config/site-replication/mts/locks/membership',
    document: 'config/site-replication/state.json',
  },
  'the start of a resync': {
    given: REPLICATED,
    async write(server) {
      let status = 400;
      // The job of the first attempt refuses a second one until it ends.
      await until(async () => (status = await server.status(ROOT, 'PUT', '/docs?replication-reset=')) !== 400);
      return status;
    },
    lock: 'replication-resync/docs',
    document: 'buckets/docs/.replication/resync.bin',
  },
  'a change of a user': { ...USER, write: disableUser },
  'a change of a user of replicated sites': { ...SITE_USER, write: disableUser },
  'a removal of a user': { ...USER, write: admin('DELETE', 'remove-user?accessKey=alice') },
  'a change of settings': {
    given: [],
    write: admin('PUT', 'set-config-kv', 'api stale_uploads_expiry=12h'),
    lock: 'config',
    document: 'config/config.json',
  },
  'a change of replication rules': {
    given: REPLICATED,
    write: (server) => server.status(ROOT, 'DELETE', '/docs?replication='),
    lock: 'replication-configuration/docs',
    document: 'buckets/docs/.metadata.bin',
  },
  'a change of tiers': {
    given: [
      'mb r/warm',
      `ilm tier add s3 t WARM --endpoint REMOTE --bucket warm --access-key ${ROOT.accessKey} --secret-key ${ROOT.secretKey}`,
    ],
    write: admin('DELETE', 'tier/WARM'),
    lock: 'mts/tier-config',
    document: 'config/tier-config.bin',
  },
};

it.each(Object.entries(WRITERS))(
  'a write of a system document returns 503 and changes nothing if it has lost its lock: %s',
  async (_name, writer) => {
    const [server, remote] = [await AccessServer.start(), await AccessServer.start()];
    const aliasOf = ({ url }: AccessServer): string => url.replace('//', `//${ROOT.accessKey}:${ROOT.secretKey}@`);
    for (const line of writer.given) {
      const words = line.replace('REMOTE', remote.url).split(' ');
      const { code, stderr } = await runMts(words, { MC_HOST_t: aliasOf(server), MC_HOST_r: aliasOf(remote) });
      expect(code, stderr).toBe(0);
    }
    const path = join(server.drive, '.minio.sys', writer.document, 'xl.meta');
    const stored = (): string | undefined => (existsSync(path) ? readFileSync(path, 'hex') : undefined);
    const before = stored();

    loseLock(writer);
    expect(await writer.write(server)).toBe(503);
    expect(stored()).toBe(before);

    vi.restoreAllMocks();
    expect(await writer.write(server)).toBeLessThan(300);
    expect(stored()).not.toBe(before);
  },
);

it('the older import-iam call, which returns no report, says in its error how many entries failed after a lock was lost', async () => {
  const server = await AccessServer.start();
  const user = { secretKey: 'long-enough', status: 'enabled' };
  const policy = { Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action: 's3:GetObject', Resource: '*' }] };
  const files = Object.entries({ policies: { reads: policy }, users: { alice: user }, groups: { staff: {} } });
  const body = Buffer.from(
    writeZip(
      files.map(([kind, all]) => ({ name: `iam-assets/${kind}.json`, bytes: Buffer.from(JSON.stringify(all)) })),
    ),
  );
  loseLock(USER);
  const response = await request(server.port, {
    method: 'PUT',
    target: '/minio/admin/v3/import-iam',
    body,
    ...ROOT,
    timeMs: Date.now(),
  });
  expect(String(response.body)).toContain(
    '2 of 3 entries could not be imported. The first is alice: the lock was lost',
  );
});
