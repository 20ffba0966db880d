/** Runs single test files of an instrumented copy, each time in a new worker of the same Vitest. */
import { createVitest, type TestCase, type TestSpecification, type Vitest } from 'vitest/node';

import { workersOf } from '../servers/server-process.js';
import type { InstrumentedCopy } from './instrumented.js';

export interface Run {
  readonly outcome: 'passed' | 'failed' | 'timeout';
  /** The IDs of the selected tests, in their order. */
  readonly tests: readonly string[];
  /** The test that failed or hung. Undefined if the failure was outside any test. */
  readonly failed: TestCase | undefined;
  readonly longestStepMs: number;
  /** The tests that reached a probe. Code outside tests, such as an import or `beforeAll`, counts for all of them. */
  reaching(id: number): readonly string[];
}

function killTree(pid: number): void {
  try {
    process.kill(pid, 'SIGSTOP');
    for (const child of workersOf({ pid })) killTree(child);
    process.kill(pid, 'SIGKILL');
  } catch {
    // The process has exited.
  }
}

export class MutantRunner {
  readonly #copy: InstrumentedCopy;
  readonly #vitest: Vitest;

  private constructor(copy: InstrumentedCopy, vitest: Vitest) {
    this.#copy = copy;
    this.#vitest = vitest;
    process.prependListener('exit', () => this.#killWorker());
  }

  static async start(copy: InstrumentedCopy): Promise<MutantRunner> {
    const options = { root: copy.root, watch: false, bail: 1, tagsFilter: ['!soak'], reporters: [reporter] };
    process.chdir(copy.root);
    const vitest = await createVitest('test', options);
    for (const { config } of vitest.projects)
      config.setupFiles.push(`${copy.root}/test/support/tools/probe-per-test.ts`);
    await vitest.standalone();
    return new MutantRunner(copy, vitest);
  }

  /** The files below test/ that start with `prefix`. */
  async files(prefix: string): Promise<TestSpecification[]> {
    const files = await this.#vitest.globTestSpecifications([`${this.#copy.root}/test/${prefix}`]);
    if (files.length === 0) throw new Error(`No test file starts with test/${prefix}.`);
    return files.sort((a, b) => a.moduleId.localeCompare(b.moduleId));
  }

  /** Ends at the first failure, or when one test or hook has taken `limitMs`. */
  async run(
    file: TestSpecification,
    active: readonly number[],
    limitMs: number,
    only?: readonly string[],
  ): Promise<Run> {
    this.#copy.reset(active);
    let [outcome, stepStartMs, longestStepMs] = ['passed' as Run['outcome'], performance.now(), 0];
    const timer = setTimeout(() => {
      if (outcome === 'passed') outcome = 'timeout';
      this.#killWorker();
    }, limitMs);
    reporter.onTestCaseResult = () => {
      longestStepMs = Math.max(longestStepMs, performance.now() - stepStartMs);
      stepStartMs = performance.now();
      timer.refresh();
    };
    const specification = file.project.createSpecification(file.moduleId, only && { testIds: [...only] });
    const { unhandledErrors } = await this.#vitest.runTestSpecifications([specification]);
    clearTimeout(timer);
    const { testModule } = specification;
    if (outcome === 'passed' && (unhandledErrors.length > 0 || testModule?.ok() !== true)) outcome = 'failed';

    const reached = new Set<string>();
    let current = '';
    for (const line of this.#copy.log())
      if (line.startsWith('test ')) current = line.slice('test '.length);
      else reached.add(`${current} ${line}`);
    const all = [...(testModule?.children.allTests() ?? [])];
    const tests = only ?? all.map(({ id }) => id);
    return {
      outcome,
      tests,
      failed: all.find((test) => !test.ok()) ?? all.find(({ id }) => id === current),
      longestStepMs,
      reaching: (id) => tests.filter((test) => reached.has(` ${id}`) || reached.has(`${test} ${id}`)),
    };
  }

  #killWorker(): void {
    const line = this.#copy.log().find((text) => text.startsWith('pid '));
    if (line !== undefined) killTree(Number(line.slice('pid '.length)));
  }

  close(): Promise<void> {
    return this.#vitest.close();
  }
}

const reporter = { onTestCaseResult: (): void => {} };
