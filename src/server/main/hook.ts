/**
 * A callback of a service whose receiver opens later, because the receiver depends on that service. Calls before then
 * are dropped.
 */
export class Hook<T> {
  #receiver: ((value: T) => Promise<void>) | undefined;

  readonly call = async (value: T): Promise<void> => this.#receiver?.(value);

  connect(receiver: (value: T) => Promise<void>): void {
    this.#receiver = receiver;
  }
}
