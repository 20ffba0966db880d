import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { refuseCaseCollision } from '../../../../src/cli/operations/transfer/sink/case-collisions.js';

/** A directory with these files. A temporary file that exists in upper case too makes it look case-insensitive. */
function directoryWith(...names: readonly string[]): (name: string) => string {
  const directory = mkdtempSync(join(tmpdir(), 'mts-case-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const name of names) writeFileSync(join(directory, name), '');
  return (name) => join(directory, name);
}

it('a download refuses a second spelling on a case-insensitive volume until the first file is gone', () => {
  const at = directoryWith('one', 'ONE', 'two', 'TWO');
  refuseCaseCollision(at('one'), at('Readme'));
  refuseCaseCollision(at('one'), at('Readme'));
  expect(() => refuseCaseCollision(at('two'), at('README'))).toThrow('ignores letter case');
  rmSync(at('one'));
  expect(() => refuseCaseCollision(at('two'), at('README'))).not.toThrow();
});

it('a download allows both spellings on a case-sensitive volume', () => {
  const at = directoryWith('one', 'two');
  refuseCaseCollision(at('one'), at('Readme'));
  expect(() => refuseCaseCollision(at('two'), at('README'))).not.toThrow();
});
