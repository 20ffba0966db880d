/**
 * Instrumented code calls `$probe`; test/support/tools/instrumented.ts adds this file to src/ of its copy. A probe is
 * logged when it is first reached, so the log covers every thread and process, even one that is killed.
 */
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';

const DIRECTORY = 'PROBE_DIRECTORY';

// The simulation replaces the functions of node:fs.
const [open, write, close] = [openSync, writeSync, closeSync];
const active = new Set(JSON.parse(readFileSync(`${DIRECTORY}/active.json`, 'utf8')) as number[]);
const reached = ((globalThis as { mtsReached?: Uint8Array }).mtsReached ??= new Uint8Array(2 ** 18));

/** True if the mutant with this number is active. */
export function $probe(id: number): boolean {
  if (reached[id] === 0) {
    try {
      const fd = open(`${DIRECTORY}/probes.log`, 'a');
      write(fd, `${id}\n`);
      close(fd);
      reached[id] = 1;
    } catch {
      // A test has used up the file descriptors; the next call tries again.
    }
  }
  return active.has(id);
}
