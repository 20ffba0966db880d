/** SFTP requests that would replace or remove the wrong thing. */
import { expect, it } from 'vitest';

import { Session, startSftp, statusOf } from '../../support/servers/sftp-fixture.js';

it('the SFTP server refuses invalid operations, such as removing a non-empty directory or renaming one onto another, and leaves the files unchanged', async () => {
  const session = await Session.open(await startSftp());
  const files = ['docs/one/a', 'docs/two/a'];
  for (const path of files) await session.call('writeFile', path, path);
  const [reading, writing] = [await session.openFile('docs/one/a', 'r'), await session.openFile('docs/two/a', 'w')];
  for (const [expected, method, ...args] of [
    ['failure', 'rmdir', '/'],
    ['failure', 'mkdir', '/'],
    ['failure', 'rmdir', 'docs/one'],
    ['failure', 'rename', 'docs/one', 'docs/two'],
    ['failure', 'unlink', 'docs/two/a'],
    ['failure', 'unlink', 'docs/one/a/'],
    ['failure', 'unlink', 'docs/one/a\0b'],
    ['failure', 'readdir', reading],
    ['failure', 'fstat', Buffer.from('unknown')],
    ['ok', 'ext_openssh_rename', 'docs/one/a', 'docs/one/a'],
  ] as const)
    expect.soft(await session.status(method, ...args), JSON.stringify([method, args])).toBe(expected);
  expect(await statusOf(session.write(reading, 0, 'x'))).toBe('failure');
  expect(await statusOf(session.read(writing, 0, 1))).toBe('unsupported');
  expect(await Promise.all(files.map((path) => session.text(path)))).toEqual(files);
});
