/** Runs the dashboard: its state, actions, effects and terminal. */
import { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import type { Admin } from '../../shared/client/index.js';
import { hasUnicode } from '../views/index.js';
import { loadCluster } from '../operations/index.js';
import { Changes } from './changes.js';
import { Folders } from './folders.js';
import { frameOf } from './frame.js';
import { Heals } from './heals.js';
import { followHistory } from './live-history.js';
import { followTrace } from './live-trace.js';
import { reduce, type Action } from './reducer.js';
import { Screen } from './screen.js';
import { initialState, pollMs, type Effect, type Size, type State } from './state.js';

/** The timeout for stopping heals on the server. */
const STOP_HEALS_LIMIT_MS = 5000;

export interface DashboardOptions {
  readonly admin: Admin;
  readonly alias: string;
  /** The host of the node that is used because the alias's own node is down; undefined otherwise. */
  readonly node: string | undefined;
  /** `BUCKET/PREFIX/` to open in the dashboard's object browser; empty for none. */
  readonly path: string;
  /** Why the admin API is unavailable; empty if it is available. */
  readonly adminFailure: string;
  readonly hasColour: boolean;
  /** Aborting this signal closes the dashboard. */
  readonly signal: AbortSignal;
  /** Registers a cleanup for termination signals; returns the function that unregisters it. */
  readonly onInterrupt: (cleanup: () => Promise<void>) => () => void;
}

/** How the dashboard ended: by the `q` key, by Ctrl-C or an abort of `signal`, or by the loss of the terminal. */
export type DashboardEnd = 'quit' | 'interrupted' | 'hung-up';

/** Takes over the terminal until the user quits, and restores it on every exit path. */
export async function runDashboard(options: DashboardOptions): Promise<DashboardEnd> {
  const { DashboardFeed } = await loadCluster();
  const feed = new DashboardFeed(options.admin);
  const run = new DashboardRun(options, feed.value);
  const forget = options.onInterrupt(() => run.heals.close());
  const interrupt = (): void => run.end('interrupted');
  const hangup = (): void => run.end('hung-up');
  const resize = (): void => run.resized();
  options.signal.addEventListener('abort', interrupt, { once: true });
  // Keep a listener on each signal, or Ink would exit at once, before the cleanup has finished. The signal listeners of
  // the `mts dashboard` command, which calls this function, do not suffice, because they are removed when they fire.
  process.on('SIGHUP', hangup).on('SIGINT', ignore).on('SIGTERM', ignore);
  process.stdout.on('resize', resize);
  // If the terminal is closed, a read or write can fail before SIGHUP arrives. Treat that as the hangup.
  for (const stream of [process.stdin, process.stdout]) stream.on('error', hangup);
  try {
    const { path, adminFailure } = options;
    if (path !== '' || adminFailure !== '') run.dispatch({ kind: 'browse', path });
    await run.open();
    if (adminFailure === '') {
      feed.listen();
      void keepPolling(feed, run);
    }
    return await run.ended;
  } finally {
    run.close();
    feed.close();
    await Promise.race([run.heals.close(), sleep(STOP_HEALS_LIMIT_MS, undefined, { ref: false })]);
    forget();
    process.off('SIGHUP', hangup).off('SIGINT', ignore).off('SIGTERM', ignore);
    process.stdout.off('resize', resize);
    for (const stream of [process.stdin, process.stdout]) stream.off('error', hangup);
    options.signal.removeEventListener('abort', interrupt);
  }
}

const ignore = (): void => undefined;

async function keepPolling(
  feed: { value: State['value']; poll: () => Promise<State['value']> },
  run: DashboardRun,
): Promise<void> {
  while (!run.closed.aborted) {
    const interval = sleep(pollMs(feed.value), undefined, { signal: run.closed }).catch(ignore);
    const value = await feed.poll();
    run.dispatch({ kind: 'value', value, nowMs: Date.now() });
    await interval;
  }
}

class DashboardRun {
  readonly heals: Heals;
  readonly ended: Promise<DashboardEnd>;
  readonly #options: DashboardOptions;
  readonly #folders: Folders;
  readonly #changes: Changes;
  readonly #screen = new Screen(process.stdout);
  readonly #closed = new AbortController();
  /** Stops the requests of the live trace or of the event history, whichever of these views is open. */
  #liveView: AbortController | undefined;
  #state: State;
  #draw: () => void = () => undefined;
  #unmount: () => void = () => undefined;
  #settle: { readonly resolve: (end: DashboardEnd) => void; readonly reject: (error: unknown) => void } | undefined;

  constructor(options: DashboardOptions, value: State['value']) {
    this.#options = options;
    this.#state = {
      ...initialState(options.alias, sizeOf(process.stdout), value),
      adminFailure: options.adminFailure,
      node: options.node,
    };
    this.#folders = new Folders(options.admin.s3, (folder) => this.dispatch({ kind: 'folder', folder }));
    this.#changes = new Changes(options.admin, options.alias, (dialog) => this.dispatch({ kind: 'dialog', dialog }));
    this.heals = new Heals(options.admin, (job) => this.dispatch({ kind: 'heal', job }));
    this.ended = new Promise((resolve, reject) => {
      this.#settle = { resolve, reject };
    });
  }

  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  async open(): Promise<void> {
    // Keep V8's young generation at its current size. The short-lived objects of each frame would otherwise make V8
    // enlarge it, and the process would use more memory.
    setFlagsFromString('--semi-space-growth-factor=1');
    const [{ createElement }, { render }, { Dashboard }] = await Promise.all([
      import('react'),
      import('ink'),
      import('./components.js'),
    ]);
    const looks = { hasColour: this.#options.hasColour, hasUnicode: hasUnicode() };
    const element = () =>
      createElement(Dashboard, {
        frame: frameOf(this.#state),
        looks,
        onKey: (key: string) => this.dispatch({ kind: 'key', key }),
      });
    this.#screen.open();
    // With `debug`, Ink emits every frame in full. `Screen` then writes only the changed lines to the terminal.
    const app = render(element(), {
      stdout: frameStream(this.#screen),
      stdin: process.stdin,
      debug: true,
      exitOnCtrlC: false,
      patchConsole: false,
    });
    this.#draw = () => app.rerender(element());
    this.#unmount = app.unmount;
    app.waitUntilExit().catch((error: unknown) => this.#settle?.reject(error));
  }

  dispatch(action: Action): void {
    if (this.closed.aborted) return;
    const { state, effects } = reduce(this.#state, action);
    this.#state = state;
    this.#draw();
    for (const effect of effects) this.#apply(effect);
  }

  resized(): void {
    this.#screen.forget();
    this.dispatch({ kind: 'size', ...sizeOf(process.stdout) });
  }

  end(how: DashboardEnd): void {
    this.#settle?.resolve(how);
  }

  close(): void {
    this.#closed.abort(new Error('closed'));
    this.#liveView?.abort(new Error('closed'));
    this.#folders.close();
    this.#changes.dismiss();
    this.#screen.close();
    this.#unmount();
  }

  #apply(effect: Effect): void {
    switch (effect.kind) {
      case 'quit':
        return this.end(effect.isInterrupted ? 'interrupted' : 'quit');
      case 'heal':
        return void this.heals.run(effect.target);
      case 'browse':
        return void this.#folders.open(effect.path, this.#state.value.buckets, effect.isRecount);
      case 'close-browser':
        return this.#folders.close();
      case 'plan':
        return void this.#changes.plan(effect.change);
      case 'confirm':
        return void this.#changes.confirm();
      case 'dismiss':
        return this.#changes.dismiss();
      case 'history':
      case 'trace':
        this.#liveView?.abort(new Error('closed'));
        this.#liveView = effect.isOn ? new AbortController() : undefined;
        if (this.#liveView !== undefined) void this.#follow(effect, this.#liveView.signal);
    }
  }

  #follow({ kind, of = {} }: Extract<Effect, { readonly isOn: boolean }>, signal: AbortSignal): Promise<void> {
    const { admin } = this.#options;
    if (kind === 'history')
      return followHistory(admin, of, (update) => this.dispatch({ kind: 'history', update }), signal);
    return followTrace(
      admin,
      {
        lines: (lines) => this.dispatch({ kind: 'trace', lines }),
        failed: (failure) => this.dispatch({ kind: 'trace-failed', failure }),
      },
      signal,
    );
  }
}

function sizeOf({ columns, rows }: Size): Size {
  return { columns: columns || 80, rows: rows || 24 };
}

/** The stream that Ink uses as its terminal. */
function frameStream(screen: Screen): NodeJS.WriteStream {
  const stream = new Writable({
    decodeStrings: false,
    write: (frame, _encoding, done) => {
      screen.draw(String(frame));
      done();
    },
  });
  Object.defineProperty(stream, 'columns', { get: () => process.stdout.columns || 80 });
  return stream as unknown as NodeJS.WriteStream;
}
