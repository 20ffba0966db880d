import { expect, it } from 'vitest';

import { RecentLog } from '../../../src/server/admin/index.js';
import { sanitize, SystemClock } from '../../../src/shared/base/index.js';
import { auditRecord } from '../../../src/server/events/index.js';
import { humanLog, jsonLog } from '../../../src/server/main/process/logs.js';

it.each([
  'LDAPPassword=hunter2',
  'a=1&LDAP%50assword=hu"nt?er,hunter2&b=2',
  'POST /?WebIdentityToken=hunter2&WebIdentityAccessToken=hunter2&Token=hunter2 failed',
  'https://app/?next=https://s3/b/k?X-Amz-Signature=hunter2&x-amz-security-token=hunter2',
  'Signature=hunter2&X-Amz-Server-Side-Encryption-Customer-Key=hunter2',
  'amqp://events:hun@ter2hunter2@broker/',
  'host=db password=hunter2 user=mts',
])('sanitizing redacts the secret in %s', (text) => {
  expect(sanitize(text)).not.toContain('hunter2');
  expect(sanitize(sanitize(text))).toBe(sanitize(text));
});

it('sanitizing keeps what is not secret', () => {
  const text = 'GET http://s3:9000/b/token=a@b?continuation-token=1&TokenRevokeType=app&LDAPUsername=zoë';
  expect(sanitize(text)).toBe(text);
});

it('sanitizing escapes line breaks, terminal codes and direction overrides', () => {
  expect(sanitize('a\nb\r\u001b[2J\u009b\u2028\u202e')).toBe('a\\nb\\r\\u001b[2J\\u009b\\u2028\\u202e');
});

it('sanitizing gives every log destination one line without secrets', () => {
  const lines: string[] = [];
  const kept = new RecentLog(
    humanLog((line) => lines.push(line), false),
    new SystemClock(),
  );
  const json = jsonLog({ write: (text) => lines.push(text.trimEnd()) }, false);
  for (const log of [kept, json])
    log.warn('refused\nERROR /?Token=hunter2', {
      cause: new Error('a\u001b /?Signature=hunter2'),
      password: 'hunter2',
    });
  lines.push(...kept.last(1).flatMap(({ message, fields }) => [message, ...Object.values(fields).map(String)]));
  expect(lines).toHaveLength(5);
  for (const line of lines) expect(line).not.toMatch(/hunter2|\p{Cc}/u);
});

it('sanitizing keeps credentials out of audit records, and object names exact', () => {
  const record = auditRecord({
    name: 'GetObject',
    key: 'a\nb',
    id: '1',
    url: '/b/a%0Ab?LDAPUsername=anna&LDAPPassword=hunter2',
    headers: { authorization: 'Bearer hunter2', cookie: 'hunter2', referer: 'http://s3/b/k?Signature=hunter2' },
    address: '192.0.2.1',
    status: 200,
    answerHeaders: { 'set-cookie': 'hunter2' },
    receivedBytes: 0,
    sentBytes: 0,
    startedMs: 0,
    durationMs: 1,
    firstByteMs: undefined,
  });
  expect(JSON.stringify(record)).not.toContain('hunter2');
  expect(record).toMatchObject({ api: { object: 'a\nb' }, requestQuery: { LDAPUsername: 'anna' } });
});
