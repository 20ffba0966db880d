/** Runs mirrors in a `Scene` (a temporary directory and two in-memory servers), and records their events. */

import { ConnectionError } from '../../../../src/shared/client/index.js';
import { runMirror, type MirrorRunOptions } from '../../../../src/cli/operations/mirror/index.js';
import { DryRun } from '../../../../src/cli/operations/transfer/dry-run.js';
import type { Location } from '../../../../src/cli/operations/transfer/location.js';
import { TransferTotals } from '../../../../src/cli/operations/transfer/totals.js';
import type { Scene } from '../transfer/scene.js';

export type Options = Partial<MirrorRunOptions> & { readonly isDryRun?: boolean; readonly backup?: string };

export const { signal } = new AbortController();
export const [OVERWRITE, REMOVE] = [{ isOverwriting: true }, { isRemoving: true }];
export const BOTH = { ...OVERWRITE, ...REMOVE };
export const REFUSED = new ConnectionError('refused', 'ECONNREFUSED', undefined);

export const optionsOf = (scene: Scene, { isDryRun, backup, ...own }: Options): MirrorRunOptions => ({
  transfer: {
    metadata: {},
    isPreserving: false,
    isMove: false,
    itemParallel: 1,
    dryRun: isDryRun ? new DryRun(signal) : undefined,
  },
  ...{
    isOverwriting: false,
    isRemoving: false,
    isSkippingErrors: false,
    excludeBuckets: [],
    excludeStorageClasses: [],
  },
  backupDir: backup === undefined ? undefined : scene.at(backup),
  signal,
  ...own,
});

/** Records `+copy`, `-removal`, `~conflict`, `?obstacle` and `!failure`. */
export function listenerOf(scene: Scene) {
  const events: string[] = [];
  const record = (sign: string, { text }: Location, detail = ''): void =>
    void events.push(scene.short(sign + text + detail));
  const reason = (error: unknown): string => `(${(error as Error).message})`;
  return {
    take: (): string => events.splice(0).sort().join(' '),
    onStart: ({ target }: { target: Location }) => record('+', target),
    onFailed: ({ target }: { target: Location }, error: unknown) => record('!', target, reason(error)),
    onRemove: (target: Location) => record('-', target),
    onRemoveFailed: (target: Location, error: unknown) => record('!', target, reason(error)),
    onConflict: (target: Location, kind: string) => record('~', target, `:${kind}`),
    onObstacle: (location: Location) => record('?', location),
    onInterrupted: (error: unknown) => void events.push(reason(error)),
  };
}

export async function mirror(
  scene: Scene,
  route: string,
  options: Options = {},
  totals = new TransferTotals(),
): Promise<string> {
  const [source, target] = route.split(' ').map((name) => scene.at(name));
  const listener = listenerOf(scene);
  await runMirror(
    { source: source!, target: target!, options: optionsOf(scene, options), context: scene.context() },
    listener,
    totals,
  ).catch(listener.onInterrupted);
  return listener.take();
}
