import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';

import { Settings } from '../../../src/shared/config/index.js';
import { bannerFields, bannerLines, type BannerInfo } from '../../../src/server/main/process/banner.js';
import { humanLog, jsonLog } from '../../../src/server/main/process/logs.js';
import { rateLimitedLog } from '../../../src/server/main/process/rate-limited-log.js';
import {
  checkCompression,
  compressionIn,
  hasConsole,
  lifecycleDayMs,
  requestWorkers,
  rootKeys,
  shutdownTimeoutMs,
  splitWords,
} from '../../../src/server/main/settings/index.js';

describe('compression', () => {
  const rules = (environment: Record<string, string>, stored: Record<string, string> = {}) =>
    compressionIn(
      new Settings(environment, {
        compression: { _: Object.entries(stored).map(([key, value]) => ({ key, value })) },
      }),
    );

  it('is off unless the environment or the stored settings enable it', () => {
    expect(rules({ MINIO_COMPRESSION_EXTENSIONS: '.txt' })).toBeUndefined();
    expect(rules({ MINIO_COMPRESSION_ENABLE: 'off' }, { enable: 'on' })).toBeUndefined();
    const defaults = {
      extensions: ['.txt', '.log', '.csv', '.json', '.tar', '.xml', '.bin'],
      types: ['text/*', 'application/json', 'application/xml', 'binary/octet-stream'],
      includesEncrypted: false,
    };
    expect(rules({ MINIO_COMPRESS: 'true' })).toEqual(defaults);
    expect(rules({}, { enable: 'on' })).toEqual(defaults);
    expect(
      rules({ MINIO_COMPRESS_MIME_TYPES: '*' }, { enable: 'on', extensions: '.a, .b', allow_encryption: 'on' }),
    ).toEqual({ extensions: ['.a', '.b'], types: ['*'], includesEncrypted: true });
  });

  it('keeps stored lists of extensions and MIME types empty instead of using the defaults, unless a variable overrides one', () => {
    const stored = { enable: 'on', extensions: '', mime_types: '' };
    expect(rules({}, stored)).toMatchObject({ extensions: [], types: [] });
    expect(rules({ MINIO_COMPRESSION_EXTENSIONS: '.txt' }, stored)).toMatchObject({ extensions: ['.txt'], types: [] });
  });

  it.each([
    { MINIO_COMPRESSION_ENABLE: 'maybe' },
    { MINIO_COMPRESS_ALLOW_ENCRYPTION: 'some' },
    { MINIO_COMPRESSION_MIME_TYPES: 'text/*,,a/b' },
  ])('is refused at startup if %o is invalid', (environment) => {
    expect(() => checkCompression(environment)).toThrow(Object.keys(environment)[0]!);
  });
});

describe('the root credentials', () => {
  it('default to minioadmin:minioadmin if unset, and then work only from the local machine', async () => {
    const keys = { accessKey: 'minioadmin', secretKey: 'minioadmin', areDefaults: true, isRootLocalOnly: true };
    expect(await rootKeys({})).toEqual(keys);
    expect(await rootKeys({ MINIO_ROOT_USER: '', MINIO_ROOT_PASSWORD: '' })).toEqual(keys);
    expect(await rootKeys({ MINIO_ROOT_USER: 'minioadmin', MINIO_ROOT_PASSWORD: 'minioadmin' })).toEqual({
      ...keys,
      isRootLocalOnly: false,
    });
  });

  it('must be set where MTS_REQUIRE_CREDENTIALS is on', async () => {
    const required = { MTS_REQUIRE_CREDENTIALS: 'on' };
    await expect(rootKeys(required)).rejects.toMatchObject({
      hint: expect.stringContaining('MINIO_ROOT_USER and MINIO_ROOT_PASSWORD') as unknown,
    });
    const keys = await rootKeys({ ...required, MINIO_ROOT_USER: 'minioadmin', MINIO_ROOT_PASSWORD: 'minioadmin' });
    expect(keys.isRootLocalOnly).toBe(false);
  });

  it.each(['change-me', 'change-me-too'])('must not have the published password %s', async (password) => {
    await expect(rootKeys({ MINIO_ROOT_USER: 'operator', MINIO_ROOT_PASSWORD: password })).rejects.toMatchObject({
      message: 'the password from MINIO_ROOT_PASSWORD is a published example',
      hint: expect.stringContaining('set MINIO_ROOT_PASSWORD') as unknown,
    });
    const replaced = {
      MINIO_ROOT_USER: 'change-me',
      MINIO_ROOT_PASSWORD: 'a password',
      MINIO_ROOT_PASSWORD_OLD: password,
    };
    expect(await rootKeys(replaced)).toMatchObject({ secretKey: 'a password' });
  });

  it('come from the current environment variables in preference to the legacy ones', async () => {
    const old = { MINIO_ACCESS_KEY: 'older', MINIO_SECRET_KEY: 'older-secret' };
    expect(await rootKeys(old)).toMatchObject({ accessKey: 'older', secretKey: 'older-secret', areDefaults: false });
    expect(await rootKeys({ ...old, MINIO_ROOT_USER: 'newer', MINIO_ROOT_PASSWORD: 'newer-secret' })).toMatchObject({
      accessKey: 'newer',
      secretKey: 'newer-secret',
    });
  });

  it('come from files, without the line end', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'mts-keys-test-'));
    try {
      writeFileSync(join(folder, 'user'), 'filed\n');
      writeFileSync(join(folder, 'password'), 'filed secret\r\n');
      const environment = {
        MINIO_ROOT_USER_FILE: join(folder, 'user'),
        MINIO_ROOT_PASSWORD_FILE: join(folder, 'password'),
      };
      expect(await rootKeys(environment)).toMatchObject({ accessKey: 'filed', secretKey: 'filed secret' });
      await expect(rootKeys({ ...environment, MINIO_ROOT_USER_FILE: join(folder, 'none') })).rejects.toThrow(
        'MINIO_ROOT_USER_FILE',
      );
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it.each([
    ['a user alone', { MINIO_ROOT_USER: 'operator' }, 'password is missing'],
    ['a password alone', { MINIO_ROOT_PASSWORD: 'long enough' }, 'user name is missing'],
    ['a short user', { MINIO_ROOT_USER: 'ab', MINIO_ROOT_PASSWORD: 'long enough' }, 'at least 3'],
    ['a short password', { MINIO_ROOT_USER: 'operator', MINIO_ROOT_PASSWORD: 'seven77' }, 'at least 8'],
    ['a user that breaks signatures', { MINIO_ROOT_USER: 'a/b=c', MINIO_ROOT_PASSWORD: 'long enough' }, 'signatures'],
  ])('are refused if they consist of %s, and the error does not show the password', async (_, environment, words) => {
    const failure = await rootKeys(environment).catch((error: unknown) => error);
    expect(failure).toMatchObject({
      name: 'UsageError',
      message: expect.stringContaining(words) as string,
      hint: expect.any(String) as string,
    });
    expect((failure as Error).message).not.toContain('seven77');
  });
});

describe('the number of request workers', () => {
  it('is automatic unless it is set to a number', () => {
    expect(requestWorkers({})).toBe('auto');
    expect(requestWorkers({ MTS_REQUEST_WORKERS: 'auto' })).toBe('auto');
    expect(requestWorkers({ MTS_REQUEST_WORKERS: '4' })).toBe(4);
    for (const value of ['0', '-1', 'all', '100', '2.5'])
      expect(() => requestWorkers({ MTS_REQUEST_WORKERS: value })).toThrow(/MTS_REQUEST_WORKERS is/);
  });
});

describe('the web console', () => {
  it('is enabled unless turned off, in any spelling that MinIO accepts', () => {
    expect([{}, { MINIO_BROWSER: ' ' }, { MINIO_BROWSER: 'T' }, { MINIO_BROWSER: 'Enabled' }].map(hasConsole)).toEqual(
      Array(4).fill(true),
    );
    expect([{ MINIO_BROWSER: 'off' }, { MINIO_BROWSER: 'f' }].map(hasConsole)).toEqual([false, false]);
    expect(() => hasConsole({ MINIO_BROWSER: 'maybe' })).toThrow('MINIO_BROWSER is maybe, which is neither on nor off');
  });
});

describe('the words of an environment variable', () => {
  it('are split at spaces, except inside quotes', () => {
    expect(splitWords('  /a{1...4}  "/b c" \'d e\' ')).toEqual(['/a{1...4}', '/b c', 'd e']);
    expect(splitWords(undefined)).toEqual([]);
  });
});

describe('the banner', () => {
  const drive = {
    path: '/d',
    drive: undefined,
    poolIndex: 0,
    setIndex: 0,
    slot: 0,
    isHealing: false,
    isMisplaced: false,
    condition: 'ok',
    remark: '',
  } as const;
  const facts: BannerInfo = {
    version: '1.2.3',
    address: { host: '127.0.0.1', port: 9000 },
    scheme: 'http',
    port: 9000,
    keys: { accessKey: 'minioadmin', secretKey: 'minioadmin', areDefaults: true, isRootLocalOnly: false },
    drives: [
      { ...drive, isOnline: true },
      { ...drive, isOnline: true, isHealing: true },
      { ...drive, isOnline: false },
    ],
  };

  it('shows default keys, with a warning, and a command to copy', () => {
    const text = bannerLines(facts).join('\n');
    expect(text).toContain('API: http://127.0.0.1:9000');
    expect(text).toContain('2 drives online, 1 drive offline, 1 to heal');
    expect(text).toContain('mts alias set local http://127.0.0.1:9000 minioadmin minioadmin');
    expect(text).toContain('WARNING');
  });

  it('never shows custom credentials', () => {
    const chosen = {
      ...facts,
      keys: { accessKey: 'operator', secretKey: 'a chosen secret', areDefaults: false, isRootLocalOnly: false },
    };
    const text = `${bannerLines(chosen).join('\n')} ${JSON.stringify(bannerFields(chosen))}`;
    expect(text).not.toContain('operator');
    expect(text).not.toContain('chosen secret');
    expect(text).not.toContain('WARNING');
  });

  it('includes the loopback address if the server listens on all interfaces', () => {
    const api = bannerFields({ ...facts, address: { host: undefined, port: 9000 } })['api'];
    expect(api).toContain('http://127.0.0.1:9000');
  });

  it('names only the loopback address if the root credentials work nowhere else', () => {
    const keys = { ...facts.keys, isRootLocalOnly: true };
    const { api } = bannerFields({ ...facts, keys, address: { host: undefined, port: 9000 } });
    expect(api).toEqual(['http://127.0.0.1:9000']);
  });
});

describe('the log', () => {
  it('in text form is one line, whatever a client put into a name', () => {
    const lines: string[] = [];
    humanLog((line) => lines.push(line), false).warn('cannot do it', {
      key: 'a\nINFO forged\u001b[2J',
      cause: new Error('why\nnot'),
      none: undefined,
    });
    expect(lines).toHaveLength(1);
    expect(lines[0]).toMatch(/^\S+Z WARN {2}cannot do it key="a\\nINFO forged\\u001b\[2J" cause="why\\nnot"$/);
  });

  it('in JSON form is one object per line', () => {
    let text = '';
    const log = jsonLog({ write: (line: string) => void (text += line) }, false);
    log.info('up', { port: 1 });
    log.error('bad', { cause: new Error('why') });
    const records = text
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(records).toMatchObject([
      { level: 'info', msg: 'up', port: 1 },
      { level: 'error', msg: 'bad', cause: 'why' },
    ]);
  });

  it('logs the same drive error ten times, and then a count per minute', () => {
    vi.useFakeTimers();
    const lines: string[] = [];
    const log = rateLimitedLog(humanLog((line) => lines.push(line.slice(line.indexOf(' ') + 1)), false));
    for (let i = 0; i < 500; i++) log.warn('missed a change', { drive: '/1', key: `${i}` });
    log.warn('missed a change', { drive: '/2', key: 'a' });
    expect(lines).toHaveLength(11);
    vi.advanceTimersByTime(60_000);
    expect(lines.slice(11)).toEqual(['WARN  missed a change: 490 more in a minute drive=/1']);
    log.warn('missed a change', { drive: '/1', key: 'last' });
    expect(lines.at(-1)).toContain('key=last');
    vi.useRealTimers();
  });

  it('in quiet mode keeps warnings and errors', () => {
    let text = '';
    for (const log of [
      humanLog((line) => void (text += line), true),
      jsonLog({ write: (line: string) => void (text += line) }, true),
    ]) {
      log.info('chatter');
      log.warn('trouble');
    }
    expect(text).not.toContain('chatter');
    expect(text.match(/trouble/g)).toHaveLength(2);
  });
});

describe('the shutdown timeout', () => {
  it('is that of MinIO, unless MINIO_SHUTDOWN_TIMEOUT sets it', () => {
    expect(
      ['', '1m', '1.5s', '2h', '500ms'].map((text) => shutdownTimeoutMs({ MINIO_SHUTDOWN_TIMEOUT: text })),
    ).toEqual([30_000, 60_000, 1500, 7_200_000, 500]);
    expect(shutdownTimeoutMs({})).toBe(30_000);
    for (const text of ['30', 'soon', '-1s', '1x'])
      expect(() => shutdownTimeoutMs({ MINIO_SHUTDOWN_TIMEOUT: text })).toThrow('MINIO_SHUTDOWN_TIMEOUT');
  });
});

it('lifecycle test mode logs a warning, and accepts only a duration as its day length', () => {
  const warnings: string[] = [];
  const log = { info: () => undefined, warn: (message: string) => warnings.push(message), error: () => undefined };
  const day = (text?: string): number | undefined => lifecycleDayMs({ MTS_LIFECYCLE_DAY: text }, log);
  expect([day(), day('')]).toEqual([undefined, undefined]);
  expect(warnings).toEqual([]);
  expect(day('1m30s')).toBe(90_000);
  expect(warnings).toEqual([expect.stringContaining('a day in lifecycle rules lasts 1m30s')]);
  for (const text of ['soon', '10', '0s', '5ms']) expect(() => day(text)).toThrow(/MTS_LIFECYCLE_DAY is /);
});
