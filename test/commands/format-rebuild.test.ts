// @module-tag system
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { emptyDrive, unpackFixture } from '../support/fixtures/fixture.js';
import { formatFile } from '../support/drives/rebuild-harness.js';
import { runMts } from '../support/clients/mts.js';
import { onTerminal } from '../support/clients/pseudo-terminal.js';

describe('format rebuild with two free slots', () => {
  let root: string;
  let drives: readonly string[];
  let identity: string;
  let words: readonly string[];
  beforeAll(() => {
    root = mkdtempSync(join(tmpdir(), 'mts-test-rebuild-command-'));
    ({ drives } = unpackFixture('2025-xl4', root));
    identity = readFileSync(formatFile(drives[2]!)).toString();
    for (const drive of [drives[1]!, drives[2]!]) emptyDrive(drive);
    words = ['format', 'rebuild', drives[2]!, '--from', drives[0]!, '--from', drives[3]!];
  });
  afterAll(() => rmSync(root, { recursive: true }));

  it('suggests --slot if it cannot prompt', async () => {
    const { code, stderr } = await runMts(words, {});
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/any of 2 drives.*1\/1\/2 \(.*1\/1\/3 \(.*--slot POOL\/SET\/DRIVE/s),
    ]);
    expect(existsSync(formatFile(drives[2]!))).toBe(false);
  });

  it('takes Ctrl-D at the choice of a slot as a refusal', async () => {
    const { code, screen } = await onTerminal(words, [[/Select the position/, '\u0004']]);
    expect([code, screen]).toEqual([1, expect.stringContaining('The prompt was closed without an answer')]);
    expect(existsSync(formatFile(drives[2]!))).toBe(false);
  });

  it('prompts for the slot on a terminal, shows the plan, and confirms before it writes', async () => {
    const down = '\u001b[B';
    const { code, screen } = await onTerminal(words, [
      [/Select the position.*1\/1\/2.*1\/1\/3/s, down],
      [/1\/1\/3/, '\r'],
      [/Write this identity\?/, 'y\r'],
    ]);
    expect(code, screen).toBe(0);
    expect(screen).toContain('specified explicitly');
    expect(readFileSync(formatFile(drives[2]!)).toString()).toBe(identity);
  });
});
