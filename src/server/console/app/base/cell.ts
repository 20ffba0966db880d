/** An observable value that views subscribe to. */
import { useEffect, useReducer } from 'preact/hooks';

export class Cell<T> {
  readonly #listeners = new Set<() => void>();
  #value: T;

  constructor(value: T) {
    this.#value = value;
  }

  get value(): T {
    return this.#value;
  }

  set(value: T): void {
    if (value === this.#value) return;
    this.#value = value;
    for (const listener of this.#listeners) listener();
  }

  /** Returns the unsubscribe function. */
  follow(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

export function useCell<T>(cell: Cell<T>): T {
  const [, draw] = useReducer((count: number) => count + 1, 0);
  const { value } = cell;
  useEffect(() => {
    // The value may have changed since the render.
    if (cell.value !== value) draw(undefined);
    return cell.follow(() => draw(undefined));
  }, [cell]);
  return value;
}
