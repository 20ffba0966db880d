/** The meaning of lifecycle rules, shared by their XML and JSON forms: which values count as unset, and what is valid. */
import { shortened, StorageError } from '../base/index.js';
import { contradictory } from '../encoding/index.js';
import type { Lifecycle, LifecycleFilter, LifecycleRule } from './lifecycle.js';

const RULES_MAX = 1000;
const ID_LENGTH_MAX = 255;
const DAY_MS = 24 * 3_600_000;

/** The conditions of a rule in the three places where a document can put them. */
export interface FilterParts {
  /** The Prefix directly inside the rule, which is S3's deprecated form from before 2016. */
  readonly rulePrefix: string | undefined;
  readonly filter: LifecycleFilter | undefined;
  readonly and: LifecycleFilter | undefined;
}

/**
 * Merges the three parts into one filter that requires all their conditions. Throws document-malformed if there are two
 * different prefixes.
 */
export function mergedFilter({ rulePrefix, filter, and }: FilterParts): LifecycleFilter {
  const [prefix, other] = new Set([and?.prefix, filter?.prefix, rulePrefix].filter((text) => text));
  if (other !== undefined) throw invalid('Prefix may be given only once.');
  return {
    prefix: prefix ?? (filter === undefined ? rulePrefix : (and?.prefix ?? filter.prefix)),
    tags: [...(filter?.tags ?? []), ...(and?.tags ?? [])],
    sizeAbove: and?.sizeAbove || filter?.sizeAbove || undefined,
    sizeBelow: and?.sizeBelow || filter?.sizeBelow || undefined,
  };
}

/**
 * Throws document-malformed if a Filter has several conditions that are not combined in one And. A client that reads
 * such a rule and writes it back would keep only one condition, so the rule would match more objects.
 */
export function checkFilterParts({ filter, and }: FilterParts): void {
  if (conditionCount(filter) + Math.min(conditionCount(and), 1) > 1)
    throw invalid('A Filter can have only one condition; combine multiple conditions with And.');
}

export function conditionCount(filter: LifecycleFilter | undefined): number {
  if (filter === undefined) return 0;
  return filter.tags.length + [filter.prefix, filter.sizeAbove, filter.sizeBelow].filter((value) => value).length;
}

/**
 * Milliseconds since 1970. Undefined for an empty text and for the zero date, 0001-01-01, which Go and .NET write for
 * "no date". .NET shifts that date by the client's time zone, which can give 0000-12-31. Throws document-contradictory.
 */
export function lifecycleDate(text: string | undefined): number | undefined {
  if (text === undefined || text === '' || /^(0001-01-01|0000-12-31)([T ]|$)/.test(text)) return undefined;
  const [, day, time = '00:00', zone = 'Z'] =
    /^(\d{4}-\d\d-\d\d)(?:[T ]([\d:.]+)(Z|[+-]\d\d:?\d\d)?)?$/.exec(text) ?? [];
  const dateMs = Date.parse(`${day}T${time}${zone}`);
  // Date.parse accepts February 31 as a day in March.
  if (day === undefined || Number.isNaN(dateMs) || !new Date(day).toISOString().startsWith(day))
    throw contradictory(`Date must be in ISO 8601 format, such as 2030-01-31T00:00:00Z, not "${shortened(text)}".`);
  if (dateMs % DAY_MS !== 0) throw contradictory(`'Date' must be at midnight GMT.`);
  return dateMs;
}

/** The rule without the zeros, `false` and empty actions that SDKs write for fields that are not set. */
export function withoutUnset(rule: LifecycleRule): LifecycleRule {
  const { noncurrent } = rule;
  return {
    ...rule,
    expiration: expirationOf(rule.expiration),
    noncurrent:
      noncurrent?.days || noncurrent?.newerVersions
        ? { days: noncurrent.days || undefined, newerVersions: noncurrent.newerVersions || undefined }
        : undefined,
    deleteMarkerDays: rule.deleteMarkerDays || undefined,
    abortUploadDays: rule.abortUploadDays || undefined,
    transitions: rule.transitions
      .filter(({ tier, days, dateMs }) => tier !== '' || days || dateMs !== undefined)
      .map((entry) => (entry.dateMs === undefined ? entry : { ...entry, days: entry.days || undefined })),
    noncurrentTransitions: rule.noncurrentTransitions.filter(
      ({ tier, days, newerVersions }) => tier !== '' || days || newerVersions,
    ),
  };
}

function expirationOf(given: LifecycleRule['expiration']): LifecycleRule['expiration'] {
  const days = given?.days || undefined;
  const dateMs = given?.dateMs;
  // `ExpiredObjectDeleteMarker: false` is kept if the expiration has neither days nor a date. S3 accepts that as a
  // rule's action, and tools that read the rule back would otherwise see a difference.
  const deleteMarker =
    days === undefined && dateMs === undefined ? given?.deleteMarker : given?.deleteMarker || undefined;
  const allVersions = days === undefined ? given?.allVersions || undefined : given?.allVersions;
  const expiration = { days, dateMs, deleteMarker, allVersions };
  return Object.values(expiration).every((value) => value === undefined) ? undefined : expiration;
}

/** True for a rule that is imported or already stored. It may have parts that MinIO accepts and that have no effect. */
type IsExisting = (rule: LifecycleRule) => boolean;

/** Throws document-malformed, document-contradictory. */
export function checkLifecycle({ rules }: Lifecycle, isExisting?: IsExisting): void {
  if (rules.length === 0) throw invalid('A lifecycle configuration needs at least one Rule.');
  if (rules.length > RULES_MAX) throw contradictory(`A lifecycle configuration can have at most ${RULES_MAX} rules.`);
  const ids = new Set<string>();
  for (const [index, rule] of rules.entries())
    inRule(index, rule.id, () => {
      if (rule.id !== '' && ids.has(rule.id))
        throw contradictory('Rule ID must be unique. Found same ID for more than one rule.');
      ids.add(rule.id);
      checkRule(rule, isExisting);
    });
}

/** Adds the position and ID of a rule to the errors of `work`. */
export function inRule<T>(index: number, id: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    const name = id === '' ? '' : ` (ID ${JSON.stringify(shortened(id))})`;
    throw new StorageError(error.code, `Rule ${index + 1}${name}: ${error.message}`);
  }
}

/** Throws document-malformed, document-contradictory. */
export function checkRule(rule: LifecycleRule, isExisting?: IsExisting): void {
  const { id, filter, expiration, noncurrent, deleteMarkerDays, abortUploadDays } = rule;
  if (id.length > ID_LENGTH_MAX) throw contradictory(`ID length is limited to ${ID_LENGTH_MAX} characters.`);
  const tagKeys = filter.tags.map(([key]) => key);
  if (tagKeys.includes('')) throw invalid('A Tag needs a Key.');
  if (new Set(tagKeys).size < tagKeys.length) throw contradictory('Duplicate Tag Keys are not allowed.');
  if (expiration !== undefined) {
    const { days, dateMs, deleteMarker, allVersions } = expiration;
    if ([days, dateMs, deleteMarker].filter((value) => value !== undefined).length > 1)
      throw invalid('Expiration can have only one of Days, Date and ExpiredObjectDeleteMarker.');
    if (allVersions !== undefined && days === undefined) throw contradictory('ExpiredObjectAllVersions needs Days.');
  }
  if (tagKeys.length > 0 && (deleteMarkerDays || abortUploadDays || (expiration?.deleteMarker && !isExisting?.(rule))))
    throw contradictory('A rule for delete markers or incomplete multipart uploads cannot filter by tags.');
  const transitions = [...rule.transitions, ...rule.noncurrentTransitions];
  if (transitions.some(({ tier }) => tier === '')) throw invalid('A transition needs a StorageClass.');
  if (transitions.length === 0 && (expiration ?? noncurrent ?? deleteMarkerDays ?? abortUploadDays) === undefined)
    throw invalid('At least one action needs to be specified in a rule, such as an Expiration with Days or a Date.');
}

/** The message does not mention XML, because rules also come from JSON and from flags. */
export function invalid(message: string): StorageError {
  return new StorageError('document-malformed', message);
}
