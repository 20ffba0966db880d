/** Which versions the filters and rules of a job select. No I/O. */
import { matchesWildcard } from '../../shared/base/index.js';
import { datedVersion } from '../../shared/bucket/index.js';
import { clientSize } from '../../engine/content/index.js';
import { nsToMs, type Version } from '../../shared/format/index.js';
import type { ExpireRule, Filter } from './definition/definition.js';

type Pair = NonNullable<Filter['tags']>[number];

const METADATA_NAME = /^(x-amz-meta-|content-|cache-control$|expires$|x-amz-storage-class$|x-amz-object-lock-)/i;

/** If the filter lists tags, one of them must match. If it lists metadata fields, one of those must match too. */
export function passesFilter(filter: Filter, version: Version, nowMs: number): boolean {
  const { tags = [], metadata = [] } = filter;
  return (
    isInPeriod(filter, nsToMs(version.modTimeNs), nowMs) &&
    (tags.length === 0 || tags.some(matcher(datedVersion(version).tags))) &&
    (metadata.length === 0 || metadata.some(matcher(metadataOf(version))))
  );
}

/** A duration of zero is no limit. */
export function isInPeriod(filter: Filter, modTimeMs: number, nowMs: number): boolean {
  const { olderThan = 0, newerThan = 0, createdAfter = -Infinity, createdBefore = Infinity } = filter;
  const ageMs = nowMs - modTimeMs;
  return (
    (olderThan === 0 || ageMs > olderThan) &&
    (newerThan === 0 || ageMs < newerThan) &&
    modTimeMs > createdAfter &&
    modTimeMs < createdBefore
  );
}

/** The first rule that the latest version of a key matches. All of a rule's tags and metadata must match. */
export function ruleFor(
  rules: readonly ExpireRule[],
  key: string,
  latest: Version,
  nowMs: number,
): ExpireRule | undefined {
  const size = latest.kind === 'object' ? clientSize(latest) : 0;
  return rules.find((rule) => {
    const { type, name, tags = [], metadata = [], size: { lessThan = Infinity, greaterThan = -1 } = {} } = rule;
    return (
      (type === 'object') === (latest.kind === 'object') &&
      (name === undefined || matchesWildcard(name, key)) &&
      isInPeriod(rule, nsToMs(latest.modTimeNs), nowMs) &&
      size < lessThan &&
      size > greaterThan &&
      tags.every(matcher(datedVersion(latest).tags)) &&
      metadata.every(matcher(metadataOf(latest)))
    );
  });
}

function metadataOf(version: Version): Iterable<readonly [string, string]> {
  return version.kind === 'object' ? [...version.metaUser].filter(([name]) => METADATA_NAME.test(name)) : [];
}

/** Names match in any letter case, and values by wildcard. */
function matcher(fields: Iterable<readonly [string, string]>): (pair: Pair) => boolean {
  return ({ key, value }) =>
    [...fields].some(([name, text]) => name.toLowerCase() === key.toLowerCase() && matchesWildcard(value, text));
}
