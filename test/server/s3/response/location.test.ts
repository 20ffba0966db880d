import { expect, it } from 'vitest';
import { objectLocation } from '../../../../src/server/s3/response/location.js';
import { parseTarget } from '../../../../src/server/s3/request/query.js';
import type { MessageHead } from '../../../../src/server/s3/request/request.js';

it.each([
  [{}, 'http'],
  [{ 'x-forwarded-proto': 'https' }, 'https'],
  [{ 'x-forwarded-proto': 'HTTPS, http' }, 'https'],
  [{ 'x-forwarded-scheme': 'https' }, 'https'],
  [{ forwarded: 'for=192.0.2.7;host=s3.example.com;proto=https, for=192.0.2.8;proto=http' }, 'https'],
  [{ 'x-forwarded-proto': 'javascript' }, 'http'],
])(
  'the location of an object is the URL that the client used, also behind a proxy that terminates TLS: %j',
  (reported, scheme) => {
    const message = {
      headers: { host: 's3.example.com', ...reported },
      rawHeaders: [],
      socket: {},
    } as unknown as MessageHead;
    expect(objectLocation({ message, method: 'PUT', target: parseTarget('/photos/a%20b') })).toBe(
      `${scheme}://s3.example.com/photos/a%20b`,
    );
  },
);
