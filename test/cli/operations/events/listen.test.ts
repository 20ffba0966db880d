import { describe, expect, it } from 'vitest';

import { parseEvents } from '../../../../src/cli/operations/events/listen.js';

describe('event records from servers', () => {
  it.each([
    ['a/b+c%20.txt', 'a/b+c%20.txt'],
    ['100%', '100%'],
    ['a%2Fb+c', 'a/b c'],
    ['a%2Fb%zz', 'a%2Fb%zz'],
  ])('give the right object key, whether or not the server has URL-encoded it: %j', (reported, key) => {
    const record = {
      eventName: 's3:ObjectCreated:Put',
      eventTime: '2026-01-02T03:04:05.678Z',
      s3: { bucket: { name: 'b' }, object: { key: reported, size: 5 } },
      source: { host: '127.0.0.1' },
    };
    expect(parseEvents(JSON.stringify({ Records: [record] }))).toEqual([
      {
        name: 's3:ObjectCreated:Put',
        time: '2026-01-02T03:04:05.678Z',
        bucket: 'b',
        key,
        sizeBytes: 5,
        source: { host: '127.0.0.1' },
      },
    ]);
  });

  it.each(['', ' ', '{"Records":null}', 'broken', '{"Records":[{}]}', 'null', '[]'])(
    'are ignored if they are empty or malformed: %j',
    (line) => {
      expect(parseEvents(line)).toEqual([]);
    },
  );
});
