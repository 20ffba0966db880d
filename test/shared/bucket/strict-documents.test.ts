import { describe, expect, it } from 'vitest';
import * as bucket from '../../../src/shared/bucket/index.js';

/** `xml('A/B', 'x')` is `<A><B>x</B></A>`. */
const xml = (path: string, inner: string): string =>
  path.split('/').reduceRight((text, name) => `<${name}>${text}</${name}>`, inner);
const bytes = (path: string, inner: string): Buffer => Buffer.from(xml(path, inner));

const DAYS = xml('Expiration/Days', '1');
const lifecycle = (inner: string): Buffer => bytes('LifecycleConfiguration/Rule', xml('Status', 'Enabled') + inner);
const stored = (inner: string): readonly bucket.LifecycleRule[] =>
  bucket.bucketLifecycle({ documents: new Map([['LifecycleConfigXML', lifecycle(inner)]]) })?.rules ?? [];
const dueIn = (rules: readonly bucket.LifecycleRule[]): number =>
  bucket.expiries(rules, 'key', [{ modTimeMs: 1, isDeleteMarker: false, size: 1, tags: new Map() }]).length;

describe('a bucket configuration document in a request', () => {
  it.each([
    [xml('Filter', 'tmp/') + DAYS, 'Rule[1]/Filter: expected elements, found the text "tmp/"'],
    [xml('Filter/Prefix/Value', 'a') + DAYS, 'Filter/Prefix: expected text, found the element Value'],
    [xml('Filter/prefix', 'a') + DAYS, 'Filter/prefix: unknown element; did you mean "Prefix"?'],
    [xml('Filter/And/Tags/Key', 'a') + DAYS, 'And/Tags: unknown element; did you mean "Tag"?'],
    [xml('Filter/ObjectSizeLessThan', '0') + DAYS, "'ObjectSizeLessThan' must be a positive integer"],
    [xml('Expiration/Days', 'ten'), 'Expiration/Days: expected a whole number, found "ten"'],
    [
      xml('NoncurrentVersionExpiration', xml('NoncurrentDays', '1') + xml('NewerNonCurrentVersions', '5')),
      'did you mean "NewerNoncurrentVersions"?',
    ],
    [xml('AllVersionsExpiration/Days', '1'), 'Rule[1]/AllVersionsExpiration is not supported'],
  ])(
    'is refused with the path of the mistake if a lifecycle rule has a misspelt, invalid or unsupported element: %s',
    (inner, message) => {
      expect(() => bucket.parseLifecycle(lifecycle(inner))).toThrow(message);
    },
  );

  it.each([
    xml('Expiration', xml('Days', '1') + xml('ExpiredObjectDeleteMarker', 'false')),
    xml('Expiration', xml('Days', '1') + xml('Date', '0001-01-01T00:00:00Z')),
    xml('Prefix', 'k') + xml('Filter/Prefix', '') + DAYS,
    xml('Filter/And/Prefix', 'k') + xml('NoncurrentVersionExpiration', '') + DAYS,
  ])('is accepted with the empty or zero values that an SDK sends for unset fields: %s', (inner) => {
    const parsed = bucket.parseLifecycle(lifecycle(inner));
    bucket.checkLifecycle(parsed);
    expect(bucket.lifecycleDocument(parsed)).toContain(`${DAYS}</Rule>`);
  });

  const lock = xml('ObjectLockEnabled', 'Enabled');
  const enabled = xml('Status', 'Enabled');
  it.each<[(bytes: Uint8Array) => unknown, string, string, string]>([
    [bucket.parseObjectLock, 'ObjectLockConfiguration', lock + xml('Rules', ''), 'did you mean "Rule"?'],
    [bucket.parseRetention, 'Retention/mode', 'COMPLIANCE', 'did you mean "Mode"?'],
    [bucket.parseRetention, 'Retention', 'COMPLIANCE', 'expected elements'],
    [bucket.parseRetention, 'Retention/EventHold', 'ON', 'not supported'],
    [bucket.parseLegalHold, 'LegalHold/Status', 'on', 'did you mean "ON"?'],
    [bucket.parsePublicAccessBlock, 'PublicAccessBlockConfiguration/BlockPublicACLs', 'true', '"BlockPublicAcls"?'],
    [bucket.parseCors, 'CORSConfiguration/CORSRule/AllowedOrigins', '*', 'did you mean "AllowedOrigin"?'],
    [bucket.parseVersioning, 'VersioningConfiguration', enabled + xml('ExcludedPrefixes', 'a/'), 'expected elements'],
    [bucket.parseVersioning, 'VersioningConfiguration', enabled + xml('ExcludedPrefixes', ''), 'requires a Prefix'],
    [bucket.parseLogging, 'BucketLoggingStatus/LogingEnabled', '', 'did you mean "LoggingEnabled"?'],
    [bucket.parseOwnership, 'OwnershipControls/Rule/ObjectOwnership', 'ObjectWritter', '"ObjectWriter"?'],
    [bucket.parseNotification, 'NotificationConfiguration/QueueConfiguration/Filter/Key', '', '"S3Key"?'],
    [
      bucket.parseEncryption,
      'ServerSideEncryptionConfiguration/Rule/BlockedEncryptionTypes/EncryptionType',
      'SSE-C',
      'not supported',
    ],
  ])(
    'for a setting other than lifecycle is also refused if it has a misspelt, misplaced or unsupported element (case %#)',
    (parse, path, inner, message) => {
      expect(() => parse(bytes(path, inner))).toThrow(message);
    },
  );
});

describe('a stored document', () => {
  it('with the expiration date 0001-01-01, which Go writes for an unset date, expires nothing', () => {
    expect(dueIn(stored(xml('Expiration/Date', '0001-01-01T00:00:00Z')))).toBe(0);
    expect(dueIn(stored(xml('Expiration/Date', '2001-01-01T00:00:00Z')))).toBe(1);
  });

  it('still applies a lifecycle rule whose filter has empty And and Tag elements', () => {
    const filter = xml('Filter', xml('Prefix', 'k') + xml('And', '') + xml('Tag', xml('Key', '') + xml('Value', '')));
    expect(dueIn(stored(filter + DAYS))).toBe(1);
  });

  it('loads a rule with an unknown condition as disabled', () => {
    expect(stored(xml('Filter/Suffix', '.tmp') + DAYS)).toMatchObject([{ isEnabled: false }]);
  });

  it('loads with an unknown element', () => {
    const document = bytes('PublicAccessBlockConfiguration', xml('BlockPublicAcls', 'true') + xml('Other', '1'));
    const block = bucket.publicAccessBlock({ documents: new Map([['PublicAccessBlockXML', document]]) });
    expect([...block]).toEqual(['BlockPublicAcls']);
  });
});
