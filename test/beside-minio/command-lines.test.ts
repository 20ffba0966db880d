// @module-tag exhaustive
/**
 * mc and mts run the same command lines, each against its own real MinIO. mc also runs them against an mts server:
 *
 *     MTS_MINIO=/path/to/minio MTS_MC=/path/to/mc npx vitest run --project beside-minio test/beside-minio/command-lines.test.ts
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, MTS, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { commandLines, filesOf } from './command-lines.js';
import { MINIO } from './servers.js';

interface Outcome {
  readonly code: number | null;
  readonly output: readonly string[];
}

const programs = {
  mc: [process.env['MTS_MC'] ?? 'mc'],
  mts: [process.execPath, MTS],
} as const;

/** Removes the program's name and whatever differs from run to run. */
function comparable(text: string, port: number): string[] {
  return text
    .replaceAll(`127.0.0.1:${port}`, 'SERVER')
    .replace(/\b(?:mts|mc)\b/g, 'PROGRAM')
    .replace(/\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z| UTC)/g, 'TIME')
    .replace(/\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT/g, 'TIME')
    .replace(/[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g, 'ID')
    .replace(/"(duration|speed|timeLeft|elapsed)":[\d.e+]+/g, '"$1":N')
    .replace(/[\d.]+ ?[KM]?i?B\/s/g, 'SPEED')
    .replace(/[\d.]+(?:ms|µs)/g, 'TOOK')
    .replace(/^(?: *\d+ B \/ \?(?: *SPEED)?)+/gm, '')
    .replace(/(?:X-Amz-[A-Za-z]+|x-amz-[a-z]+|policy)=[^& ]+[& ]?/g, 'SIGNED ')
    .replace(/(bearer_token: |Mc-Attrs: |Uptime: |Version: |1st +│).*/g, '$1…')
    .replace(/\d+ (hours|minutes|seconds)/g, 'N $1')
    .split('\n')
    .map((row) => (row.startsWith('Share: ') ? [...new Set(row.split(/[ ?]/))].sort().join(' ') : row))
    .filter(
      (row) =>
        !/^ *$|^.*Used, .* Objects|, objects not scanned yet$|^Usage:|^ +(Total size|Objects count|Versions count|\d+ object\(s\))|^Object sizes/.test(
          row,
        ),
    )
    .map((row) => row.replace(/[ .]*$/, '').replace(/ {2,}|[─]+/g, ' '));
}

/** Sorts the pieces between the commas, colons and brackets of a row. */
const withSortedParts = (row: string): string =>
  row
    .split(/[,:[\]{}] ?/)
    .sort()
    .join();

/** Removes what depends on timing in mc: how often `pipe` draws its progress, and the total of a dry run. */
const withoutTiming = ({ code, output }: Outcome, words: readonly string[]): Outcome => ({
  code,
  output: output
    .map((row) => row.replace(/(?:\r *(?:\d+ B \/ \?(?: *SPEED)?)?)+ */g, ''))
    .map((row) => (words.includes('--dry-run') ? row.replace(/^│ \d+ B │/, '│ TOTAL │') : row)),
});

async function outcomesOf(program: keyof typeof programs, serverProgram?: string): Promise<Outcome[]> {
  using folder = temporaryFolder(program);
  const [root, work, config] = [folder.toString(), join(folder.toString(), 'work'), join(folder.toString(), 'config')];
  for (const [name, text] of Object.entries(filesOf)) {
    mkdirSync(dirname(join(work, name)), { recursive: true });
    writeFileSync(join(work, name), text);
  }
  const launch = serverProgram === undefined ? {} : { program: serverProgram };
  await using server = await ServerProcess.start([join(root, 'd{1...4}')], { MINIO_CI_CD: '1' }, launch);
  const env = {
    PATH: process.env['PATH'],
    HOME: root,
    TZ: 'UTC',
    MC_CONFIG_DIR: config,
    MTS_CONFIG_DIR: config,
    MC_HOST_m: server.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`),
  };
  const [command, ...first] = programs[program];
  return commandLines.map(({ words, stdin = '', isUnordered = false }) => {
    const { status, stdout, stderr } = spawnSync(command, [...first, ...words], {
      cwd: work,
      env,
      input: stdin,
      encoding: 'utf8',
      timeout: 20_000,
    });
    const output = comparable(`${stdout}\n${stderr}`.replaceAll(work, 'FOLDER').replaceAll(root, 'HOME'), server.port);
    return { code: status, output: isUnordered ? output.map(withSortedParts).sort() : output };
  });
}

const outcomes: Partial<Record<keyof typeof programs, Outcome[]>> = {};
for (const program of ['mc', 'mts'] as const)
  beforeAll(async () => {
    outcomes[program] = await outcomesOf(program, MINIO);
  }, 600_000);

const lines = commandLines.map((line, index) => ({ ...line, text: line.words.join(' '), index }));

describe('mts and mc give the same result for the command line', () => {
  const documented = readFileSync(join(import.meta.dirname, '../../docs/mc-compatibility.md'), 'utf8');

  it.each(lines)('$text', ({ index, differs, hasOwnMessage }) => {
    const [mc, mts] = [outcomes.mc?.[index], outcomes.mts?.[index]];
    if (hasOwnMessage === true) {
      expect(mts?.code).toBe(mc?.code);
      expect(mts?.output.join()).toContain('<ERROR>');
    } else if (differs === undefined) expect(mts).toEqual(mc);
    else {
      expect(mts).not.toEqual(mc);
      expect(documented).toContain(`| ${differs} |`);
    }
  });
});

describe('mc behaves the same against mts and MinIO', () => {
  let onMts: readonly Outcome[] = [];
  beforeAll(async () => {
    onMts = await outcomesOf('mc');
  }, 600_000);
  const isFailure = (outcome: Outcome | undefined): boolean => outcome?.output.join().includes('<ERROR>') === true;

  it.each(lines)('$text', ({ index, words, onMts: difference }) => {
    const [real, own] = [outcomes.mc?.[index], onMts[index]];
    if (difference !== undefined) expect(own).not.toEqual(real);
    // mts words its error messages differently.
    else if (isFailure(real) && isFailure(own)) expect(own?.code).toBe(real?.code);
    else expect(own && withoutTiming(own, words)).toEqual(real && withoutTiming(real, words));
  });
});
