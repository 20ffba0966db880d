/** Holds S3 requests while an operator has frozen the S3 API (`mts admin service freeze`), or during startup. */
export class FreezeGate {
  #waiting: (() => void)[] | undefined;
  #listener: (isShut: boolean) => void = () => undefined;

  get isOpen(): boolean {
    return this.#waiting === undefined;
  }

  /** Requests that wait for the gate to open. */
  get waiting(): number {
    return this.#waiting?.length ?? 0;
  }

  /** Sets the callback for whenever the gate is shut or opened. */
  onChange(listener: (isShut: boolean) => void): void {
    this.#listener = listener;
  }

  shut(): void {
    this.#waiting ??= [];
    this.#listener(true);
  }

  open(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const go of waiting) go();
    this.#listener(false);
  }

  /** Calls back when the gate is open. */
  pass(go: () => void): void {
    if (this.#waiting === undefined) go();
    else this.#waiting.push(go);
  }
}
