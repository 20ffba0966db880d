/** Command lines from scripts for mc and the AWS CLI. */
import { symlinkSync } from 'node:fs';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { emptyBucket, isBucketEmpty } from '../../src/cli/operations/index.js';
import { NameFilter } from '../../src/cli/operations/filter/name-filter.js';
import { refuseAmbiguousFilters, type GivenFlag } from '../../src/cli/operations/filter/spelling.js';
import { answer, withServer, type Reply } from '../support/doubles/fake-server.js';
import { Harness, type Ended } from '../support/clients/cp-harness.js';

let h: Harness;
beforeAll(async () => {
  h = await Harness.start();
  for (const key of ['logs/', 'logs/deep/b', 'report-1', 'report-2']) await h.put(key, key.endsWith('/') ? '' : 'data');
  h.file('src/file', 'data');
});
afterAll(() => h[Symbol.asyncDispose]());

const run = (line: string): Promise<Ended> => h.run(...line.split(' '));

test.each([
  ['mirror --force --md5 --fake src loc/bkt/one', /src\/file|Total/],
  ['rm --fake loc/bkt/report-1', /^DRYRUN/],
  ['du --depth -1 loc/bkt', /logs\/deep\n/],
  ['du -r --depth 1 loc/bkt', /^.*\tbkt\n$/],
  ['du loc/bkt/nothing/', /^0B\t0 objects/],
  ['tree -f --depth=-1 loc/bkt/logs', /^loc\/bkt\/logs\n└─ deep\n {3}└─ b\n$/],
  ['stat loc/bkt/report', /report-1[^]*report-2/],
  ['stat -r loc/bkt/report', /report-1[^]*report-2/],
])('`mts %s` succeeds with the output that scripts expect', async (line, output) => {
  expect(await run(line)).toMatchObject({ code: 0, stdout: expect.stringMatching(output) as string });
});

test.each([
  ['stat -r loc/bkt/missing', /does not exist/],
  ['rm -r --force --include report* --exclude * loc/bkt/', /--include 'report\*' before --exclude '\*' is ambiguous/],
])(
  'a script gets exit code 1 and the reason for a missing path or an ambiguous filter: `mts %s`',
  async (line, message) => {
    expect(await run(line)).toMatchObject({ code: 1, stderr: expect.stringMatching(message) as string });
  },
);

test('tree and ls do not follow a link back to an enclosing directory', async () => {
  h.file('loop/a/file', 'data');
  symlinkSync('..', h.path('loop/a/up'));
  expect((await run('tree loop')).stdout).toBe('loop\n└─ a\n   └─ up\n');
  expect((await run('ls -r loop')).stdout).toMatch(/^.* a\/file\n$/);
});

test('a filter that starts with --exclude selects what the AWS CLI selects, or is refused', () => {
  const TOKENS = { a: 'a', b: 'b', '/': '/', '*': '.*', '?': '.', '[ab]': '[ab]', '[!a]': '[^a]', '[[]': '\\[' };
  const pattern = fc.oneof(
    fc.constant(['*' as const]),
    fc.array(fc.constantFrom(...(Object.keys(TOKENS) as (keyof typeof TOKENS)[])), { minLength: 1, maxLength: 3 }),
  );
  const name = fc.string({ unit: fc.constantFrom('a', 'b', '/', '[', '😀'), minLength: 1, maxLength: 3 });
  let acceptedCount = 0;
  fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.boolean(), pattern), { minLength: 1, maxLength: 4 }),
      fc.array(name),
      (list, names) => {
        const rules = list.map(([includes, tokens], at) => ({ includes: includes && at > 0, tokens }));
        const flags = rules.map(({ includes, tokens }) => ({
          flag: includes ? 'include' : 'exclude',
          input: tokens.join(''),
        }));
        try {
          refuseAmbiguousFilters(flags, []);
        } catch {
          return;
        }
        acceptedCount += 1;
        const of = (kind: string): string[] => flags.filter(({ flag }) => flag === kind).map(({ input }) => input);
        const filter = new NameFilter({ include: of('include'), exclude: of('exclude') });
        for (const each of names) {
          const last = rules.findLast(({ tokens }) =>
            new RegExp(`^${tokens.map((one) => TOKENS[one]).join('')}$`, 'u').test(each),
          );
          expect(filter.selects(each)).toBe(last?.includes ?? true);
        }
      },
    ),
    { numRuns: 2000 },
  );
  expect(acceptedCount).toBeGreaterThan(400);
});

test('an --exclude pattern that is an absolute path below a local argument is refused', () => {
  const flags: GivenFlag[] = [{ flag: 'exclude', input: '/data/tmp/*' }];
  expect(() => refuseAmbiguousFilters(flags, ['/data/', 'loc/bkt'])).toThrow(/absolute path/);
});

test.each([400, 405, 501])(
  'a bucket can be emptied on a service that supports only ListObjectsV2 and DeleteObject, and answers other calls with %i',
  async (status) => {
    const keys = new Set(['a', 'b']);
    const row = (key: string): string =>
      `<Contents><Key>${key}</Key><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>`;
    const service: Reply = (request, response) => {
      if (request.method === 'DELETE') keys.delete(request.url.slice(-1));
      const isSupported = request.method === 'DELETE' || request.url.includes('list-type');
      const listing = answer(200, `<ListBucketResult>${[...keys].map(row).join('')}</ListBucketResult>`);
      (isSupported ? listing : answer(status, '<Error><Code>NotImplemented</Code></Error>'))(request, response);
    };
    await withServer([service], async (s3) => {
      expect(await isBucketEmpty(s3, 'bkt')).toBe(false);
      await emptyBucket(s3, 'bkt');
      expect(await isBucketEmpty(s3, 'bkt')).toBe(true);
    });
  },
);
