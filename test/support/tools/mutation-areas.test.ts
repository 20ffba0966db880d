import { readdirSync } from 'node:fs';
import { expect, it } from 'vitest';

import { sourceFiles } from '../../../packaging/sources.js';
import { AREAS, STAGES } from './mutation-areas.js';

const sources = sourceFiles();
const tests = readdirSync('test', { recursive: true, encoding: 'utf8' }).filter((file) => /\.test\.tsx?$/.test(file));

/** Expands the groups of a pattern, so that one valid alternative cannot hide an outdated one. */
function alternatives(pattern: string): string[] {
  const [group, choices = ''] = /\(\?:([^()]*)\)/.exec(pattern) ?? [];
  if (group === undefined) return [pattern];
  return choices.split('|').flatMap((choice) => alternatives(pattern.replace(group, choice)));
}

it.each(Object.entries(AREAS))('the mutation testing area %s lists only existing files', (_name, area) => {
  const patterns = alternatives(area.sources.source).map((text) => new RegExp(text));
  expect(patterns.filter((pattern) => !sources.some((file) => pattern.test(file)))).toEqual([]);
  const prefixes = STAGES.flatMap((stage) => area[stage]?.split(' ') ?? []);
  expect(prefixes.filter((prefix) => !tests.some((file) => file.startsWith(prefix)))).toEqual([]);
});
