import { expect, it } from 'vitest';
import { checkPolicy } from '../../src/operations/input/policy-file.js';

it.each([
  ['{\n  "Version": "2012-10-17",\n  "Statement": [{}],\n}', 'line 4, column 1'],
  ['{"Version": "2012-10-17"\n"Statement": []}', 'line 2, column 1'],
  ['{"Statement": [{"Effect": Allow}]}', 'line 1, column 27'],
  ['{"Statement": [{"Effect": "Allow"}', 'line 1, column 35'],
  ["{'Statement': []}", 'line 1, column 2'],
  ['', 'line 1, column 1'],
])('says where %j is broken', (text, place) => {
  expect(() => checkPolicy(text, 'p.json')).toThrow(new RegExp(`^p\\.json is not JSON: .* in ${place}\\.$`));
});

it.each(['[]', '"x"', 'null', '{"Version":"2012-10-17"}'])('refuses %j, which is no policy', (text) => {
  expect(() => checkPolicy(text, 'p.json')).toThrow('p.json is no policy');
});
