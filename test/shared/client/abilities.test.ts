/** Which servers may join a site replication. */
import { Readable } from 'node:stream';
import { expect, it } from 'vitest';

import { requireJoinable, type S3, type S3Request } from '../../../src/shared/client/index.js';

const CURRENT = { ILMExpiryRules: null };

it.each<[versions: string[], metainfo: object, replicatesExpiry: boolean, outcome: RegExp]>([
  [['2023-08-23T10-07-06Z'], {}, false, /^joins$/],
  [['2023-08-23T10-07-06Z'], {}, true, /cannot replicate lifecycle expiration/],
  [['2024-02-06T21:36:22Z'], CURRENT, true, /^joins$/],
  [['2024-02-06T21:36:22Z', '2022-10-24T18:35:07Z'], CURRENT, false, /RELEASE.2022-10-24, but/],
  [['DEVELOPMENT.GOGET'], CURRENT, true, /^joins$/],
  [['DEVELOPMENT.GOGET'], {}, false, /an unknown release/],
])(
  'a MinIO site may join only if all its nodes run a release that supports the requested replication: versions %j, site info %j, expiration: %s',
  async (versions, metainfo, replicatesExpiry, outcome) => {
    const request = ({ plainPath = '' }: S3Request): object => {
      const body = plainPath.endsWith('/info') ? { servers: versions.map((version) => ({ version })) } : metainfo;
      return { body: Readable.from([Buffer.from(JSON.stringify(body))]) };
    };
    const s3 = { alias: { name: 'old' }, request } as unknown as S3;
    expect(await requireJoinable(s3, { replicatesExpiry }).then(() => 'joins', String)).toMatch(outcome);
  },
);
