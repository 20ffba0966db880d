/** Applies lifecycle expiration to the model of a bucket. */
import type { LifecycleRule } from '../../../../src/shared/bucket/index.js';
import type { Model, ModelVersion } from './model.js';
import type { KeptVersion } from './real.js';

const DAY_MS = 24 * 60 * 60 * 1000;

/** @param kept the real bucket's versions afterwards, which supply the IDs of new delete markers */
export function expire(model: Model, rules: readonly LifecycleRule[], kept: readonly KeptVersion[]): void {
  const isOver = (sinceMs: number, days: number | undefined): boolean =>
    days !== undefined && model.clock.now() > (Math.floor(sinceMs / DAY_MS) + days + 1) * DAY_MS;

  for (const [key, versions] of model.keys) {
    const [current, ...older] = versions;
    if (current === undefined) continue;
    const lets = (version: ModelVersion, go: (rule: LifecycleRule) => boolean | undefined): boolean =>
      rules.some((rule) => fits(rule, key, version) && go(rule));
    const gone = new Set<ModelVersion>();

    // Actions on all versions do nothing in a bucket with object lock.
    const goesWhole =
      !model.hasLocks &&
      lets(current, ({ expiration, deleteMarkerDays }) =>
        isOver(
          current.modTimeMs,
          current.isMarker ? deleteMarkerDays : expiration?.allVersions ? expiration.days : undefined,
        ),
      );
    let newer = 0;
    for (const [i, version] of older.entries()) {
      const replacedMs = versions[i]!.modTimeMs;
      const goes = lets(
        version,
        ({ noncurrent }) =>
          noncurrent &&
          newer >= (noncurrent.newerVersions ?? 0) &&
          (noncurrent.days === undefined ? model.clock.now() > replacedMs : isOver(replacedMs, noncurrent.days)),
      );
      if (goesWhole || goes) gone.add(version);
      else newer++;
    }
    const isDue = lets(
      current,
      ({ expiration: { days, dateMs = Infinity, deleteMarker, allVersions } = {} }) =>
        !(model.hasLocks && allVersions) &&
        (isOver(current.modTimeMs, days) ||
          (current.isMarker ? deleteMarker && model.clock.now() > current.modTimeMs : model.clock.now() > dateMs)),
    );
    if (goesWhole || (isDue && current.isMarker && older.length === 0)) gone.add(current);
    else if (isDue && !current.isMarker) model.hide(key, kept.find((one) => one.key === key)?.id ?? '');
    model.keep(key, (version) => !gone.has(version) || model.isLocked(version, false));
  }
}

function fits({ filter }: LifecycleRule, key: string, version: ModelVersion): boolean {
  const { prefix = '', tags, sizeAbove = -1, sizeBelow = Infinity } = filter;
  return (
    key.startsWith(prefix) &&
    (version.isMarker || (version.size > sizeAbove && version.size < sizeBelow)) &&
    tags.every(([name, value]) => version.tags.some(([own, its]) => own === name && its === value))
  );
}
