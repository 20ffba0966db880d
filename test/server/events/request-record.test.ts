import { expect, it } from 'vitest';
import { auditRecord } from '../../../src/server/events/index.js';

it("an audit record has MinIO's field names", () => {
  const record = auditRecord({
    name: 'PutObject',
    bucket: 'photos',
    key: 'a b+ü.jpg',
    id: '1',
    url: '/photos/a%20b%2B%C3%BC.jpg?x-id=PutObject',
    headers: { host: 'localhost:9000', 'x-amz-date': '20260101T000000Z' },
    address: '127.0.0.1',
    status: 200,
    answerHeaders: { ETag: '"0123"', 'x-amz-version-id': 'a-version', 'x-amz-delete-marker': 'true', vary: 'Origin' },
    receivedBytes: 1,
    sentBytes: 0,
    startedMs: 0,
    durationMs: 1,
    firstByteMs: 1,
  });
  expect(record).toMatchObject({
    requestPath: '/photos/a b+ü.jpg',
    requestHost: 'localhost:9000',
    responseHeader: { ETag: '0123', 'x-amz-version-id': 'a-version', 'x-amz-delete-marker': 'true', Vary: 'Origin' },
  });
  expect((record as { requestHeader: object }).requestHeader).toEqual({ 'X-Amz-Date': '20260101T000000Z' });
});

it('a path that is not valid UTF-8 is recorded as it was sent', () => {
  const answered = { name: '', id: '1', headers: {}, address: '', status: 400, answerHeaders: {}, startedMs: 0 };
  const sizes = { receivedBytes: 0, sentBytes: 0, durationMs: 1, firstByteMs: undefined };
  expect(auditRecord({ ...answered, ...sizes, url: '/photos/%ff' })).toMatchObject({ requestPath: '/photos/%ff' });
});
