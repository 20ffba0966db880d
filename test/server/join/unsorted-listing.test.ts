/** A listing in the wrong order would make the keys that it has appear to be missing. */
import { expect, it } from 'vitest';

import { compareBuckets, s3Side } from '../../../src/shared/client/verify/index.js';
import type { Alignment } from '../../../src/server/join/alignment.js';
import { alignVersions } from '../../../src/server/join/versions.js';
import { answer, withServer, type Reply } from '../../support/doubles/fake-server.js';

const { signal } = new AbortController();
const STATE = '<VersionId>null</VersionId><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified>';
const ROWS = ['b', 'a'].map((key) => `<Version><Key>${key}</Key>${STATE}</Version>`).join('');
const unsorted: Reply = (asked, response) =>
  answer(
    200,
    asked.url.includes('versioning')
      ? '<VersioningConfiguration/>'
      : `<ListVersionsResult>${ROWS}</ListVersionsResult>`,
  )(asked, response);

it('adding a site to site replication fails if a listing from the other sites is not sorted by key', () =>
  withServer([unsorted], async (s3) => {
    const store = { records: { list: () => Promise.resolve({ keys: [] }) } };
    const member = { s3, history: {} };
    const alignment = { context: { store }, joiner: {}, members: [member], plan: { note() {} }, signal };
    await expect(alignVersions(alignment as unknown as Alignment, 'bkt', member as never)).rejects.toThrow(
      "The members' listing of bkt is not sorted by key",
    );
  }));

it('the comparison of two buckets (replicate verify) fails if a listing is not sorted by key', () =>
  withServer([unsorted], async (s3) => {
    const side = s3Side(s3, 'bkt', { prefix: '', withBytes: false, signal });
    const lines = compareBuckets({ source: side, target: side, withBytes: false, isMirrored: () => true });
    await expect(lines.next()).rejects.toThrow("The source's listing is not sorted by key");
  }));
