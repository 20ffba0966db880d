/** A log wrapper that forwards every record, keeps the latest ones, and sends new ones to subscribers. */
import { logFieldText, sanitize, type Clock, type Log } from '../../shared/base/index.js';

export interface LogRecord {
  readonly level: 'INFO' | 'WARNING' | 'ERROR';
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  readonly message: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** How many records are kept: about as many as a person would scroll back through. */
const RECORDS_MAX = 1000;

export class RecentLog implements Log {
  readonly #records: LogRecord[] = [];
  readonly #listeners = new Set<(record: LogRecord) => void>();

  constructor(
    private readonly next: Log,
    private readonly clock: Clock,
  ) {}

  info(message: string, fields?: Record<string, unknown>): void {
    this.next.info(message, fields);
    this.#keep('INFO', message, fields);
  }

  warn(message: string, fields?: Record<string, unknown>): void {
    this.next.warn(message, fields);
    this.#keep('WARNING', message, fields);
  }

  error(message: string, fields?: Record<string, unknown>): void {
    this.next.error(message, fields);
    this.#keep('ERROR', message, fields);
  }

  /** The last `count` records, oldest first; all of them for 0 or less. */
  last(count: number): readonly LogRecord[] {
    return count <= 0 ? [...this.#records] : this.#records.slice(-count);
  }

  /** Subscribes to new records. Returns the unsubscribe function. */
  listen(listener: (record: LogRecord) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #keep(level: LogRecord['level'], message: string, fields: Record<string, unknown> = {}): void {
    const texts = Object.entries(fields).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, sanitize(logFieldText(value), { name })] as const],
    );
    const record = { level, timeMs: this.clock.now(), message: sanitize(message), fields: Object.fromEntries(texts) };
    this.#records.push(record);
    if (this.#records.length > RECORDS_MAX) this.#records.shift();
    for (const listener of this.#listeners) listener(record);
  }
}
