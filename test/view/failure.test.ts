import { expect, it } from 'vitest';
import { failureSentence } from '../../src/view/cli/failure.js';

it.each([
  [{ code: 'ENOSPC' }, 'The disk is full: free some space or inodes.'],
  [
    { code: 'EROFS', path: '/mnt/a' },
    'The file system of `/mnt/a` can only be read: mount it writable, or write elsewhere.',
  ],
  [{ code: 'EACCES', path: '/mnt/a' }, 'Insufficient permissions to access this path `/mnt/a`.'],
  [{ code: 'EIO' }, 'EIO: as the system says it.'],
])('a failed file call says what to do: %o', (facts, sentence) => {
  const error = Object.assign(new Error(`${facts.code}: as the system says it`), facts);
  expect(failureSentence(error)).toBe(sentence);
});
