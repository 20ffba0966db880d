/** Summarizes a comparison of drives in one sentence. */
import { plural } from '../../../shared/base/index.js';
import type { DriveCondition, FormatReport } from './findings.js';

const FAULTS: readonly (readonly [condition: DriveCondition, one: string, many: string])[] = [
  ['different', 'disagrees with the others', 'disagree with the others'],
  ['doubled', "duplicates another drive's identity", 'have the same identity'],
  ['foreign', 'belongs to another deployment', 'belong to other deployments'],
  ['nameless', 'has no drive ID', 'have no drive ID'],
  ['unformatted', 'is not formatted', 'are not formatted'],
  ['missing', 'is not a directory', 'are not directories'],
  ['offline', 'is unreachable', 'are unreachable'],
  ['unreadable', 'cannot be read', 'cannot be read'],
];

export function summarize({ drives, deploymentId, pools, missing, isWhole }: Omit<FormatReport, 'summary'>): string {
  const [pool] = pools;
  const [drive] = drives;
  if (pool === undefined && drives.length === 1)
    return `${drive?.path ?? ''} is not a readable drive: ${drive?.remark ?? ''}.`;
  if (pool === undefined)
    return `None of the ${drives.length} directories is a readable drive: ${listed(faults(drives))}.`;
  const name = deploymentId === '' ? 'a deployment without an ID' : `deployment ${deploymentId}`;
  if (isWhole)
    return `${drives.length === 1 ? 'The drive belongs to' : `All ${drives.length} drives agree: they belong to`} ${name}, ${shape(pools)}, and none is missing.`;
  const good = drives.filter(({ condition }) => condition === 'ok').length;
  const total = pools.reduce((sum, { setCount, drivesPerSet }) => sum + setCount * drivesPerSet, 0);
  const unlisted = missing.length - drives.filter(({ condition }) => condition === 'offline').length;
  const absent =
    unlisted <= 0
      ? []
      : [`${unlisted} of its drives ${unlisted === 1 ? 'is' : 'are'} not among the specified directories`];
  return (
    `${capital(name)} (${shape(pools)}) is incomplete: ${good} of its ${plural(total, 'drive')} agree, ` +
    `${listed([...absent, ...faults(drives)])}.`
  );
}

function faults(drives: FormatReport['drives']): string[] {
  return FAULTS.flatMap(([condition, one, many]) => {
    const count = drives.filter((drive) => drive.condition === condition).length;
    return count === 0 ? [] : [`${count} ${count === 1 ? one : many}`];
  });
}

/** For example `2 sets of 4 drives`, or `a pool of 2 sets of 4 drives and a pool of 1 set of 8 drives`. */
function shape(pools: FormatReport['pools']): string {
  return pools
    .map(
      ({ setCount, drivesPerSet }) =>
        `${pools.length === 1 ? '' : 'a pool of '}${plural(setCount, 'set')} of ${plural(drivesPerSet, 'drive')}`,
    )
    .join(' and ');
}

function listed(parts: readonly string[]): string {
  return parts.length < 2 ? parts.join('') : `${parts.slice(0, -1).join(', ')} and ${parts.at(-1)}`;
}

function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
