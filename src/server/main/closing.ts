/** Closes resources in reverse order, like AsyncDisposableStack, which Node 20 lacks. */
export class Closing {
  readonly #closers: (() => Promise<unknown>)[] = [];

  defer(close: () => Promise<unknown>): void {
    this.#closers.push(close);
  }

  /** Closes all resources, even if one fails. */
  async close(): Promise<void> {
    const close = this.#closers.pop();
    if (close === undefined) return;
    try {
      await close();
    } finally {
      await this.close();
    }
  }
}
