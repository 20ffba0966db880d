/** A pause for the retry loops of startup, which ends early if the server receives a request to stop. */

/** Thrown if the server is stopped while it waits for other nodes. */
export class StoppedError extends Error {}

/** Waits for `pauseMs`. Throws a StoppedError if `stopped` resolves first. */
export async function pauseUnless(stopped: Promise<unknown> | undefined, pauseMs: number): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const isStopped = await Promise.race([
    new Promise<false>((resolve) => {
      timer = setTimeout(() => resolve(false), pauseMs);
    }),
    stopped?.then(() => true) ?? new Promise<never>(() => {}),
  ]);
  clearTimeout(timer);
  if (isStopped) throw new StoppedError('the server was stopped while it waited for other nodes');
}
