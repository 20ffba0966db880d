import { describe, expect, it } from 'vitest';

import {
  notificationDocument,
  notificationRules,
  parseNotification,
  targetsOf,
} from '../../../src/shared/bucket/index.js';

const rule = (inner: string, queue = 'arn:minio:sqs::primary:webhook'): string =>
  `<QueueConfiguration>${inner}<Queue>${queue}</Queue></QueueConfiguration>`;
const document = (...rules: readonly string[]): Buffer =>
  Buffer.from(`<NotificationConfiguration>${rules.join('')}</NotificationConfiguration>`);
const filter = (...rules: readonly (readonly [name: string, value: string])[]): string =>
  `<Filter><S3Key>${rules.map(([name, value]) => `<FilterRule><Name>${name}</Name><Value>${value}</Value></FilterRule>`).join('')}</S3Key></Filter>`;
const PUT = '<Event>s3:ObjectCreated:Put</Event>';

describe('a notification configuration', () => {
  const rules = parseNotification(
    document(
      rule(`<Id>1</Id>${filter(['prefix', 'photos/'], ['suffix', '.jpg'])}<Event>s3:ObjectCreated:*</Event>`),
      rule('<Event>s3:ObjectRemoved:Delete</Event>', 'arn:minio:sqs:us-east-1:audit:kafka'),
      rule(`${filter(['prefix', 'a*c/'])}${PUT}`, 'arn:minio:sqs::_:redis'),
      rule(`${filter(['suffix', '/x'])}${PUT}${PUT.replace('Put', 'Copy')}`),
    ),
  );

  it.each([
    ['s3:ObjectCreated:Copy', 'photos/1.jpg', ['primary:webhook']],
    ['s3:ObjectCreated:Put', 'photos/1.png', []],
    ['s3:ObjectCreated:Put', 'abbc/photos/x', ['_:redis', 'primary:webhook']],
    ['s3:ObjectRemoved:Delete', 'anything', ['audit:kafka']],
    ['s3:ObjectRemoved:DeleteMarkerCreated', 'anything', []],
    ['s3:ObjectAccessed:Get', 'photos/1.jpg', []],
  ] as const)('sends the event %s for the key %s to the targets %j', (event, key, targets) => {
    expect(targetsOf(rules, event, key)).toEqual(targets);
  });

  it('is written as it was read', () => {
    expect(parseNotification(Buffer.from(notificationDocument(rules, 'us-east-1')), 'us-east-1')).toEqual(rules);
    expect(notificationDocument([], '')).toMatch(/<NotificationConfiguration[^>]*><\/NotificationConfiguration>$/);
  });

  it.each([
    ['no event', rule('')],
    ['an event that there is not', rule('<Event>s3:ObjectCreated:Upload</Event>')],
    ['a duplicate event type', rule(PUT + PUT)],
    ['a rule twice', rule(PUT) + rule(PUT)],
    ['another filter', rule(filter(['infix', 'a']) + PUT)],
    ['two prefixes', rule(filter(['prefix', 'a'], ['prefix', 'b']) + PUT)],
    ['a prefix that no key has', rule(filter(['prefix', '../a']) + PUT)],
    ['no ARN', rule(PUT, 'primary')],
    ['another region', rule(PUT, 'arn:minio:sqs:eu-west-1:primary:webhook')],
    ['a topic', `<TopicConfiguration>${PUT}<Topic>arn:aws:sns:a:b:c</Topic></TopicConfiguration>`],
  ])('is refused with a message if a rule has an invalid event, filter or target, or is repeated: %s', (_, entries) => {
    expect(() => parseNotification(document(entries), 'us-east-1')).toThrow(/[a-z]+ .*\.$/s);
  });

  it('applies its other rules if MinIO stored one that matches no key or names an unknown event', () => {
    const stored = document(
      rule(filter(['prefix', './logs/']) + PUT),
      rule('<Event>s3:ObjectMoved:*</Event>'),
      rule(PUT, 'arn:minio:sqs::other:webhook'),
    );
    const found = notificationRules({ documents: new Map([['NotificationConfigXML', stored]]) });
    expect(targetsOf(found, 's3:ObjectCreated:Put', 'logs/1')).toEqual(['other:webhook']);
  });

  it('reports a duplicate rule with the message that mc matches', () => {
    expect(() => parseNotification(document(rule(PUT) + rule(PUT)), '')).toThrow(
      'An object key name filtering rule defined with overlapping prefixes, overlapping suffixes, or overlapping combinations of prefixes and suffixes for the same event types',
    );
  });
});
