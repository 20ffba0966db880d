/**
 * `npm run test:mutation AREA [COUNT [SEED]]` plants a sample of small bugs in a copy of the checkout, one at a time, and
 * reports those that the area's tests miss.
 */
import { execFileSync, spawn } from 'node:child_process';
import { hash, randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { transformSync } from 'esbuild';

import { mutantsOf, type Mutant } from './mutants.js';

interface Area {
  /** Matches paths below src/. */
  readonly sources: RegExp;
  /** Filters for Vitest, below test/. The quick ones run first, and most mutants get no further. */
  readonly quick: string;
  readonly slow: string;
}

const AREAS: Readonly<Record<string, Area>> = {
  policy: { sources: /^iam\/policy\//, quick: 'iam/policy', slow: 'iam doctor server/access-model' },
  authorization: {
    sources: /^s3\/access\/|^admin\/authorization/,
    quick: 's3/access.test s3/authorization-context',
    slow: 'server/access admin/ s3/sts s3/largest-requests',
  },
  quorum: {
    sources: /^store\/(?:quorum|record-order|read\/(?:read-version|merge-versions))/,
    quick: 'store/quorum store/record-order store/read/',
    slow: 'store/successive-outages store/failures store/drive-loss simulation/',
  },
  commit: {
    sources: /^store\/write\/(?:transaction|recovery|interrupted|revisions|only-copy|delete|remove-from)/,
    quick: 'store/write/ store/record-order store/contract',
    slow: 'store/successive-outages store/failures store/concurrency simulation/',
  },
  heal: {
    sources: /^store\/heal\/(?:classify|heal-object|heal-version|object-state|remove-stale|journal|drive-heal)\./,
    quick: 'store/heal/heal-object store/heal/journal',
    slow: 'store/heal/ simulation/',
  },
  lifecycle: {
    sources: /^bucket\/(?:expiry|lifecycle|lifecycle-check)\.|^store\/scan\/bucket-expiry/,
    quick: 'bucket/ store/scan/bucket-expiry',
    slow: 'store/scan/ store/model/',
  },
  'object-lock': {
    sources: /^bucket\/(?:legal-hold|object-lock|retention|version-lock)|^store\/write\/set-lock/,
    quick: 'bucket/ store/object-lock store/record-order',
    slow: 's3/handlers/ store/model/',
  },
  sites: { sources: /^sites\/(?:buckets|identities)\//, quick: 'sites/precedence', slow: 'sites/' },
  transfer: {
    sources: /^operations\/(?:transfer|mirror)\//,
    quick: 'operations/transfer/',
    slow: 'operations/mirror/ e2e/transfers/',
  },
};

const [name = '', count = '30', seed = String(randomInt(1e9))] = process.argv.slice(2);
const area = AREAS[name];
if (area === undefined || !(Number(count) >= 1)) {
  console.error(`usage: npm run test:mutation ${Object.keys(AREAS).join('|')} [COUNT [SEED]]`);
  process.exit(2);
}

const sample = readdirSync('src', { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.ts') && area.sources.test(file))
  .flatMap((file) => mutantsOf(`src/${file}`, readFileSync(`src/${file}`, 'utf8')))
  .map((mutant) => ({ ...mutant, rank: hash('sha1', seed + JSON.stringify(mutant)) }))
  .sort((a, b) => a.rank.localeCompare(b.rank))
  .slice(0, Number(count));

const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => interrupted.abort());

// Beside the checkout, so that its packages can be hard links.
const copy = mkdtempSync(`${resolve('.')}-mutation-`);

/** A mutant can make the tests hang, so their whole process group ends with the limit. */
async function passes(filters: string, limitMs: number, errors: 'inherit' | 'ignore' = 'ignore'): Promise<boolean> {
  const files = filters.split(' ').map((filter) => `test/${filter}`);
  const args = ['vitest', 'run', '--bail=1', '--tags-filter=!soak', ...files];
  const child = spawn('npx', args, { cwd: copy, stdio: ['ignore', 'ignore', errors], detached: true });
  const timer = setTimeout(() => child.kill('SIGKILL'), limitMs);
  try {
    return (await once(child, 'exit', { signal: interrupted.signal }))[0] === 0;
  } finally {
    clearTimeout(timer);
    try {
      process.kill(-child.pid!, 'SIGKILL');
    } catch {
      // No process is left.
    }
  }
}

async function limitOf(filters: string): Promise<number> {
  const startMs = performance.now();
  if (!(await passes(filters, 3_600_000, 'inherit'))) throw new Error(`These tests fail without a mutant: ${filters}`);
  return 60_000 + 3 * (performance.now() - startMs);
}

function writeSource(file: string, text: string): void {
  const { code } = transformSync(text, { loader: 'ts', target: 'es2023' });
  writeFileSync(join(copy, file), text);
  writeFileSync(join(copy, 'dist', file.replace(/ts$/, 'js')), code);
}

/** Child processes and threads run the bundles. */
const bundle = (): unknown => execFileSync('npm', ['run', 'build:commands'], { cwd: copy, stdio: 'ignore' });

try {
  const entries = readdirSync('.').filter((entry) => !['.git', 'data', 'node_modules', 'release'].includes(entry));
  execFileSync('cp', ['-a', ...entries, copy]);
  execFileSync('cp', ['-al', 'node_modules', copy]);
  const [quickMs, slowMs] = [await limitOf(area.quick), await limitOf(area.slow)];
  const survivors: Mutant[] = [];
  for (const mutant of sample) {
    const { file, line, start, end, replacement } = mutant;
    const text = readFileSync(file, 'utf8');
    writeSource(file, text.slice(0, start) + replacement + text.slice(end));
    bundle();
    const survives = (await passes(area.quick, quickMs)) && (await passes(area.slow, slowMs));
    writeSource(file, text);
    if (survives) survivors.push(mutant);
    const change = `${text.slice(start, end)} -> ${replacement}`.replace(/\s+/g, ' ');
    console.log(`${survives ? 'SURVIVED' : 'killed  '} ${file}:${line}: ${change}`);
  }
  console.log(`${name}, seed ${seed}: ${sample.length - survivors.length} of ${sample.length} mutants killed`);
} finally {
  rmSync(copy, { recursive: true, force: true });
}
