import { expect, test } from 'vitest';
import { UsageError } from '../../../src/shared/base/index.js';
import { S3Error } from '../../../src/shared/client/index.js';
import type { Listed } from '../../../src/cli/operations/index.js';
import { Failure, failureObject, failureSentence } from '../../../src/cli/framework/command/failure.js';
import { listingLine, listingObject } from '../../../src/cli/views/objects/listing.js';
import {
  formatListingSize,
  formatPreciseSize,
  formatSize,
  formatTightSize,
} from '../../../src/cli/views/output/size.js';
import { renderTable } from '../../../src/cli/views/output/table.js';
import { loadPalette } from '../../../src/cli/views/output/terminal.js';
import { formatJsonTime, formatLongDuration, formatTime } from '../../../src/cli/views/output/time.js';

test.each([
  [0, '0 B'],
  [12, '12 B'],
  [1023, '1023 B'],
  [1024, '1.0 KiB'],
  [2929, '2.9 KiB'],
  [10_239, '10 KiB'],
  [20_000_000, '19 MiB'],
  [5 * 1024 ** 4, '5.0 TiB'],
])('%i bytes are shown as %s', (bytes, text) => {
  expect(formatSize(bytes)).toBe(text);
  expect(formatTightSize(bytes)).toBe(text.replace(' ', ''));
});

test('sizes are padded to a fixed width in listings, and have two decimals in the precise format unless they are in bytes', () => {
  expect(formatListingSize(12)).toBe('   12B');
  expect(formatPreciseSize(20_008_000)).toBe('19.08 MiB');
  expect(formatPreciseSize(12)).toBe('12 B');
});

test('times in JSON have no trailing zeros', () => {
  expect(formatJsonTime(new Date('2026-11-22T18:55:35.940Z'))).toBe('2026-11-22T18:55:35.94Z');
  expect(formatJsonTime(new Date('2026-11-22T18:55:30.000Z'))).toBe('2026-11-22T18:55:30Z');
});

test('a long duration is written from its largest nonzero unit down to seconds', () => {
  expect(formatLongDuration(604_800_000)).toBe('7 days 0 hours 0 minutes 0 seconds');
  expect(formatLongDuration(3_661_000)).toBe('1 hour 1 minute 1 second');
});

const entry: Listed = {
  type: 'file',
  name: 'o.txt',
  key: 'o.txt',
  bucket: 'b',
  sizeBytes: 6,
  modifiedAt: new Date('2026-11-22T18:55:35Z'),
  etag: 'e',
  storageClass: 'STANDARD',
  versionOrdinal: 1,
};

test('a row of ls shows the storage class, and for a version also its ID, its number and whether it is a delete marker', async () => {
  const paint = await loadPalette(false);
  const clock = (): string => 'T';
  expect(listingLine(entry, paint, clock)).toBe('[T]     6B STANDARD o.txt');
  expect(listingLine({ ...entry, versionId: 'vid', versionOrdinal: 4, isDeleteMarker: true }, paint, clock)).toBe(
    '[T]     6B STANDARD vid v4 DEL o.txt',
  );
  expect(JSON.stringify(listingObject(entry, 'http://h/b/'))).toBe(
    '{"status":"success","type":"file","lastModified":"2026-11-22T18:55:35Z","size":6,"key":"o.txt","etag":"e","url":"http://h/b/","versionOrdinal":1,"storageClass":"STANDARD"}',
  );
});

const fields = {
  Code: 'NoSuchBucket',
  Message: 'The specified bucket does not exist',
  BucketName: 'b',
  Key: '',
  Resource: '',
  RequestID: '',
  HostID: '',
  Region: '',
  Server: '',
};

test('a failure reports what failed and why, as text and as an object', () => {
  const failure = new Failure('Unable to list folder.', new S3Error(404, fields));
  expect(failureSentence(failure)).toBe('Unable to list folder. Bucket `b` does not exist.');
  expect(failureObject(failure, 'error')).toEqual({
    status: 'error',
    error: {
      message: 'Unable to list folder.',
      cause: { message: 'Bucket `b` does not exist.', error: { Bucket: 'b' } },
      type: 'error',
    },
  });
});

test("an error about a missing bucket shows the server's message if the response has no bucket name", () => {
  const error = new S3Error(404, { ...fields, BucketName: '', Message: 'There is no bucket b.' });
  expect(failureSentence(error)).toBe('There is no bucket b.');
});

test('a usage error shows its hint', () => {
  expect(failureSentence(new UsageError('Invalid alias `1`.', 'Use letters.'))).toBe('Invalid alias `1`. Use letters.');
});

test('the error for a missing file names the file', () => {
  const error = Object.assign(new Error('ENOENT: x'), { code: 'ENOENT', path: '/x' });
  expect(failureSentence(new Failure('Unable to read from `x`.', error))).toBe(
    'Unable to read from `x`. Requested path `/x` not found.',
  );
});

test('tables are drawn with the same borders as in mc', async () => {
  expect(await renderTable(['A', 'B'], [['1', '22']])).toBe('┌───┬────┐\n│ A │ B  │\n│ 1 │ 22 │\n└───┴────┘');
});

test('a time in the year 1, which servers send for an unknown date, is printed with the year 0001', () => {
  expect(formatTime(new Date('0001-01-02T12:00:00Z'))).toMatch(/^0001-01-0\d /);
});
