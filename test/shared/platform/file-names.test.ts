import { expect, it } from 'vitest';
import { windowsNameProblem } from '../../../src/shared/platform/index.js';

const positions = (name: string): string[] => [name, `${name}/`, `a/${name}`, `a/${name}/b`];

it('refuses the names that Windows reserves, anywhere in a path', () => {
  const devices = ['CON', 'prn', 'Aux.c', 'nul.tar.gz', 'NUL .txt', 'COM9', 'lpt1.x', 'COM²', 'conout$'];
  const names = [...devices, 'a.', 'a ', '...', ...Array.from('<>:"\\|?*\x01\n\x1f', (one) => `a${one}b`)];
  expect(names.flatMap(positions).filter((path) => windowsNameProblem(path) === undefined)).toEqual([]);
});

it('accepts names that only resemble those that Windows reserves', () => {
  const names = ['console', 'null', 'COM10', 'a.con', 'con x', '.aux', ' a', 'a..b', "#%&+;=[]'~", '日本'];
  expect(names.flatMap(positions).filter(windowsNameProblem)).toEqual([]);
});
