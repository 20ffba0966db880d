/**
 * `npm run test:runtimes` runs the round trips on the oldest supported Node.js, on that of the release, and on the newest
 * of each later series. Its arguments go to Vitest.
 */
import { execFileSync, spawnSync } from 'node:child_process';

import { readJson, RELEASE_NODE_VERSION } from '../../packaging/project.js';

const SERIES = [22, 24, 26];
/** Beside the round trips, these cover the assumptions about Node.js in docs/internals/runtime.md. */
const TESTS = [
  'test/runtimes',
  'test/shared/client/connections.test.ts',
  'test/shared/net/listener-connections.test.ts',
  'test/shared/net/raw-target.test.ts',
  'test/server/main/relay.test.ts',
];

/** Returns the version numbers in a text, oldest first. */
function versionsIn(text: string, source: string): string[] {
  const versions = text.match(/\d+\.\d+\.\d+/g);
  if (versions === null) throw new Error(`${source} names no version of Node.js.`);
  return versions.sort(new Intl.Collator('en', { numeric: true }).compare);
}

function newestOf(series: number): string {
  const args = ['view', '--json', `node-linux-${process.arch}@${series}`, 'version'];
  return versionsIn(execFileSync('npm', args, { encoding: 'utf8' }), `npm ${args.join(' ')}`).at(-1)!;
}

const { engines } = readJson('package.json') as { readonly engines: { readonly node: string } };
const versions = new Set([versionsIn(engines.node, 'package.json')[0]!, ...SERIES.map(newestOf), RELEASE_NODE_VERSION]);
const command = ['vitest', 'run', ...TESTS, ...process.argv.slice(2)];

const failed: string[] = [];
for (const version of versions) {
  console.log(`Node.js ${version}`);
  const { status } = spawnSync('bash', ['test/runtimes/with-node.sh', version, ...command], { stdio: 'inherit' });
  if (status !== 0) failed.push(version);
}
if (failed.length > 0) {
  console.error(`Failed on Node.js ${failed.join(', ')}`);
  process.exitCode = 1;
}
