/**
 * `npm run coverage -- [VITEST ARGUMENTS]` runs tests on an instrumented copy of the checkout, and writes the statement
 * coverage of all their processes and threads to coverage/. V8's own coverage would lose every server that a test kills.
 * coverage/unreached.txt lists the `throw` statements and early returns that did not run.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import coverage from 'istanbul-lib-coverage';
import { createContext } from 'istanbul-lib-report';
import reports from 'istanbul-reports';
import ts from 'typescript';

import { sourceFiles } from '../../../packaging/sources.js';
import { InstrumentedCopy, type Wrap } from './instrumented.js';

const wraps: (Wrap & { readonly range: coverage.Range; readonly refusal: string | undefined })[] = [];

/** The text of a `throw` statement or an early return, with its condition. Undefined for any other node. */
function refusalOf(node: ts.Node): string | undefined {
  const isEarlyReturn = ts.isReturnStatement(node) && !ts.isFunctionLike(node.parent.parent);
  if (!isEarlyReturn && !ts.isThrowStatement(node)) return undefined;
  const isGuarded = ts.isIfStatement(node.parent) && node.parent.thenStatement === node;
  return (isGuarded ? node.parent : node).getText().replace(/\s+/g, ' ').slice(0, 240);
}

/** Probes the statements in functions, and the bodies of arrow functions. Top-level code runs whenever it is loaded. */
function instrument(file: string): void {
  const source = ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest, true);
  const locate = (position: number): coverage.Location => {
    const { line, character } = source.getLineAndCharacterOfPosition(position);
    return { line: line + 1, column: character };
  };
  const add = (node: ts.Node, before: string, after: string): void => {
    const [start, end] = [node.getStart(), node.end];
    const range = { start: locate(start), end: locate(end) };
    wraps.push({ file, start, end, before, after, range, refusal: refusalOf(node) });
  };
  const visit = (node: ts.Node): void => {
    const { parent } = node;
    const probe = `$probe(${wraps.length})`;
    const isListed = ts.isBlock(parent) || ts.isCaseOrDefaultClause(parent);
    const isBody = ts.isIfStatement(parent) || ts.isIterationStatement(parent, false);
    if (ts.isStatement(node) && !ts.isBlock(node) && !ts.isFunctionDeclaration(node)) {
      if (isListed) add(node, `${probe}; `, '');
      else if (isBody) add(node, `{ ${probe}; `, ' }');
    } else if (ts.isArrowFunction(parent) && parent.body === node && !ts.isBlock(node)) add(node, `(${probe}, `, ')');
    ts.forEachChild(node, visit);
  };
  ts.forEachChild(source, visit);
}

for (const file of sourceFiles()) instrument(file);
// The signal reaches Vitest too. The report then covers what has run.
process.on('SIGINT', () => {});
const copy = new InstrumentedCopy(wraps);
copy.bundle();

const given = process.argv.slice(2);
const args = ['vitest', 'run', ...(given.length > 0 ? given : ['--tags-filter=!long && !system && !soak'])];
const { status } = spawnSync('npx', args, { cwd: copy.root, stdio: 'inherit' });

const reached = new Set(copy.log().map(Number));
const files: Record<string, coverage.FileCoverageData> = {};
for (const [id, { file, range }] of wraps.entries()) {
  const path = resolve(file);
  const data = (files[path] ??= { path, statementMap: {}, s: {}, fnMap: {}, f: {}, branchMap: {}, b: {} });
  data.statementMap[id] = range;
  data.s[id] = Number(reached.has(id));
}
rmSync('coverage', { recursive: true, force: true });
const context = createContext({ dir: 'coverage', coverageMap: coverage.createCoverageMap(files) });
reports.create('lcov').execute(context);
const unreached = wraps.flatMap(({ file, range, refusal }, id) =>
  refusal === undefined || reached.has(id) ? [] : `${file}:${range.start.line}: ${refusal}\n`,
);
writeFileSync('coverage/unreached.txt', unreached.join(''));
console.log(`${reached.size} of ${wraps.length} statements ran; see coverage/lcov-report/index.html.`);
console.log(`${unreached.length} throw statements and early returns did not; see coverage/unreached.txt.`);
process.exitCode = status ?? 1;
