import { expect, test } from 'vitest';
import { lastValues, lenient, spellValues } from '../../../src/shared/base/index.js';

const flags = {
  force: { type: 'boolean', aliases: ['force-start'] },
  recursive: { type: 'boolean', char: 'r' },
  print: { type: 'option', char: 'p' },
  state: { type: 'option', char: 's', options: ['enable', 'S3v4', 's3v4'] },
} as const;

test.each([
  ...['0', 'f', 'F', 'false', 'FALSE', 'False'].map((no) => [`--force=${no}`, '--no-force']),
  ...['1', 't', 'T', 'true', 'TRUE', 'True'].map((yes) => [`--force=${yes}`, '--force']),
  ['-force=false', '--no-force'],
  ['--force-start=false', '--no-force'],
  ['-r=false', '--no-recursive'],
  ['--force --force=false x', '--force --no-force x'],
  ['--print --force=false', '--print --force=false'],
  ['--print=--force=false', '--print=--force=false'],
  ['-- --force=false', '-- --force=false'],
  ['a=false', 'a=false'],
  ['--state Enable ENABLE', '--state enable ENABLE'],
  ['--state=ENABLE', '--state=enable'],
  ['-s S3V4', '-s S3v4'],
  ['--state s3v4', '--state s3v4'],
  ['--state Enabled', '--state Enabled'],
  ['--print Enable', '--print Enable'],
  ['--print --state=ENABLE', '--print --state=ENABLE'],
  ['-- --state ENABLE', '-- --state ENABLE'],
])(
  "flag values in mc's spelling, such as --force=false or another letter case, are normalized: %s becomes %s",
  (typed, meant) => {
    expect(spellValues(typed.split(' '), flags).join(' ')).toBe(meant);
  },
);

test.each(['--force=maybe', '--force=', '-r=no', '--force=constructor'])(
  'the invalid flag value in %s is refused',
  (typed) => {
    expect(() => spellValues([typed], flags)).toThrow(/Invalid boolean value/);
  },
);

test('flag parsing uses the last value of a repeated option, unless the option takes several', () => {
  const options = { name: { type: 'option' }, header: { type: 'option', multiple: true } } as const;
  expect(lenient(options).name).toMatchObject({ multiple: true });
  expect(lastValues({ name: ['a', 'b'], header: ['c', 'd'], force: true }, options)).toEqual({
    name: 'b',
    header: ['c', 'd'],
    force: true,
  });
});
