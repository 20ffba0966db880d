// @module-tag system
/** The contract of confirmations: what is executed is what was shown, and anything but "yes" is a refusal. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';

import { runMts } from '../support/clients/mts.js';
import { onTerminal } from '../support/clients/pseudo-terminal.js';
import * as scenes from '../support/contracts/confirmation-scenes.js';
import { openAdmin } from '../support/servers/admin-server.js';
import { sourcesMatching } from '../support/source-search.js';

const [CTRL_C, CTRL_D] = ['\u0003', '\u0004'];
const QUESTION = /\(y\/N\)/;
const CLOSED = 'mts: <ERROR> The prompt was closed without an answer.';
const LIBRARY_ERROR = /force closed|PromptError|unsettled|\n\s+at /;
const DAY_MS = 86_400_000;

interface Prompting {
  readonly command: string;
  readonly variant?: string;
  readonly open: () => Promise<scenes.Scene> | scenes.Scene;
  /** Matches the HTTP request that destroys the data. */
  readonly request?: RegExp;
  readonly codeOfNo?: number;
}

const QUARANTINE = { command: 'admin quarantine empty', open: scenes.quarantineScene };
const RECLAIM = { command: 'cluster space', request: /reclaim-shown/ };

const PROMPTING: readonly Prompting[] = [
  { ...QUARANTINE, request: /quarantine\/delete/ },
  { command: 'cluster losses', open: scenes.lossScene, request: /acknowledge/ },
  { ...RECLAIM, variant: 'with orphans', open: scenes.orphanScene },
  { ...RECLAIM, variant: 'with leftovers', open: scenes.leftoverScene },
  { command: 'apply', open: scenes.pruneScene, request: /remove-user/ },
  { command: 'admin replicate add', open: scenes.joinScene, request: /align\?.*dryRun=false/ },
  { command: 'admin replicate promote', open: scenes.promotionScene },
  {
    command: 'format rebuild',
    open: () =>
      scenes.formatScene(([lost, ...peers]) => [
        'format',
        'rebuild',
        lost!,
        ...peers.flatMap((one) => ['--from', one]),
      ]),
    codeOfNo: 0,
  },
  {
    command: 'rescue format',
    open: () => scenes.formatScene((drives) => ['rescue', 'format', ...drives]),
    codeOfNo: 0,
  },
];

/** These commands are confirmed by a flag and show no preview, because their arguments name what they remove. */
const BY_FLAG: readonly (readonly [command: string, rest: string, refusal: string])[] = [
  ['admin replicate remove', 'a --all', 'Removing sites requires --force.'],
  ['event dead-letter remove', 'a --all', 'were not delivered. Add --force to confirm.'],
  ['event remove', 'a/data', '--force flag needs to be passed'],
  ['ilm rule remove', 'a/data --all', '--all and --force must be used together.'],
  ['ilm tier remove', 'a COLD --force', 'To confirm, add --dangerous.'],
  ['replicate remove', 'a/data --all', '--all and --force must be used together.'],
  ['rm', '-r a/data', 'Removal requires --force flag.'],
  ['undo', '-r a/data', 'even the only one. To restore only the deleted objects, add --action DELETE --force.'],
];

/** These commands destroy nothing, and maintenance.test.ts covers their prompts. */
const MAINTENANCE = ['drive offline', 'drive online', 'node cordon', 'node uncordon'];

/**
 * In these commands, --force or --dangerous is not a confirmation. It selects what the command does, or which paths it
 * accepts.
 */
const OTHER_MEANING = ['admin heal', 'heal', 'ilm tier add', 'mirror', 'mv', 'rb'];

const fileOf = (command: string): string => `${command.replaceAll(' ', '/')}.ts`;
const filesOf = (commands: readonly string[]): string[] => [...new Set(commands.map(fileOf))].sort();

describe('the tables of commands in this test', () => {
  const prompting = [...PROMPTING.map(({ command }) => command), ...MAINTENANCE];
  const byFlag = BY_FLAG.map(([command]) => command);

  it('have a row for each command with --yes, --force or --dangerous', () => {
    const { commands } = JSON.parse(readFileSync('oclif.manifest.json', 'utf8')) as {
      commands: Record<string, { flags: object; aliases: string[]; hiddenAliases: string[] }>;
    };
    const flagged = Object.entries(commands)
      .filter(([id, { aliases, hiddenAliases }]) => ![...aliases, ...hiddenAliases].includes(id))
      .filter(([, { flags }]) => ['yes', 'force', 'dangerous'].some((name) => name in flags))
      .map(([id]) => id.replaceAll(':', ' '));
    expect(flagged.filter((one) => ![...prompting, ...byFlag, ...OTHER_MEANING].includes(one))).toEqual([]);
  });

  it('have a row for each command that confirms', () => {
    expect(sourcesMatching('commands', /this\.confirm\(/)).toEqual(filesOf(prompting));
    // guards.test.ts covers the commands that prompt only on a terminal.
    expect(sourcesMatching('commands', /this\.warnOrAsk\(/)).toEqual(filesOf(['admin replicate remove', 'undo']));
    expect(sourcesMatching('commands', /confirmByFlag\(/)).toEqual(filesOf(byFlag));
  });

  it('cover all prompts, because no other source file prompts or fabricates a confirmation', () => {
    const inBoth = (pattern: RegExp): string[] => ['commands', 'src'].flatMap((top) => sourcesMatching(top, pattern));
    expect(inBoth(/@inquirer|readline\/promises|\.question\(/)).toEqual(['cli/framework/command/ask.ts']);
    expect(inBoth(/as Confirmed\b/)).toEqual(['cli/framework/command/confirmation.ts']);
    expect(inBoth(/confirmedByKey\(/)).toEqual(['cli/dashboard/changes.ts']);
    expect(inBoth(/prompts\.confirm\(/)).toEqual(['cli/framework/command/confirmation.ts']);
    // `rm --stdin` reads object names from standard input, which is not a prompt.
    expect(inBoth(/input: process\.stdin/)).toEqual(['rm.ts', 'cli/framework/command/secrets.ts']);
  });
});

describe.each(PROMPTING.map((row) => [`${row.command} ${row.variant ?? ''}`.trim(), row] as const))(
  'the confirmation of `%s`',
  (_, row) => {
    const open = async (): Promise<scenes.Scene> => {
      const scene = await row.open();
      await scene.add('first');
      return scene;
    };

    if (row.variant === undefined || row.variant === 'with orphans')
      it('is refused without a terminal, and by No, Ctrl-D and Ctrl-C', async () => {
        const scene = await open();
        const { words, environment } = scene;
        expect(await runMts(words, environment)).toMatchObject({
          code: 1,
          stderr: expect.stringContaining('--yes') as string,
        });
        for (const [keys, code, text] of [
          ['\r', row.codeOfNo ?? 1, 'Nothing was'],
          [CTRL_D, 1, 'The prompt was closed without an answer'],
          [CTRL_C, 130, ''],
        ] as const) {
          const ended = await onTerminal(words, [[QUESTION, keys]], environment);
          expect(ended).toEqual({ code, screen: expect.stringContaining(text) as string });
          expect(ended.screen).not.toMatch(LIBRARY_ERROR);
        }
        expect(await scene.remaining()).toEqual(['first']);
      });

    it('destroys exactly what the prompt showed, and keeps what appeared afterwards', async () => {
      const scene = await open();
      const { words, environment, proxy } = scene;
      const addAndAgree = async (): Promise<string> => {
        await scene.add('second');
        return 'y\r';
      };
      const { screen } = await onTerminal(words, [[QUESTION, addAndAgree]], environment);
      expect(await scene.remaining(), screen).toContain('second');
      if (row.request !== undefined) {
        proxy!.before = { pattern: row.request, run: () => scene.add('third') };
        // With --yes, `admin replicate add` may quarantine versions that it did not show, because they can be restored.
        const ended = await (row.command === 'admin replicate add'
          ? onTerminal(words, [[QUESTION, 'y\r']], environment)
          : runMts([...words, '--yes'], environment));
        expect(await scene.remaining(), JSON.stringify(ended)).toContain('third');
      }
      expect(await onTerminal(words, [[QUESTION, 'y\r']], environment)).toMatchObject({ code: 0 });
      expect(await scene.remaining()).toEqual([]);
    });
  },
);

describe('admin quarantine empty', () => {
  it('deletes thousands of old versions, and no newer one', async () => {
    const scene = await scenes.quarantineScene();
    for (let index = 0; index < 2100; index++)
      scenes.plantQuarantined(scene.drives.slice(0, 1), `old-${index}`, Date.now() - 8 * DAY_MS);
    scenes.plantQuarantined(scene.drives, 'first', Date.now() - 6 * DAY_MS);
    const { stdout } = await runMts([...scene.words, '--older-than', '7d', '--yes'], scene.environment);
    expect([stdout, await scene.remaining()]).toEqual(['Deleted 2100 versions.\n', ['first']]);
  });

  it('keeps an old quarantined version that appears only after the listing, as on a drive that returns', async () => {
    const scene = await scenes.quarantineScene();
    scenes.plantQuarantined(scene.drives, 'first', Date.now() - DAY_MS);
    const run = (): void => scenes.plantQuarantined(scene.drives, 'second', Date.now() - 2 * DAY_MS);
    scene.proxy!.before = { pattern: /quarantine\/delete/, run };
    await runMts([...scene.words, '--yes'], scene.environment);
    expect(await scene.remaining()).toContain('second');
  });
});

it.each(BY_FLAG)(
  'a destructive command without a prompt is refused unless its confirming flag is given: %s',
  async (command, rest, refusal) => {
    const admin = await openAdmin(1);
    const { url, accessKey, secretKey } = admin.server;
    const environment = { MC_HOST_a: url.replace('//', `//${accessKey}:${secretKey}@`) };
    await runMts(['mb', 'a/data'], environment);
    const ended = await runMts(`${command} ${rest}`.split(' '), environment).finally(() => admin.close());
    expect(ended).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining(refusal) as string });
  },
);

describe('a prompt for credentials', () => {
  const words = ['alias', 'set', 'new', 'http://127.0.0.1:1'];

  it.each([
    ['Ctrl-D for the access key', [[/Access Key/, CTRL_D]], 1, CLOSED],
    ['Ctrl-D after a part of it', [[/Access Key/, `ann${CTRL_D}`]], 1, CLOSED],
    [
      'Ctrl-D for the secret key',
      [
        [/Access Key/, 'anna\r'],
        [/Secret Key/, CTRL_D],
      ],
      1,
      CLOSED,
    ],
    [
      'Ctrl-C for the secret key',
      [
        [/Access Key/, 'anna\r'],
        [/Secret Key/, CTRL_C],
      ],
      130,
      '',
    ],
  ] as const)('ends with a failure and no internal error at %s', async (_, answers, code, text) => {
    const ended = await onTerminal(words, answers);
    expect(ended).toEqual({ code, screen: expect.stringContaining(text) as string });
    expect(ended.screen).not.toMatch(LIBRARY_ERROR);
  });
});
