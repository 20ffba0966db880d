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

it('on a case-insensitive volume, a download refuses a name that differs only in letter case from an earlier download, until that file is gone', () => {
  const at = directoryWith('one', 'ONE', 'two', 'TWO');
  refuseCaseCollision(at('one'), at('Readme'));
  refuseCaseCollision(at('one'), at('Readme'));
  expect(() => refuseCaseCollision(at('two'), at('README'))).toThrow('ignores letter case');
  rmSync(at('one'));
  expect(() => refuseCaseCollision(at('two'), at('README'))).not.toThrow();
});

it('on a case-sensitive volume, a download allows two names that differ only in letter case', () => {
  const at = directoryWith('one', 'two');
  refuseCaseCollision(at('one'), at('Readme'));
  expect(() => refuseCaseCollision(at('two'), at('README'))).not.toThrow();
});
