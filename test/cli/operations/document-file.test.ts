import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { readCorsFile } from '../../../src/cli/operations/buckets/cors.js';
import { readPolicyFile } from '../../../src/cli/operations/input/policy-file.js';
import { readLifecycleFile } from '../../../src/cli/operations/lifecycle/index.js';

const directory = mkdtempSync(join(tmpdir(), 'mts-documents-'));
afterAll(() => rmSync(directory, { recursive: true }));

function saved(content: string | Buffer): string {
  const file = join(directory, 'document');
  writeFileSync(file, content);
  return file;
}

it.each([
  ['{\n  "Version": "2012-10-17",\n  "Statement": [{}],\n}', 4, 1],
  ['{"Version": "2012-10-17"\n"Statement": []}', 2, 1],
  ['{"Statement": [{"Effect": Allow}]}', 1, 27],
  ['{"Statement": [{"Effect": "Allow"}', 1, 35],
  ["{'Statement': []}", 1, 2],
])('reading a document file reports the position of the syntax error in %j', async (text, line, column) => {
  await expect(readPolicyFile(saved(text))).rejects.toThrow(
    new RegExp(`^Invalid policy in .*document: line ${line}: invalid JSON: .* \\(column ${column}\\)\\.$`),
  );
});

it.each(['[]', '"x"', 'null', '{"Version":"2012-10-17"}'])(
  'reading a document file refuses %j, which is not a policy',
  async (text) => {
    await expect(readPolicyFile(saved(text))).rejects.toThrow('expected an object with the fields');
  },
);

it('reading a document file reads UTF-16 and refuses a legacy encoding instead of changing the text', async () => {
  const policy = '{\n"Statement": [{"Resource": "café"}]}';
  expect(await readPolicyFile(saved(Buffer.from(`\uFEFF${policy}`, 'utf16le')))).toBe(policy);
  await expect(readPolicyFile(saved(Buffer.from(policy, 'latin1')))).rejects.toThrow(
    'line 2: the text is not valid UTF-8',
  );
});

it('reading a document file refuses an empty, missing or huge file and a directory', async () => {
  await expect(readPolicyFile(saved(''))).rejects.toThrow('the document is empty');
  await expect(readPolicyFile(join(directory, 'missing'))).rejects.toThrow(/File .*missing does not exist/);
  await expect(readPolicyFile(saved(' '.repeat(5 * 1024 * 1024)))).rejects.toThrow('larger than 4 MiB');
  await expect(readPolicyFile(directory)).rejects.toThrow('is a directory');
});

it('the error for a lifecycle file with duplicate rule IDs names the file and the rule, and does not mention XML', async () => {
  const rule = { ID: 'a', Status: 'Enabled', Expiration: { Days: 1 } };
  await expect(readLifecycleFile(saved(JSON.stringify({ Rules: [rule, rule] })))).rejects.toThrow(
    /^Invalid lifecycle configuration in \S+: Rule 2 \(ID "a"\): Rule ID must be unique/,
  );
});

it('reading a document file reports the line of a syntax error in a CORS file', async () => {
  await expect(readCorsFile(saved('<CORSConfiguration>\n<CORSRule>\n</CORSConfiguration>'))).rejects.toThrow('line 3');
});
