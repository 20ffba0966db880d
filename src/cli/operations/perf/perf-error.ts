/** An error response during a run, with the server's message and status. */
export class PerfError extends Error {
  override readonly name = 'PerfError';
  constructor(
    message: string,
    readonly status: number,
  ) {
    super(message);
  }
}
