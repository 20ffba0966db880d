import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { mustApply, requireAllApplied } from '../../packaging/bundle/applied.js';
import * as rewrites from '../../packaging/bundle/rewrites.js';
import { binaryComponents, npmComponent } from '../../packaging/inventory/components.js';
import { temporaryFolder } from '../support/folders.js';

it.each<[string, (text: string) => string]>([
  ['isDevelopment()', (text) => rewrites.replaceExactly(text, 'isDev()', 'false')],
  ["import fs, { open } from 'node:fs';", rewrites.requireBuiltins],
  ['const load = createRequire(import.meta.url);', rewrites.revealRequires],
  ['import.meta.dirname', (text) => rewrites.locateFiles(text, 'a.js', () => undefined)],
  ["const a_1 = require('./a');", rewrites.requireLazily],
  ['import(`a`)', (text) => rewrites.redirectImports(text, 1)],
])('the build fails for code that it cannot rewrite: %s', (text, rewrite) => {
  expect(() => rewrite(text)).toThrow(/^Cannot rewrite/);
});

it('the build fails if one of its source rewrites has matched nothing', () => {
  const rewrite = mustApply((text) => text.replace('old', 'new'), 'renaming');
  rewrite('other');
  expect(requireAllApplied).toThrow(/renaming/);
  rewrite('old');
  expect(requireAllApplied).not.toThrow();
});

it('the build fails for a package or crate whose licence text is unknown', () => {
  using folder = temporaryFolder('package');
  const at = (name: string): string => join(String(folder), name);
  writeFileSync(at('package.json'), JSON.stringify({ name: 'novel', version: '1.0.0', license: 'MIT' }));
  expect(() => npmComponent(at('.'))).toThrow(/novel has no file with its licence/);
  writeFileSync(at('addon'), '\0C:\\cargo\\novel-crate-1.2.3\\src\\lib.rs\0');
  expect(() => binaryComponents('node_modules/highwayhasher', at('addon'))).toThrow(/crate novel-crate/);
});
