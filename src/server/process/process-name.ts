import { writeFileSync } from 'node:fs';

/**
 * Sets the name that `pgrep` and `ps -C` look for, which is `MainThread` in Node.js 24. `process.title` would also
 * replace the command line.
 */
export function nameProcess(name: string): void {
  try {
    writeFileSync('/proc/self/comm', name, { flag: 'r+' });
  } catch {
    // Not Linux, or /proc is read-only.
  }
}
