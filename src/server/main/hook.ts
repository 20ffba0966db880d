/**
 * A callback whose receiver is connected later. It breaks a dependency cycle: a service needs the callback when it
 * opens, but the receiver needs that service and so opens after it. Calls before `connect` are dropped.
 */
export class Hook<T> {
  #receiver: ((value: T) => Promise<void>) | undefined;

  readonly call = async (value: T): Promise<void> => this.#receiver?.(value);

  connect(receiver: (value: T) => Promise<void>): void {
    this.#receiver = receiver;
  }
}
