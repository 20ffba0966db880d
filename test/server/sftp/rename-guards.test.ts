/** A rename copies and then deletes under a lock, so it must detect both a replaced source and a lost lock. */
import { afterEach, expect, it, vi } from 'vitest';

import { StorageError } from '../../../src/shared/base/index.js';
import { LocalLocker } from '../../../src/engine/cluster/index.js';
import { S3Calls } from '../../../src/server/sftp/files/s3-calls.js';
import { ROOT, type AccessServer } from '../../support/servers/access-fixture.js';
import { Session, startSftp } from '../../support/servers/sftp-fixture.js';
import { heldLock } from '../../support/doubles/held-lock.js';

afterEach(() => void vi.restoreAllMocks());

function replaceBeforeCopy(server: AccessServer): void {
  const call = Reflect.get(S3Calls.prototype, 'call');
  vi.spyOn(S3Calls.prototype, 'call').mockImplementation(async function (this: S3Calls, ...request) {
    if (request[0] === 'PUT') await server.status(ROOT, 'PUT', '/docs/a', { body: 'new' });
    return call.apply(this, request);
  });
}

function loseLock(): void {
  vi.spyOn(LocalLocker.prototype, 'acquire').mockImplementation((names) => {
    const check = (): void => {
      if (names.some((name) => name.includes('sftp-rename')))
        throw new StorageError('write-quorum', 'the lock was lost');
    };
    return Promise.resolve(heldLock({ check }));
  });
}

it.each([
  ['does not copy a source that was replaced', replaceBeforeCopy, ['a']],
  ['does not delete its source after losing its lock', loseLock, ['a', 'b']],
])('an SFTP rename that is disturbed midway fails without losing data: it %s', async (_title, disturb, names) => {
  const server = await startSftp();
  await server.status(ROOT, 'PUT', '/docs/a', { body: 'old' });
  const session = await Session.open(server);
  disturb(server);
  expect([await session.status('rename', 'docs/a', 'docs/b'), await session.names('docs')]).toEqual(['failure', names]);
  vi.restoreAllMocks();
  expect(await session.status('rename', 'docs/a', 'docs/c')).toBe('ok');
});
