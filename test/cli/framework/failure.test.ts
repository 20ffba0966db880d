import { expect, it } from 'vitest';
import { UsageError } from '../../../src/shared/base/index.js';
import { Failure, failureSentence } from '../../../src/cli/framework/command/failure.js';

it.each([
  [{ code: 'ENOSPC' }, 'The disk is full: free some space or inodes.'],
  [{ code: 'EFBIG' }, 'The target file exceeds the size limit of its file system or of `ulimit -f`.'],
  [
    { code: 'EROFS', path: '/mnt/a' },
    '`/mnt/a` is on a read-only file system: remount it read-write or use another location.',
  ],
  [{ code: 'EACCES', path: '/mnt/a' }, 'Insufficient permissions to access this path `/mnt/a`.'],
  [{ code: 'EIO' }, 'EIO: as the system says it.'],
])('a failed file system call is explained in plain words, with a remedy if there is one: %o', (facts, sentence) => {
  const error = Object.assign(new Error(`${facts.code}: as the system says it`), facts);
  expect(failureSentence(error)).toBe(sentence);
});

it.each([
  ['mount the drive', 'Mount the drive.'],
  ['mts server --help lists the flags', 'mts server --help lists the flags.'],
  ['format.json is required', 'format.json is required.'],
])(
  'the hint of an error follows its message as a separate sentence, capitalized unless it starts with a command or file name: %s',
  (hint, sentence) => {
    const error = new UsageError('/mnt/a does not exist', hint);
    expect(failureSentence(error)).toBe(`/mnt/a does not exist. ${sentence}`);
    expect(failureSentence(new Failure('Unable to scan.', error))).toBe(
      `Unable to scan. /mnt/a does not exist. ${sentence}`,
    );
  },
);
