import fs, { existsSync, mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { checkAliasName, parseEndpoint } from '../../../src/shared/client/alias.js';
import { AliasConfig } from '../../../src/cli/operations/session/alias-config.js';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'mts-test-alias-'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(dir, { recursive: true });
});

const mine = { name: 'mine', url: 'http://h:9000', accessKey: 'a', secretKey: 's', api: 's3v4', path: 'auto' } as const;

test('a stored alias is read back from config.json, which only its owner may read', () => {
  new AliasConfig(dir).set(mine);
  expect(new AliasConfig(dir).find('mine')).toEqual({
    ...mine,
    sessionToken: undefined,
    source: join(dir, 'config.json'),
  });
  expect(statSync(join(dir, 'config.json')).mode & 0o777).toBe(0o600);
});

test('a change of an alias keeps the previous config.json as config.json.old', () => {
  const config = new AliasConfig(dir);
  config.set(mine);
  expect(config.remove('mine')).toBe(true);
  expect(config.remove('mine')).toBe(false);
  expect(readFileSync(join(dir, 'config.json.old'), 'utf8')).toContain('mine');
});

test('config.json exists at every step of a change, for commands that run at the same time', () => {
  const config = new AliasConfig(dir);
  config.set(mine);
  const { renameSync } = fs;
  const seen = new Set<boolean>();
  const spy = vi.spyOn(fs, 'renameSync').mockImplementation((from, to) => {
    renameSync(from, to);
    seen.add(existsSync(config.file));
  });
  syncBuiltinESMExports();
  try {
    config.set({ ...mine, name: 'other' });
  } finally {
    spy.mockRestore();
    syncBuiltinESMExports();
  }
  expect([...seen]).toEqual([true]);
  expect(statSync(`${config.file}.old`).mode & 0o777).toBe(0o600);
});

test("mc's file is read as mc wrote it, and other aliases stay when one is set", () => {
  const theirs = {
    url: 'https://s3.amazonaws.com',
    accessKey: 'K',
    secretKey: 'S',
    api: 'S3v4',
    path: 'dns',
    license: 'x',
  };
  writeFileSync(join(dir, 'config.json'), JSON.stringify({ version: '10', aliases: { s3: theirs } }));
  const config = new AliasConfig(dir);
  expect(config.find('s3')).toMatchObject({ api: 's3v4', path: 'dns' });
  config.set(mine);
  const stored = JSON.parse(readFileSync(config.file, 'utf8')) as { aliases: Record<string, unknown> };
  expect(stored.aliases['s3']).toEqual(theirs);
});

const config = JSON.stringify({ version: '10', aliases: { mine: { url: 'http://h:9000', secretKey: 'ä' } } });
const bigEndian = Buffer.from(`\uFEFF${config}`, 'utf16le').swap16();
test.each([
  ['with a byte-order mark', Buffer.from(`\uFEFF${config}`)],
  ['in UTF-16', Buffer.from(`\uFEFF${config}`, 'utf16le')],
  ['in UTF-16 without a mark', Buffer.from(config, 'utf16le')],
  ['in UTF-16, high byte first', bigEndian],
])('an alias configuration file is read whatever its Unicode encoding: %s', (_, bytes) => {
  writeFileSync(join(dir, 'config.json'), bytes);
  expect(new AliasConfig(dir).find('mine')).toMatchObject({ url: 'http://h:9000', secretKey: 'ä' });
});

test.each([
  [
    { api: 'S3V2', path: 'DNS' },
    { api: 's3v2', path: 'dns' },
  ],
  [
    { api: 's3V4', path: 'On' },
    { api: 's3v4', path: 'on' },
  ],
  [{ lookup: 'path' }, { path: 'on' }],
  [{ sessionToken: 't' }, { sessionToken: 't', path: 'auto' }],
])(
  'the api, path, lookup and sessionToken fields of a stored alias are read as mc reads them: %j',
  (stored, expected) => {
    writeFileSync(
      join(dir, 'config.json'),
      JSON.stringify({ version: '9', hosts: { a: { url: 'http://h', ...stored } } }),
    );
    expect(new AliasConfig(dir).find('a')).toMatchObject(expected);
  },
);

test.each([
  [null, /must be an object/],
  [{ url: 'h:9000' }, /Invalid URL `h:9000`/],
  [{ url: 'http://h', api: 's3v5' }, /"api" has the invalid value `s3v5`/],
  [{ url: 'http://h', path: 'both' }, /"path" has the invalid value `both`/],
  [{ url: 'http://h', secretKey: 5 }, /"secretKey" must be a string/],
])('the alias %j is refused on use, naming it and its file, and does not affect others', (stored, words) => {
  const text = JSON.stringify({ version: '10', aliases: { bad: stored, good: { url: 'http://h' } } });
  writeFileSync(join(dir, 'config.json'), text);
  const aliases = new AliasConfig(dir);
  expect(aliases.find('good')).toMatchObject({ url: 'http://h' });
  expect(() => aliases.find('bad')).toThrow(words);
  expect(() => aliases.find('bad')).toThrow(`The alias \`bad\` in ${join(dir, 'config.json')}`);
});

test('a configuration file whose version is a number instead of a string is accepted', () => {
  writeFileSync(join(dir, 'config.json'), '{"version":10,"aliases":{"a":{"url":"http://h"}}}');
  expect(new AliasConfig(dir).find('a')).toMatchObject({ url: 'http://h' });
});

test('a file at the path of the configuration directory is reported', () => {
  writeFileSync(join(dir, 'file'), '');
  expect(() => new AliasConfig(join(dir, 'file')).list()).toThrow(/file is not a directory/);
});

test('a file that is too large for settings is refused before it is read', () => {
  writeFileSync(join(dir, 'config.json'), '');
  truncateSync(join(dir, 'config.json'), 200_000_000);
  expect(() => new AliasConfig(dir).list()).toThrow(/is 200000000 bytes/);
});

test.each(['{', '[]', 'null', '', '"x"', '{"version":"10"}', '{"version":"6","hosts":{}}'])(
  'the broken file %j is refused with its name',
  (text) => {
    writeFileSync(join(dir, 'config.json'), text);
    expect(() => new AliasConfig(dir).list()).toThrow(join(dir, 'config.json'));
  },
);

test('MC_HOST_ variables override the file; keys may contain any character', () => {
  new AliasConfig(dir).set(mine);
  vi.stubEnv('MC_HOST_mine', 'https://AK:S/K@K:token@h.example:9000');
  vi.stubEnv('MTS_HOST_other', 'http://h');
  const config = new AliasConfig(dir);
  expect(config.find('mine')).toMatchObject({
    url: 'https://h.example:9000',
    accessKey: 'AK',
    secretKey: 'S/K@K',
    sessionToken: 'token',
    source: 'env',
  });
  expect(config.list().map(({ name }) => name)).toEqual(['local', 'mine', 'other']);
});

test('access and secret keys in an MC_HOST_ variable are not percent-decoded, and an invalid variable of another alias has no effect', () => {
  vi.stubEnv('MC_HOST_mine', 'https://A%4B:pa%41ss%word@h\n');
  vi.stubEnv('MC_HOST_other', 'nonsense');
  expect(new AliasConfig(dir).find('mine')).toMatchObject({
    url: 'https://h',
    accessKey: 'A%4B',
    secretKey: 'pa%41ss%word',
  });
  expect(new AliasConfig(dir).find('local')).toBeDefined();
});

test('MC_CONFIG_ENV_FILE may have comments, exports and CRLF, and variables override it', () => {
  const file = join(dir, 'env');
  writeFileSync(
    file,
    '\uFEFF# ours\r\nexport MC_HOST_a="https://K:S@a"\r\n\r\nb=http://b\r\nMC_HOST_c=nonsense\r\nMC_REGION=x\r\n',
  );
  vi.stubEnv('MC_CONFIG_ENV_FILE', file);
  vi.stubEnv('MC_HOST_b', 'http://first');
  const aliases = new AliasConfig(dir);
  expect(aliases.find('a')).toMatchObject({ url: 'https://a', accessKey: 'K', secretKey: 'S', source: file });
  expect(aliases.find('b')).toMatchObject({ url: 'http://first' });
  expect(() => aliases.find('c')).toThrow(`MC_HOST_c in line 5 of ${file} must have the format`);
  vi.stubEnv('MC_CONFIG_ENV_FILE', join(dir, 'gone'));
  expect(() => aliases.find('a')).toThrow(/gone, which does not exist/);
});

test('an alias with an MC_STS_ENDPOINT_ variable is refused, because mts cannot fetch credentials from STS', () => {
  vi.stubEnv('MC_STS_ENDPOINT_mine', 'https://sts');
  expect(() => new AliasConfig(dir).find('mine')).toThrow(/does not support fetching credentials/);
});

test('an MC_HOST_ variable that is not a URL is refused without showing its credentials', () => {
  vi.stubEnv('MC_HOST_bad', 'secret-without-scheme');
  expect(() => new AliasConfig(dir).find('bad')).toThrow(/^MC_HOST_bad must have the format/);
});

test('a name that JavaScript objects inherit, such as "constructor", is not found as an alias', () => {
  expect(new AliasConfig(dir).find('constructor')).toBeUndefined();
});

test.each(['1a', '', 'a/b', '-a', 'ä'])('%j is not a valid alias name', (name) => {
  expect(() => checkAliasName(name)).toThrow('Invalid alias');
});

test.each(['ftp://h', 'h:9000', 'http://h/path', 'http://u:p@h'])('%j is not a valid endpoint', (url) => {
  expect(() => parseEndpoint(url)).toThrow('Invalid URL');
});

test('an address without http or https is refused with a hint', () => {
  expect(() => parseEndpoint('h:9000')).toThrow(
    expect.objectContaining({
      hint: expect.stringContaining('use http://h:9000, or https://h:9000') as string,
    }) as Error,
  );
});

test("mts sees later changes to mc's aliases, and can override or remove one for itself without changing mc's file", () => {
  vi.stubEnv('HOME', dir);
  const [mc, mts] = [new AliasConfig(join(dir, '.mc')), new AliasConfig(join(dir, '.mts'))];
  mc.set({ ...mine, name: 'work' });
  mts.set(mine);
  for (const name of ['work', 'added', 'mine', 'local']) mc.set({ ...mine, name, url: 'http://new:9000' });
  expect(mts.remove('added')).toBe(true);
  expect(mts.list().map(({ name, url }) => `${name} ${url}`)).toEqual([
    'local http://new:9000',
    'mine http://h:9000',
    'work http://new:9000',
  ]);
  expect(mc.find('added')).toBeDefined();
  writeFileSync(mc.file, '{');
  expect(mts.find('mine')).toBeDefined();
});
