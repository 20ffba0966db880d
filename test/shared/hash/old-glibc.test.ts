import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';

test(
  'the native HighwayHash add-on for x86-64 loads, and requires no glibc newer than 2.28',
  { tags: ['system'] },
  () => {
    const addon = join(import.meta.dirname, '../../../dist/bundles/highwayhasher-linux-x64.node');
    const table = execFileSync('readelf', ['--version-info', addon], { encoding: 'utf8' });
    expect(Math.max(...[...table.matchAll(/GLIBC_2\.(\d+)/g)].map(([, minor]) => Number(minor)))).toBe(28);
    const module = { exports: {} };
    if (process.arch === 'x64') process.dlopen(module, addon);
    expect('hash256' in module.exports).toBe(process.arch === 'x64');
  },
);
