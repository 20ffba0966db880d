/** The deletion of a null version on a target that shows little about its own copy. */
import { expect, it } from 'vitest';

import { msToNs } from '../../../src/shared/format/index.js';
import { deleteNullVersion } from '../../../src/server/replication/transfer/null-version.js';
import { answer, withServer, type Reply } from '../../support/doubles/fake-server.js';

const DELETED_MS = Date.parse('2026-01-01T00:00:00.500Z');
const listing = (...offsetsMs: number[]): string =>
  `<ListVersionsResult>${offsetsMs
    .map((ms) => `<LastModified>${new Date(DELETED_MS + ms).toISOString()}</LastModified>`)
    .map((time) => `<Version><Key>a/b</Key><VersionId>null</VersionId><Size>1</Size>${time}</Version>`)
    .join('')}</ListVersionsResult>`;
const LISTINGS = { denied: undefined, empty: listing(), earlier: listing(-1), later: listing(1) };

it.each([
  ['MinIO', 'original', 'denied', 'refused'],
  ['MinIO', 'original', 'empty', 'refused'],
  ['MinIO', 'original', 'later', 'kept'],
  ['MinIO', 'original', 'earlier', 'deleted'],
  ['MinIO', 'replica', 'denied', 'deleted'],
  ['MinIO', 'sealed', 'later', 'kept'],
  ['MinIO', 'sealed', 'denied', 'refused'],
  ['MinIO', 'sealed', 'earlier', 'deleted'],
  ['MinIO', 'unknown', 'denied', 'refused'],
  // mts compares the time of the deletion itself.
  ['mts', 'unknown', 'denied', 'deleted'],
] as const)(
  "a replicated deletion removes the target's null version only if that cannot be a later write: target %s, null version %s, listing %s",
  async (server, kind, shown, expected) => {
    const reply: Reply = (asked, response) => {
      const body = asked.method === 'GET' ? LISTINGS[shown] : '';
      const status = body === undefined ? 403 : asked.url.includes('versionId') && asked.method === 'HEAD' ? 404 : 200;
      answer(status, body, { server, 'last-modified': new Date(DELETED_MS).toUTCString() })(asked, response);
    };
    await withServer([reply], async (s3, asked) => {
      const head = await s3.head('bkt', 'a/b');
      const replica = { ...head, headers: { 'x-amz-replication-status': 'REPLICA' } };
      const found = kind === 'original' ? head : kind === 'replica' ? replica : kind;
      const destination = { s3, bucket: 'bkt', protocol: 'replica', signal: new AbortController().signal } as const;
      const outcome = await deleteNullVersion(
        { destination, key: 'a/b', isSite: false },
        found,
        msToNs(DELETED_MS),
      ).then(
        (isDeleted) => (isDeleted ? 'deleted' : 'kept'),
        (error: Error) => (error.message.includes('may be later than this deletion') ? 'refused' : error),
      );
      expect([outcome, asked.some(({ method }) => method === 'DELETE')]).toEqual([expected, expected === 'deleted']);
    });
  },
);

it.each([
  ['its own, written after the deleted one', {}, -5000, false],
  ['its own, written before the deleted one', {}, 0, true],
  ['a replica', { 'x-amz-replication-status': 'REPLICA' }, -5000, true],
])(
  "a replicated deletion keeps the target's null version only if the target wrote it after the deleted one: the version is %s",
  async (_, headers, writtenMs, isDeleted) => {
    const reply: Reply = (asked, response) => {
      const status = asked.url.includes('versionId') && asked.method === 'HEAD' ? 404 : 200;
      const shown = { server: 'MinIO', 'last-modified': new Date(DELETED_MS - 2000).toUTCString() };
      answer(status, '', shown)(asked, response);
    };
    await withServer([reply], async (s3, asked) => {
      const destination = { s3, bucket: 'bkt', protocol: 'replica', signal: new AbortController().signal } as const;
      const found = { ...(await s3.head('bkt', 'a/b')), headers };
      const subject = { destination, key: 'a/b', isSite: false };
      await deleteNullVersion(subject, found, msToNs(DELETED_MS), msToNs(DELETED_MS + writtenMs));
      expect(asked.some(({ method }) => method === 'DELETE')).toBe(isDeleted);
    });
  },
);
