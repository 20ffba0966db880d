/** Hooks for loading data and running actions. */
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { toError } from '../../../../shared/base/error-text.js';
import { Cell } from './cell.js';

export interface Loaded<T> {
  /** undefined before the first response. */
  readonly value: T | undefined;
  readonly error: Error | undefined;
  readonly reload: () => Promise<void>;
}

/** For each view that shows outdated data, when that data was loaded. */
export const outdated = new Cell<readonly { readonly loadedMs: number }[]>([]);

interface LoadState<T> {
  readonly what: string;
  readonly value?: T;
  readonly error?: Error;
  readonly loadedMs?: number;
  /** A refresh has failed or is overdue. */
  readonly isOutdated?: boolean;
}

/**
 * Loads when the view opens, when `what` changes, and every `everyMs` while the page is visible. If a request is still
 * running when the next refresh is due, that refresh is skipped. The view keeps the previous value, and has an entry in
 * `outdated` until a request succeeds.
 *
 * @param what identifies the data to load
 */
export function useLoad<T>(adminGet: (signal: AbortSignal) => Promise<T>, what: string, everyMs?: number): Loaded<T> {
  const [state, setState] = useState<LoadState<T>>({ what });
  const latest = useRef(adminGet);
  latest.current = adminGet;
  const running = useRef<AbortController>();
  const reload = useCallback(async (): Promise<void> => {
    running.current?.abort();
    const controller = new AbortController();
    running.current = controller;
    try {
      const value = await latest.current(controller.signal);
      if (!controller.signal.aborted) setState({ what, value, loadedMs: Date.now() });
    } catch (error) {
      // A failed refresh keeps the last value, unless that value was loaded for a different `what`.
      if (!controller.signal.aborted)
        setState((before) => ({ ...(before.what === what && before), what, error: toError(error), isOutdated: true }));
    }
    if (running.current === controller) running.current = undefined;
  }, [what]);
  useEffect(() => {
    void reload();
    const refresh = (): void => {
      if (running.current === undefined && document.visibilityState === 'visible') void reload();
      else setState((before) => ({ ...before, isOutdated: true }));
    };
    const timer = everyMs === undefined ? undefined : setInterval(refresh, everyMs);
    return () => {
      clearInterval(timer);
      running.current?.abort();
    };
  }, [reload, everyMs]);
  const { value, error, loadedMs, isOutdated }: LoadState<T> = state.what === what ? state : { what };
  useEffect(() => {
    if (isOutdated !== true || loadedMs === undefined) return undefined;
    const own = { loadedMs };
    outdated.set([...outdated.value, own]);
    return () => outdated.set(outdated.value.filter((one) => one !== own));
  }, [isOutdated, loadedMs]);
  return { value, error, reload };
}

/** The error of an action that failed after its dialog or view was closed. */
export const lateError = new Cell<Error | undefined>(undefined);

/**
 * Tracks a user action: whether it is in progress, and its error. The `closed` signal that `work` receives aborts when
 * the component unmounts.
 */
export function useAction(): {
  readonly isBusy: boolean;
  readonly error: Error | undefined;
  readonly run: (work: (closed: AbortSignal) => Promise<void>) => void;
} {
  const [state, setState] = useState<{ isBusy: boolean; error?: Error }>({ isBusy: false });
  const [closed] = useState(() => new AbortController());
  useLayoutEffect(() => () => closed.abort(), []);
  const run = (work: (closed: AbortSignal) => Promise<void>): void => {
    setState({ isBusy: true });
    work(closed.signal).then(
      () => setState({ isBusy: false }),
      (error: unknown) =>
        closed.signal.aborted ? lateError.set(toError(error)) : setState({ isBusy: false, error: toError(error) }),
    );
  };
  return { isBusy: state.isBusy, error: state.error, run };
}

/** The item that an edit dialog shows, and functions that open and close the dialog. Closing calls `reload`. */
export function useEditor<T>(reload: () => Promise<void>): [T | undefined, open: (item: T) => void, close: () => void] {
  const [edited, setEdited] = useState<T>();
  const close = (): void => {
    setEdited(undefined);
    void reload();
  };
  return [edited, setEdited, close];
}
