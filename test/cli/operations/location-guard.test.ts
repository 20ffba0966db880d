import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { Session } from '../../../src/cli/operations/session/session.js';
import { refuseForeignSyntax, type LocationUse } from '../../../src/cli/operations/session/location-guard.js';

const folder = mkdtempSync(join(tmpdir(), 'mts-test-places-'));
const session = new Session({ configDir: folder });
const here = process.cwd();
beforeAll(() => {
  process.env['MC_HOST_S'] = 'http://127.0.0.1:9';
  process.chdir(folder);
  mkdirSync('site');
});
afterAll(() => {
  session.close();
  delete process.env['MC_HOST_S'];
  process.chdir(here);
  rmSync(folder, { recursive: true });
});

const CHANGES: readonly LocationUse[] = ['source', 'target', 'remove', 'clear'];
const REMOVALS: readonly LocationUse[] = ['remove', 'clear'];

test.each<[slip: string, uses: readonly LocationUse[], said: RegExp]>([
  ['', ['look', ...CHANGES], /argument is empty/],
  ['S//site', CHANGES, /empty path element/],
  ['S//', CHANGES, /empty path element/],
  ['S/bkt//', CHANGES, /empty path element/],
  ['S/bkt//site', ['target', 'clear'], /empty path element/],
  ['S/bkt/a//b', ['target', 'clear'], /empty path element/],
  ['S', REMOVALS, /entire server.*site-wide removal/],
  ['S/', REMOVALS, /entire server.*site-wide removal/],
  ['/', CHANGES, /root directory/],
  ['//', CHANGES, /root directory/],
  ['/.', REMOVALS, /root directory/],
  ['site//', ['clear'], /empty path element/],
  ['nosuch/bkt/', ['look', ...CHANGES], /`nosuch` is neither an alias nor a local directory/],
])(
  'a path that looks like a typo or an empty shell variable is refused by the commands that it could harm: `%s`',
  (slip, uses, said) => {
    for (const use of uses) expect(() => session.location(slip, use), use).toThrow(said);
  },
);

test.each<[text: string, uses: readonly LocationUse[]]>([
  ['S/bkt', CHANGES],
  ['S/bkt/', CHANGES],
  ['S/bkt/a/b/', CHANGES],
  ['S', ['look', 'source', 'target']],
  ['new.bin', CHANGES],
  ['./nosuch/bkt/', CHANGES],
  ['../nosuch', CHANGES],
  ['site/new/one', CHANGES],
  [join(folder, 'new', 'one'), CHANGES],
  [`${folder}//site/one`, ['source', 'target', 'remove']],
  ['/.', ['source', 'target']],
])('an ordinary remote or local path is not mistaken for a typo: `%s`', (text, uses) => {
  for (const use of uses) expect(session.location(text, use).text).toBe(text);
});

test('clearing an entire server needs --dangerous, and never accepts an empty path element', () => {
  expect(session.location('S/', 'clear', true)).toMatchObject({ alias: 'S', bucket: '' });
  expect(() => session.location('S//', 'clear', true)).toThrow(/empty path element/);
});

test('read-only commands accept an extra slash before the bucket, as mc does', () => {
  expect(session.location('S//bkt/key', 'look')).toMatchObject({ bucket: 'bkt', key: 'key' });
});

test('a remote path in the syntax of another tool is refused instead of being used as a local name', () => {
  const check = (text: string) => () => refuseForeignSyntax(text, 'target', (name) => name === 'm');
  for (const text of [
    's3://bkt/',
    'http://h:9000/bkt',
    'm:bkt',
    'other:bkt/x',
    '10.0.0.10:80/bkt',
    'other:',
    'me@host:file',
    '-',
  ])
    expect(check(text), text).toThrow('is not a valid');
  for (const text of ['./s3://bkt', '12:30.log', 'logs/12:30/x', 'backup-2026-01-31T12:30:00+00:00/', './-'])
    expect(check(text), text).not.toThrow();
});

describe('an alias with the name of a local directory', () => {
  const PRESETS = {
    play: { url: 'https://play.min.io', accessKey: 'Q3AM3UQ867SPQQA43P2F' },
    s3: { url: 'https://s3.amazonaws.com', accessKey: 'YOUR-ACCESS-KEY-HERE' },
    gcs: { url: 'https://storage.googleapis.com', accessKey: 'YOUR-ACCESS-KEY-HERE' },
  };
  const store = (aliases: object): void =>
    writeFileSync(join(folder, 'config.json'), JSON.stringify({ version: '10', aliases }));

  // Resolving a path sends no request.
  test.each(Object.entries(PRESETS))(
    'is refused as ambiguous by commands that write or delete, but only while it is an unmodified preset alias: %s',
    (name, preset) => {
      store({ [name]: preset });
      expect(session.location(`${name}/x`, 'target').kind).toBe('remote');
      mkdirSync(name);
      for (const use of CHANGES)
        for (const text of [name, `${name}/x`]) expect(() => session.location(text, use)).toThrow(/is ambiguous/);
      expect(session.location(`./${name}/x`, 'target').kind).toBe('local');
      expect(session.location(`${name}/x`, 'look').kind).toBe('remote');
      store({ [name]: { ...preset, accessKey: 'own' } });
      const later = new Session({ configDir: folder });
      onTestFinished(() => later.close());
      expect(later.location(`${name}/x`, 'target').kind).toBe('remote');
    },
  );
});
