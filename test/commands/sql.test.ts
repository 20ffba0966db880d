// @module-tag long
import { afterAll, beforeAll, expect, it } from 'vitest';
import { fixture } from '../support/clients/select-query.js';
import { Harness } from '../support/clients/cp-harness.js';

let h: Harness;
beforeAll(async () => {
  h = await Harness.start();
  await h.put('shop/a.csv', 'id,total\n1,500\n');
  await h.put('shop/b.csv', '"id";"total"\r\n"2";"7,5"\r\n');
  await h.put('shop/c.tsv', 'id\ttotal\n3\t9\n');
  await h.put('shop/logo.png', Buffer.from('89504e470d0a1a0a', 'hex'));
  await h.put('lines.csv.bz2', fixture('lines.csv.bz2'));
  await h.put('a.jsonl', '{"id":1}\n');
});
afterAll(() => h[Symbol.asyncDispose]());

it('queries a prefix: detects delimiters, prints the header once, and skips images', async () => {
  expect(await h.run('sql', '-r', '--csv-output-header', '', 'loc/bkt/shop/')).toMatchObject({
    code: 0,
    stdout: 'id,total\n1,500\n2,"7,5"\n3,9\n',
    stderr: 'mts: Skipped "shop/logo.png": not CSV, JSON or Parquet.\n',
  });
});

it('mts sql names the object and the line of an error', async () => {
  expect(await h.run('sql', '-r', '-e', 'select id from s3object where total > 100', 'loc/bkt/shop/')).toMatchObject({
    code: 1,
    stdout: '1\n',
    stderr: expect.stringContaining('`loc/bkt/shop/b.csv`. Line 2: "7,5" is not a number') as string,
  });
});

it('mts sql takes format and compression from the name, and prints CSV below a given header', async () => {
  const words = ['-e', 'select count(*) from s3object', '--csv-output-header', 'rows'];
  expect(await h.run('sql', ...words, 'loc/bkt/lines.csv.bz2', 'loc/bkt/a.jsonl')).toMatchObject({
    code: 0,
    stdout: 'rows\n25000\n1\n',
  });
});

it('mts sql refuses format options that are not key=value pairs', async () => {
  expect((await h.run('sql', '--csv-input', ';', 'loc/bkt/shop/b.csv')).stderr).toContain('Write key=value pairs');
});

it('requires --recursive if the target is a bucket', async () => {
  expect((await h.run('sql', 'loc/bkt')).stderr).toContain('add --recursive');
});
