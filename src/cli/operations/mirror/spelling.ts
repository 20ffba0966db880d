/**
 * A mirror compares names exactly. If the target's file system takes `A` for `a`, copying `A` would overwrite `a`, and
 * removing `a` would then remove the copy.
 */
import { UsageError } from '../../../shared/base/index.js';
import { ExactNames } from '../../../shared/platform/index.js';
import type { CopyItem } from '../transfer/copy-plan.js';
import type { Location } from '../transfer/location.js';

/** Returns a function that makes a copy fail with EEXIST while its name exists under another spelling. */
export function spellingGuard(target: Location): ((item: CopyItem, name: string) => void) | undefined {
  if (process.platform === 'linux' || target.kind !== 'local') return undefined;
  const names = new ExactNames(target.text);
  return (item, name) => {
    item.checkTarget = () => {
      const path = names.conflictIn(name);
      if (path === undefined) return;
      const error = new UsageError(
        `\`${path}\` exists under another spelling, and this file system ignores letter case.`,
        'Rename or exclude one of the two, or use --remove if the source no longer has the other.',
      );
      throw Object.assign(error, { code: 'EEXIST' });
    };
  };
}
