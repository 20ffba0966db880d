/**
 * Tracing of a running server: one event per request, drive call or internal step. Without listeners it costs one
 * comparison per event.
 */

export type TraceKind = 'http' | 'storage' | 'internal' | 'healing' | 'scanner' | RecordKind;
/** Records for external targets: bucket notifications and the audit log. */
export type RecordKind = 'event' | 'request';

export interface TraceHttp {
  readonly method: string;
  /** As sent, without the query. */
  readonly path: string;
  readonly rawQuery: string;
  readonly protocol: string;
  readonly requestHeaders: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** Address of the client. */
  readonly client: string;
  /** The authenticated user, or the owner of the access key. */
  readonly user?: string | undefined;
  readonly status: number;
  readonly responseHeaders: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly receivedBytes: number;
  readonly sentBytes: number;
  readonly firstByteMs: number;
}

export interface TraceEvent {
  readonly kind: TraceKind;
  /** What was done, by MinIO's names: `s3.GetObject`, `storage.ReadXL`. */
  readonly name: string;
  /** Wall clock, milliseconds since 1970. */
  readonly startedMs: number;
  readonly durationMs: number;
  /** Path of the request, or drive, volume and path of a drive call. */
  readonly path: string;
  readonly bytes?: number;
  readonly error?: string;
  readonly http?: TraceHttp;
  /** The payload of a RecordKind event. */
  readonly record?: object;
}

type TraceListener = (event: TraceEvent) => void;
type WantedListener = (kinds: readonly TraceKind[]) => void;

export class Tracer {
  readonly #listeners = new Map<TraceKind, Set<TraceListener>>();
  readonly #wantedListeners = new Set<WantedListener>();

  /** True if this kind has a listener; the caller creates an event only then. */
  wants(kind: TraceKind): boolean {
    return this.#listeners.size > 0 && this.#listeners.has(kind);
  }

  /** The kinds that currently have listeners. */
  get wanted(): readonly TraceKind[] {
    return [...this.#listeners.keys()];
  }

  /** Calls `listener` whenever `wanted` changes. Returns a function that unsubscribes. */
  onWanted(listener: WantedListener): () => void {
    this.#wantedListeners.add(listener);
    return () => this.#wantedListeners.delete(listener);
  }

  publish(event: TraceEvent): void {
    for (const listener of this.#listeners.get(event.kind) ?? []) listener(event);
  }

  /** Subscribes to events of these kinds. Returns a function that unsubscribes. */
  listen(kinds: Iterable<TraceKind>, listener: TraceListener): () => void {
    const wanted = [...kinds];
    for (const kind of wanted) {
      const listeners = this.#listeners.get(kind) ?? new Set();
      this.#listeners.set(kind, listeners.add(listener));
    }
    this.#notifyWanted();
    return () => {
      for (const kind of wanted) {
        const listeners = this.#listeners.get(kind);
        listeners?.delete(listener);
        if (listeners?.size === 0) this.#listeners.delete(kind);
      }
      this.#notifyWanted();
    };
  }

  #notifyWanted(): void {
    for (const listener of this.#wantedListeners) listener(this.wanted);
  }
}
