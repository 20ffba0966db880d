/**
 * Threads that were given up inside a hung system call. Node waits at the end of a process for each of its threads, here as long as the
 * drive hangs: where one is left, the process ends by a signal instead.
 */

interface Thread {
  on(event: 'exit', listener: () => void): unknown;
  unref(): void;
}

const hung = new Set<Thread>();

/** Neither the process nor anybody in it waits for this thread any more. */
export function abandonThread(thread: Thread): void {
  thread.unref();
  if (hung.size === 0) process.on('exit', endAtOnce);
  hung.add(thread);
  thread.on('exit', () => {
    hung.delete(thread);
    if (hung.size === 0) process.off('exit', endAtOnce);
  });
}

/** Service managers take an end by SIGTERM for a clean one, any other for a failure. */
function endAtOnce(exitCode: number): void {
  process.removeAllListeners('SIGTERM');
  process.kill(process.pid, exitCode === 0 ? 'SIGTERM' : 'SIGKILL');
}
