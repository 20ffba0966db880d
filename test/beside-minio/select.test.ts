/** Generated S3 Select queries give the same rows on mts and on MinIO. MTS_SELECT_SEED tries other queries. */
import { join } from 'node:path';
import { CreateBucketCommand, PutObjectCommand, S3Client, SelectObjectContentCommand } from '@aws-sdk/client-s3';
import { parse } from 'csv-parse/sync';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { scaled } from '../support/soak.js';
import { queries, row, type Format } from './select-queries.js';
import { MINIO } from './servers.js';

const seed = Number(process.env['MTS_SELECT_SEED'] ?? 1);
const QUERIES = scaled(40, 120);
const Bucket = 'tables';

const table = fc.sample(row, { seed, numRuns: 40, unbiased: true });
const csvField = (value: unknown): string =>
  /[",\n]/.test(String(value)) ? `"${String(value).replaceAll('"', '""')}"` : String(value);
const OBJECTS: Readonly<Record<Format, string>> = {
  CSV: [Object.keys(table[0]!), ...table.map((each) => Object.values(each))]
    .map((fields) => `${fields.map(csvField).join()}\n`)
    .join(''),
  JSON: table.map((each) => `${JSON.stringify(each)}\n`).join(''),
};

const cleanups: (() => unknown)[] = [];
let clients: readonly S3Client[];

beforeAll(async () => {
  const folder = temporaryFolder('select');
  cleanups.push(() => folder[Symbol.dispose]());
  clients = await Promise.all(
    [{}, { program: MINIO }].map(async (launch, index) => {
      const server = await ServerProcess.start([join(String(folder), String(index))], { MINIO_CI_CD: '1' }, launch);
      cleanups.push(() => server[Symbol.asyncDispose]());
      const credentials = { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY };
      const s3 = new S3Client({ endpoint: server.url, region: 'us-east-1', forcePathStyle: true, credentials });
      cleanups.push(() => s3.destroy());
      await s3.send(new CreateBucketCommand({ Bucket }));
      for (const [Key, Body] of Object.entries(OBJECTS)) await s3.send(new PutObjectCommand({ Bucket, Key, Body }));
      return s3;
    }),
  );
});

afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

/** Numbers are compared by value, because MinIO writes 1000000.0 as 1e+06 in CSV. */
async function rowsOf(s3: S3Client, Expression: string, input: Format, output: Format): Promise<unknown[]> {
  const { Payload } = await s3.send(
    new SelectObjectContentCommand({
      Bucket,
      Key: input,
      Expression,
      ExpressionType: 'SQL',
      InputSerialization:
        input === 'CSV'
          ? { CSV: { FileHeaderInfo: 'USE', AllowQuotedRecordDelimiter: true } }
          : { JSON: { Type: 'LINES' } },
      OutputSerialization: output === 'CSV' ? { CSV: { QuoteFields: 'ALWAYS' } } : { JSON: {} },
    }),
  );
  const chunks: Uint8Array[] = [];
  for await (const { Records } of Payload!) if (Records?.Payload) chunks.push(Records.Payload);
  const text = Buffer.concat(chunks).toString();
  // Adding zero turns -0 into 0.
  if (output === 'CSV')
    return parse(text).map((fields) =>
      fields.map((field) => (/^-?\d[\d.e+-]*$/.test(field) ? Number(field) + 0 : field)),
    );
  return text
    .split('\n')
    .slice(0, -1)
    .map((line): unknown => JSON.parse(line, (_, value: unknown) => (value === 0 ? 0 : value)));
}

it.each(['CSV', 'JSON'] as const)(
  'S3 Select on mts returns the same rows as MinIO for generated queries on %s',
  async (input) => {
    let rowCount = 0;
    for (const [index, query] of fc
      .sample(queries(input, table[0]!), { seed, numRuns: QUERIES, unbiased: true })
      .entries()) {
      // mts renames a column that is selected twice in JSON output.
      const repeatsColumn = /SELECT.*s\."?(\w+)"?,(?:.*,)? s\."?\1\b.* FROM S3/s.test(query);
      const output = index % 2 === 0 || repeatsColumn ? 'CSV' : 'JSON';
      const [ours, theirs] = await Promise.all(clients.map((s3) => rowsOf(s3, query, input, output).catch(String)));
      expect.soft(ours, `${query} (${output} output)`).toEqual(theirs);
      expect(ours, query).toBeInstanceOf(Array);
      rowCount += ours!.length;
    }
    expect(rowCount).toBeGreaterThan(5 * QUERIES);
  },
);
