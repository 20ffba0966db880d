// @module-tag long
// @module-tag system
/**
 * Every pair of the options of `mirror` and `cp -r` that select, replace or remove, and larger sets, against a model.
 * MTS_TEST_SEED chooses other trees and routes, and MTS_TEST_CASE runs only the case with that seed. The mount point for
 * --one-file-system needs root.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { forEachParallel } from '../../../src/shared/base/index.js';
import { IS_SOAK, scaled } from '../../support/soak.js';
import { largerSets, optionsOf, pairs, rollbacks, unclassified, type Case } from './options.js';
import { runCase, Violation } from './run-case.js';
import { serverWith, type Endpoint } from './servers.js';

const SEED = Number(process.env['MTS_TEST_SEED'] ?? 0);
const ONLY = process.env['MTS_TEST_CASE'];
/** A watch is a process that mostly waits. The other commands take turns in this process. */
const WATCHES_PARALLEL = 8;
const EXAMPLES_MAX = 3;

let server: Endpoint;
beforeAll(async () => void (server = await serverWith({ plain: false, versioned: true })));
afterAll(() => server[Symbol.asyncDispose]());

/** The number of failed cases of each kind, with examples. */
async function failuresOf(cases: readonly Case[], parallel = 1): Promise<string> {
  const failures = new Map<string, { readonly seed: string; readonly text: string }[]>();
  const chosen = cases.filter(({ seed }) => (ONLY ?? seed) === seed);
  await forEachParallel(chosen, parallel, (spec) =>
    runCase(spec, server.port).catch((error: unknown) => {
      const kind = error instanceof Violation ? error.kind : 'the test fails';
      const text = error instanceof Violation ? error.message : `${String(error)}\n${(error as Error).stack}`;
      failures.set(kind, [...(failures.get(kind) ?? []), { seed: spec.seed, text }]);
    }),
  );
  return [...failures]
    .flatMap(([kind, all]) => [
      `### ${all.length} of ${chosen.length} cases: ${kind}: ${all.map(({ seed }) => seed).join('; ')}`,
      ...all.slice(0, EXAMPLES_MAX).map(({ text }) => text),
    ])
    .join('\n\n');
}

const isWatch = ({ options }: Case): boolean => options.has('watch');
const sets = largerSets(SEED, scaled(15, 1000), 'small');
const ofPairs = { mirror: pairs(SEED, 'mirror', !IS_SOAK), cp: pairs(SEED, 'cp', !IS_SOAK) };

test.each(['mirror', 'cp'] as const)(
  'every option of %s is known to the test model, and is tested together with every other option',
  (command) => {
    expect(unclassified(command)).toEqual([]);
    for (const name of optionsOf(command)) {
      const met = ofPairs[command].flatMap(({ options }) => (options.has(name) ? [...options] : []));
      expect(new Set(met), name).toEqual(new Set(optionsOf(command)));
    }
  },
);

test.each([
  ['pairs of options of mirror', ofPairs.mirror.filter((each) => !isWatch(each)), 1],
  ['pairs of options of cp -r', ofPairs.cp, 1],
  ['options of a rollback', rollbacks(SEED), 1],
  ['larger sets of options', sets.filter((each) => !isWatch(each)), 1],
  ['options with --watch', [...ofPairs.mirror, ...sets].filter(isWatch), WATCHES_PARALLEL],
  ['multipart files', largerSets(SEED, scaled(4, 40), 'large'), 1],
  ['more names than a page of a listing', largerSets(SEED, scaled(1, 12), 'many'), 1],
])(
  'mirror and cp copy and remove exactly what a reference model predicts, for %s',
  { timeout: 3_600_000 },
  async (_name, cases, parallel) => {
    const failures = await failuresOf(cases, parallel);
    expect(failures.length, failures).toBe(0);
  },
);
