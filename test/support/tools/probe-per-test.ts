/** A setup file that divides the log of test/support/tools/probe.ts by test. */
import { appendFileSync } from 'node:fs';
import { beforeEach } from 'vitest';

const log = (line: string): void => appendFileSync(`${import.meta.dirname}/../../../probes.log`, `${line}\n`);

function begin(testId: string): void {
  (globalThis as { mtsReached?: Uint8Array }).mtsReached?.fill(0);
  log(`test ${testId}`);
}

log(`pid ${process.pid}`);
beforeEach(({ task }) => {
  begin(task.id);
  return () => begin('');
});
