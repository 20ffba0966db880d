import { describe, expect, it } from 'vitest';
import {
  lifecycleDocument,
  lifecycleFromJson,
  lifecycleJson,
  parseLifecycle,
} from '../../../src/shared/bucket/index.js';

const DAYS = '"Expiration": {"Days": 9}';
const ZERO_DATE = '"0001-01-01T00:00:00Z"';
const document = (members: string): string => `{"Rules": [{\n"ID": "r", "Status": "Enabled",\n${members}\n}]}`;

/** What `ilm rule export` prints after the rules were sent to a server. */
function exported(text: string): unknown {
  const sent = Buffer.from(lifecycleDocument(lifecycleFromJson(text)));
  return JSON.parse(JSON.stringify(lifecycleJson(parseLifecycle(sent))));
}

describe('lifecycle rules in JSON', () => {
  it('are exported as they were imported', () => {
    const tags = [
      { Key: 'a', Value: '1' },
      { Key: 'b<', Value: 'true' },
    ];
    const transitions = [30, 90].map((Days) => ({ Days, StorageClass: `T${Days}` }));
    const config = {
      Rules: [
        { ID: '7', Status: 'Enabled', Filter: { And: { Prefix: 'x/', Tags: tags } }, Expiration: { Days: 3 } },
        { ID: 'b', Status: 'Disabled', Filter: { Tag: tags[0] }, NoncurrentVersionExpiration: { NoncurrentDays: 1 } },
        { ID: 'c', Status: 'Enabled', Prefix: 'old/', Expiration: { Date: '2030-01-01T00:00:00Z' } },
        { ID: 'd', Status: 'Enabled', Filter: { ObjectSizeLessThan: 5 }, Transitions: transitions },
        { ID: 'e', Status: 'Enabled', Transition: { Days: 0, StorageClass: 'T' }, DelMarkerExpiration: { Days: 2 } },
        { ID: 'f', Status: 'Enabled', Expiration: { ExpiredObjectDeleteMarker: false } },
      ],
    };
    expect(exported(JSON.stringify(config))).toEqual(config);
  });

  it.each([
    [`"Filter": {"Prefix": null}, ${DAYS}`, { Expiration: { Days: 9 } }],
    [`"Filter": null, "Prefix": "", "Transition": {}, ${DAYS}`, { Expiration: { Days: 9 } }],
    ['"expiration": {"days": 9, "ExpiredObjectDeleteMarker": false}', { Expiration: { Days: 9 } }],
    [
      `"Expiration": {"Date": ${ZERO_DATE}, "Days": 0, "ExpiredObjectDeleteMarker": false},
       "Transition": {"Date": ${ZERO_DATE}, "Days": 0, "StorageClass": ""}, "AllVersionsExpiration": {},
       "AbortIncompleteMultipartUpload": {}, "NoncurrentVersionTransition": {"NoncurrentDays": 0},
       "NoncurrentVersionExpiration": {"NoncurrentDays": 0, "NewerNoncurrentVersions": 2}`,
      { NoncurrentVersionExpiration: { NewerNoncurrentVersions: 2 } },
    ],
    [
      `"Filter": {"And": {}, "Tag": {}, "Prefix": "a/", "ObjectSizeLessThan": 0}, ${DAYS}`,
      { Filter: { Prefix: 'a/' }, Expiration: { Days: 9 } },
    ],
    [
      `"Filter": {"And": {"Tags": [{"Key": "a", "Value": "b"}]}}, ${DAYS}`,
      { Filter: { Tag: { Key: 'a', Value: 'b' } }, Expiration: { Days: 9 } },
    ],
    [`"Prefix": "a/", "Filter": {"Prefix": ""}, ${DAYS}`, { Filter: { Prefix: 'a/' }, Expiration: { Days: 9 } }],
  ])('treat empty values as not set: %s', (members, rule) => {
    expect(exported(document(members))).toEqual({ Rules: [{ ID: 'r', Status: 'Enabled', ...rule }] });
  });

  it.each(['2030-01-02', '2030-01-02 00:00:00Z', '2030-01-02T00:00:00', '2030-01-02T01:00:00.000+0100'])(
    'accept midnight UTC in several date formats: %s',
    (date) => {
      const { rules } = lifecycleFromJson(document(`"Expiration": {"Date": "${date}"}`));
      expect(rules[0]?.expiration?.dateMs).toBe(Date.UTC(2030, 0, 2));
    },
  );

  it.each([
    [`"Filter": "tmp/", ${DAYS}`, 'line 3: Rules[0].Filter: expected an object, found a string'],
    [`"Filter": [], ${DAYS}`, 'line 3: Rules[0].Filter: expected an object, found a list'],
    [`"Filter": {"And": "a"}, ${DAYS}`, 'Rules[0].Filter.And: expected an object'],
    [`"Filter": {"Prefix": ["a"]}, ${DAYS}`, 'Rules[0].Filter.Prefix: expected a string, found a list'],
    [`"Filter": {"Prefix": "a\\u0001"}, ${DAYS}`, 'Rules[0].Filter.Prefix: contains a control character'],
    [`"Filter": {"Prefx": "a"}, ${DAYS}`, 'line 3: Rules[0].Filter.Prefx: unknown field; did you mean "Prefix"?'],
    [`"Filter": {"Tags": []}, ${DAYS}`, 'Rules[0].Filter.Tags: unknown field; did you mean "Tag"?'],
    [`"Filter": {"Tag": {"Value": "v"}}, ${DAYS}`, 'line 1: Rules[0]: A Tag needs a Key'],
    [
      `"Filter": {"Prefix": "a", "ObjectSizeLessThan": 1}, ${DAYS}`,
      'line 3: Rules[0].Filter: A Filter can have only one',
    ],
    [`"Prefix": "a", "Filter": {"Prefix": "b"}, ${DAYS}`, 'Prefix may be given only once'],
    ['"Expiration": {"Days": "9"}', 'Rules[0].Expiration.Days: expected a number, found a string'],
    ['"Expiration": {"Days": -1}', 'Rules[0].Expiration.Days: expected a value >=0'],
    ['"Expiration": {"Date": "2030-02-31"}', 'line 3: Rules[0].Expiration.Date: Date must be in ISO 8601 format'],
    [`"Expiration": {"Date": ${ZERO_DATE}}`, 'Rules[0]: At least one action'],
    ['"NoncurrentVersionExpiration": {"NoncurrentDays": 1, "NewerVersions": 5}', 'NewerVersions: unknown field'],
    ['"AllVersionsExpiration": {"Days": 1}', 'Rules[0].AllVersionsExpiration: not supported'],
  ])('are refused with the line and path: %s', (members, message) => {
    expect(() => lifecycleFromJson(document(members))).toThrow(message);
  });
});
