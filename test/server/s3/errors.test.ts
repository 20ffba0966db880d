import { describe, expect, it } from 'vitest';
import { StorageError } from '../../../src/shared/base/index.js';
import { S3Error, reasonsOf, toS3Error } from '../../../src/server/s3/errors.js';

describe('errors', () => {
  it('of the store get their S3 code and status', () => {
    const codes = (
      [
        'bucket-not-found',
        'object-not-found',
        'read-quorum',
        'write-quorum',
        'storage-full',
        'size-mismatch',
        'drive-faulty',
      ] as const
    ).map((code) => {
      const { code: s3Code, status } = toS3Error(new StorageError(code, 'inner words'));
      return [s3Code, status];
    });
    expect(codes).toEqual([
      ['NoSuchBucket', 404],
      ['NoSuchKey', 404],
      ['SlowDownRead', 503],
      ['SlowDownWrite', 503],
      ['XMinioStorageFull', 507],
      ['IncompleteBody', 400],
      ['InternalError', 500],
    ]);
  });

  it('that have an S3 error as a nested cause are reported as that S3 error', () => {
    const own = new S3Error('BadDigest');
    expect(
      toS3Error(new StorageError('aborted', 'the body failed', { cause: new Error('reader', { cause: own }) })),
    ).toBe(own);
  });

  it('that are unexpected reveal no internal details', () => {
    const error = toS3Error(new TypeError('secret internals'));
    expect([error.code, error.status, error.message.includes('secret')]).toEqual(['InternalError', 500, false]);
  });

  it('whose chain of causes is cyclic become InternalError, without an endless loop', () => {
    const loop = new Error('loop');
    loop.cause = loop;
    expect(toS3Error(loop).code).toBe('InternalError');
  });

  it("about a missing quorum log each drive's error once", () => {
    const away = [1, 2].map(() => new StorageError('drive-not-found', 'The drive is offline'));
    const cause = new AggregateError([...away, new StorageError('metadata-corrupt', 'xl.meta of a is cut short')]);
    expect(reasonsOf(new StorageError('write-quorum', 'Writing a reached 1 of 4 drives', { cause }))).toBe(
      'Writing a reached 1 of 4 drives: The drive is offline; xl.meta of a is cut short',
    );
    expect(reasonsOf(new StorageError('write-quorum', 'Nothing more', { cause: new AggregateError([]) }))).toBe(
      'Nothing more',
    );
  });
});
