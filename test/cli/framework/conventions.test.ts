/** The contract of usage errors, help and the default alias, for every command of the manifest. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { Config } from '@oclif/core';
import { afterAll, beforeEach, describe, expect, it } from 'vitest';

import Help from '../../../src/cli/framework/help.js';
import { runInProcess, type CommandOutput } from '../../support/clients/in-process.js';
import { runMts } from '../../support/clients/mts.js';
import { readCommands } from '../../support/docs/commands.js';
import { temporaryFolder } from '../../support/folders.js';

/** The read-only report commands. Each was checked to change nothing on its server. */
const REPORTS =
  `admin:accesskey:list admin:config:export admin:config:get admin:config:history admin:decommission:status
  admin:group:list admin:heal admin:info admin:jobs:list admin:kms:key:list admin:kms:key:status admin:logs
  admin:policy:entities admin:policy:list admin:prometheus:generate admin:prometheus:metrics admin:quarantine:list
  admin:rebalance:status admin:replicate:info admin:replicate:status admin:scanner:status admin:top:api admin:top:drives
  admin:top:locks admin:trace admin:user:list batch:list cluster:events cluster:losses cluster:space cluster:status
  dashboard doctor drive:info
  event:dead-letter:list export format:inspect idp:ldap:accesskey:list idp:ldap:info idp:ldap:list idp:ldap:policy:entities
  idp:openid:accesskey:list idp:openid:info idp:openid:list ilm:tier:info ilm:tier:list ping ready`.split(/\s+/);

/** These report commands need more arguments than the alias, or run until they are interrupted. */
const NOT_RUN = ['dashboard', 'ping', 'ready'];
/** Matches the requests that only read: GET, HEAD, and the POST that returns the heal status. */
const READING = /^(GET|HEAD) |^POST \S*\/background-heal\/status/;

const commands = readCommands();
const wordsOf = (id: string): string[] => id.split(':');

const home = temporaryFolder('conventions');
let [url, host, requests] = ['', '', [] as string[]];
// A failed command can leave requests in flight, so each test has its own server.
beforeEach(async () => {
  const own: string[] = (requests = []);
  const server = createServer((request, response) => {
    own.push(`${request.method} ${request.url}`);
    response.writeHead(403).end('<Error><Code>AccessDenied</Code><Message>Access Denied.</Message></Error>');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  host = url.replace('//', '//user:password@');
  return () => server.close().closeAllConnections();
});
afterAll(() => home[Symbol.dispose]());

async function mts(words: readonly string[], variables: Record<string, string> = {}): Promise<CommandOutput> {
  const environment = { MTS_CONFIG_DIR: String(home), ...variables };
  const settings = { home: String(home), cwd: String(home), runsTransfers: true };
  return (await runInProcess(words, environment, settings)) ?? runMts(words, environment);
}

describe('a usage error', () => {
  const needing = commands.filter(({ args }) => Object.values(args)[0]?.required === true);

  it('names the missing arguments of every command in a few lines, and uses no default alias', async () => {
    for (const { id, args, flags } of needing) {
      const required = Object.values(flags).flatMap(({ name, required: isRequired, options }) =>
        isRequired === true ? [`--${name}`, options?.[0] ?? '1'] : [],
      );
      const { code, stdout, stderr } = await mts([...wordsOf(id), ...required], { MC_HOST_only: host });
      const lines = stderr.trimEnd().split('\n');
      expect.soft([code !== 0, stdout], id).toEqual([true, '']);
      expect.soft(lines[0], id).toContain(`\`${wordsOf(id).join(' ')}\` needs `);
      expect.soft(stderr, id).toContain(`\n  ${Object.keys(args)[0]?.toUpperCase()} `);
      expect.soft(stderr, id).toMatch(/^Usage: mts .*\n {2}e\.g\. .*mts .*\nRun `mts .* --help` for all flags\.\n$/m);
      expect.soft(lines.length, id).toBeLessThanOrEqual(8);
    }
    expect([needing.length > 100, requests]).toEqual([true, []]);
  });

  it('names only what is missing', async () => {
    expect((await mts(['mirror', './photos'])).stderr).toMatch(/^mts: <ERROR> `mirror` needs a TARGET\.\n {2}TARGET /);
    expect((await mts(['admin', 'group', 'add', 'only'])).stderr).toContain('needs a GROUP and a USER.');
    expect((await mts(['idp', 'openid', 'add', 'only'])).stderr).toContain('needs SETTINGS.');
    expect((await mts(['admin', 'replicate', 'add', 'only'])).stderr).toContain('needs at least 2 arguments.');
  });

  it('counts surplus arguments without quoting them', async () => {
    const { code, stderr } = await mts(['admin', 'user', 'add', 'only', 'ann', 'two', 'words-of-a-secret']);
    expect([code, stderr.split('\n')[0]]).toEqual([
      1,
      'mts: <ERROR> `admin user add` takes at most 3 arguments, but got 4.',
    ]);
    expect(stderr).not.toContain('words-of-a-secret');
  });

  it('is one error object with --json', async () => {
    const { stdout, stderr } = await mts(['mb', '--json']);
    expect([JSON.parse(stdout), stderr]).toMatchObject([{ error: { message: '`mb` needs a TARGET.' } }, '']);
  });

  it.each([
    ['status local', 'cluster status'],
    ['user list local', 'admin user'],
  ])('suggests for `%s` the command `%s`', async (typed, meant) => {
    expect((await mts(typed.split(' '))).stderr).toContain(`Did you mean \`mts ${meant}\`?`);
  });
});

it("every command's help has a short usage line, and its own flags and examples before the global flags", async () => {
  const config = await Config.load(join(import.meta.dirname, '../../..'));
  for (const { id, flags } of commands) {
    let text = '';
    class Captured extends Help {
      protected override log(...lines: string[]): void {
        text += `${stripVTControlCharacters(lines.join(' '))}\n`;
      }
    }
    await new Captured(config, { maxWidth: 120 }).showCommandHelp({ ...config.findCommand(id, { must: true }) });
    const [own = '', global = ''] = text.split('\nGLOBAL FLAGS\n');
    expect.soft(own, id).toMatch(/\nUSAGE\n {2}\$ mts (?!.*--).*\n\n[^]*\nEXAMPLES\n/);
    for (const { name, helpGroup, hidden } of Object.values(flags))
      if (hidden !== true) expect.soft(helpGroup === 'GLOBAL' ? global : own, id).toContain(`--${name}`);
  }
});

describe('the default alias', () => {
  const LIST = ['admin', 'user', 'list'];

  it('is used by the read-only report commands, and by no other command', () => {
    const declaring = commands.filter(({ args }) => JSON.stringify(args).includes('MTS_ALIAS'));
    expect(declaring.map(({ id }) => id)).toEqual(REPORTS);
  });

  it('is named on standard error by every report command that uses it, and those commands send only read requests', async () => {
    for (const id of REPORTS.filter((each) => !NOT_RUN.includes(each))) {
      const { stdout, stderr } = await mts(wordsOf(id), { MC_HOST_only: host });
      expect.soft(stderr, id).toContain(`mts: Using \`only\` (${url}), the only alias.\n`);
      expect.soft(stdout, id).not.toContain('the only alias');
    }
    expect(requests.length).toBeGreaterThan(REPORTS.length / 2);
    expect(requests.filter((request) => !READING.test(request))).toEqual([]);
  });

  it('is not used with a flag that changes something or selects drives', async () => {
    const heal = Object.values(commands.find(({ id }) => id === 'admin:heal')?.flags ?? {})
      .filter(({ helpGroup, name }) => helpGroup !== 'GLOBAL' && name !== 'disable-pager')
      .map(({ name, type, options }) => `admin heal --${name}${type === 'boolean' ? '' : `=${options?.[0] ?? 1}`}`);
    const others = [
      'cluster space --reclaim --yes',
      'cluster losses --acknowledge --yes',
      'admin config history --clear',
      'cluster events --local',
      'cluster status --local',
      'ready --maintenance',
    ];
    for (const line of [...heal, ...others])
      expect
        .soft((await mts(line.split(' '), { MC_HOST_only: host })).stderr, line)
        .toContain('TARGET. With these flags');
    expect([heal.length > 5, requests]).toEqual([true, []]);
  });

  it('is not chosen if there are several aliases; every report command lists them instead', async () => {
    for (const id of REPORTS) {
      const { code, stderr } = await mts(wordsOf(id), { MC_HOST_one: host, MC_HOST_two: host });
      expect.soft(stderr, id).toContain('needs an alias. Specify one, or set MTS_ALIAS to one: one, two.');
      expect.soft(code, id).not.toBe(0);
    }
    expect(requests).toEqual([]);
  });

  it('is the one that MTS_ALIAS names', async () => {
    const { stderr } = await mts(LIST, { MC_HOST_one: host, MC_HOST_two: host, MTS_ALIAS: 'two' });
    expect(stderr).toContain(`Using \`two\` (${url}) from MTS_ALIAS.`);
    expect(requests).not.toEqual([]);
  });

  it.each(['other', 'only/bucket', '.'])(
    'does not fall back to the only configured alias if MTS_ALIAS is %s, which is not an alias; the command fails instead',
    async (value) => {
      const { code, stderr } = await mts(['admin', 'heal'], { MC_HOST_only: host, MTS_ALIAS: value });
      expect([code, requests]).toEqual([1, []]);
      expect(stderr).toContain(`\`${value}\` in MTS_ALIAS is not an alias.`);
    },
  );

  it('is never a preset alias of mc or mts, unless the user has changed that preset', async () => {
    using folder = temporaryFolder('conventions');
    const entry = (at: string, accessKey: string): object => ({
      url: at,
      accessKey,
      secretKey: accessKey,
      api: 'S3v4',
    });
    const presets = {
      gcs: entry('https://storage.googleapis.com', 'YOUR-ACCESS-KEY-HERE'),
      local: entry('http://localhost:9000', ''),
      play: entry('https://play.min.io', 'Q3AM3UQ867SPQQA43P2F'),
      s3: entry('https://s3.amazonaws.com', 'YOUR-ACCESS-KEY-HERE'),
    };
    // This command signs a token and sends no request, so a wrong choice would reach no other host.
    const errorWith = async (aliases: object): Promise<string> => {
      writeFileSync(join(String(folder), 'config.json'), JSON.stringify({ version: '10', aliases }));
      return (await mts(['admin', 'prometheus', 'generate'], { MTS_CONFIG_DIR: String(folder) })).stderr;
    };
    expect(await errorWith(presets)).toContain('No alias is configured');
    expect(await errorWith({ ...presets, prod: entry(url, 'operator') })).toContain('Using `prod`');
    expect(await errorWith({ ...presets, local: entry(url, 'operator') })).toContain('Using `local`');
  });
});
