/**
 * Threads abandoned in a hung system call. On exit, Node waits for every thread, here for as long as the drive hangs.
 * If such a thread remains, the process therefore terminates itself with a signal.
 */

interface Thread {
  on(event: 'exit', listener: () => void): unknown;
  unref(): void;
}

const hung = new Set<Thread>();

/**
 * Tracks the thread as hung, so that it does not delay the exit of the process. Returns a function that undoes the
 * tracking; call it once the thread's system calls have returned.
 */
export function abandonThread(thread: Thread): () => void {
  thread.unref();
  if (hung.size === 0) process.on('exit', terminateProcess);
  hung.add(thread);
  const forget = (): void => {
    if (hung.delete(thread) && hung.size === 0) process.off('exit', terminateProcess);
  };
  thread.on('exit', forget);
  return forget;
}

/** Service managers treat termination by SIGTERM as a clean exit, and by any other signal as a failure. */
function terminateProcess(exitCode: number): void {
  process.removeAllListeners('SIGTERM');
  process.kill(process.pid, exitCode === 0 ? 'SIGTERM' : 'SIGKILL');
}
