/**
 * Lifecycle rules as JSON, in the form that mc and the AWS CLI print and read. As in Go, field names match in any
 * letter case, and null, `{}`, "", 0 and Go's zero date (0001-01-01) mean that a field is not set.
 */
import type * as Valibot from 'valibot';
import { defineSchema, isXmlText, readJson, type Schema, type SchemaBuilders } from '../encoding/index.js';
import {
  checkFilterParts,
  checkRule,
  conditionCount,
  lifecycleDate,
  mergedFilter,
  withoutUnset,
} from './lifecycle-check.js';
import { dateText, type Lifecycle, type LifecycleFilter, type LifecycleRule } from './lifecycle.js';
import type { Tag } from './tags.js';

const ANY_CASE = { ignoreCase: true };

/** Throws SchemaError. The rules as a whole must also pass checkLifecycle. */
export function lifecycleFromJson(input: string | Uint8Array): Lifecycle {
  return { rules: readJson(lifecycleSchema, input).Rules ?? [] };
}

export const lifecycleSchema = defineSchema((v) =>
  v.fields(
    {
      Rules: v.nullish(v.array(ruleSchema(v))),
      // This field is accepted because the AWS CLI prints it with the rules, but it is ignored: as with MinIO, objects
      // of any size can be transitioned.
      TransitionDefaultMinimumObjectSize: v.nullish(v.oneOf(['varies_by_storage_class', 'all_storage_classes_128K'])),
    },
    ANY_CASE,
  ),
);

function ruleSchema(v: SchemaBuilders): Schema<LifecycleRule> {
  const { unset, text, count, flag, date } = valueSchemas(v);
  const transition = v.converted(v.fields({ Days: count, Date: date, StorageClass: text }, ANY_CASE), (entry) => ({
    days: entry.Days,
    dateMs: entry.Date,
    tier: entry.StorageClass ?? '',
  }));
  const noncurrentTransition = v.converted(
    v.fields({ NoncurrentDays: count, NewerNoncurrentVersions: count, StorageClass: text }, ANY_CASE),
    (entry) => ({
      days: entry.NoncurrentDays,
      newerVersions: entry.NewerNoncurrentVersions || undefined,
      tier: entry.StorageClass ?? '',
    }),
  );
  const fields = {
    ID: text,
    Status: v.oneOf(['Enabled', 'Disabled']),
    Prefix: text,
    Filter: unset(filterSchema(v)),
    Expiration: unset(
      v.fields({ Days: count, Date: date, ExpiredObjectDeleteMarker: flag, ExpiredObjectAllVersions: flag }, ANY_CASE),
    ),
    DelMarkerExpiration: unset(v.fields({ Days: count }, ANY_CASE)),
    NoncurrentVersionExpiration: unset(
      v.fields({ NoncurrentDays: count, NewerNoncurrentVersions: count, MaxNoncurrentVersions: count }, ANY_CASE),
    ),
    AbortIncompleteMultipartUpload: unset(v.fields({ DaysAfterInitiation: count }, ANY_CASE)),
    Transition: unset(v.oneOrMany(transition)),
    Transitions: unset(v.array(transition)),
    NoncurrentVersionTransition: unset(v.oneOrMany(noncurrentTransition)),
    NoncurrentVersionTransitions: unset(v.array(noncurrentTransition)),
    AllVersionsExpiration: unset(
      v.pipe(
        v.fields({ Days: count, DeleteMarker: flag }, ANY_CASE),
        v.check(({ Days }) => !Days, 'not supported; use Expiration with Days and ExpiredObjectAllVersions'),
      ),
    ),
  };
  return v.converted(v.fields(fields, ANY_CASE), (json) => {
    const { Filter, Expiration, NoncurrentVersionExpiration: noncurrent } = json;
    const rule = withoutUnset({
      id: json.ID ?? '',
      isEnabled: json.Status === 'Enabled',
      filter: mergedFilter({ rulePrefix: json.Prefix, filter: Filter, and: undefined }),
      isOldForm: Filter === undefined,
      expiration: Expiration && {
        days: Expiration.Days,
        dateMs: Expiration.Date,
        deleteMarker: Expiration.ExpiredObjectDeleteMarker,
        allVersions: Expiration.ExpiredObjectAllVersions || undefined,
      },
      deleteMarkerDays: json.DelMarkerExpiration?.Days,
      noncurrent: noncurrent && {
        days: noncurrent.NoncurrentDays,
        newerVersions: noncurrent.NewerNoncurrentVersions || noncurrent.MaxNoncurrentVersions,
      },
      abortUploadDays: json.AbortIncompleteMultipartUpload?.DaysAfterInitiation,
      transitions: [json.Transition ?? [], json.Transitions ?? []].flat(),
      noncurrentTransitions: [json.NoncurrentVersionTransition ?? [], json.NoncurrentVersionTransitions ?? []].flat(),
    });
    checkRule(rule);
    return withoutIdleExpiration(rule);
  });
}

/**
 * Drops an Expiration that has only `"ExpiredObjectDeleteMarker": false`, which does nothing. It is kept if the rule
 * has no other action, because a rule needs at least one.
 */
function withoutIdleExpiration(rule: LifecycleRule): LifecycleRule {
  const others = [rule.noncurrent, rule.deleteMarkerDays, rule.abortUploadDays, ...rule.transitions];
  const hasOthers = [...others, ...rule.noncurrentTransitions].some((action) => action !== undefined);
  return hasOthers && rule.expiration?.deleteMarker === false ? { ...rule, expiration: undefined } : rule;
}

function filterSchema(v: SchemaBuilders): Schema<LifecycleFilter> {
  const { unset, text, count } = valueSchemas(v);
  const tag = v.converted(v.fields({ Key: text, Value: text }, ANY_CASE), ({ Key = '', Value = '' }): Tag => [
    Key,
    Value,
  ]);
  const conditions = { Prefix: text, ObjectSizeGreaterThan: count, ObjectSizeLessThan: count };
  const and = v.converted(v.fields({ ...conditions, Tags: unset(v.array(tag)) }, ANY_CASE), (json) => ({
    prefix: json.Prefix,
    tags: json.Tags ?? [],
    sizeAbove: json.ObjectSizeGreaterThan,
    sizeBelow: json.ObjectSizeLessThan,
  }));
  return v.converted(v.fields({ ...conditions, Tag: unset(tag), And: unset(and) }, ANY_CASE), (json) => {
    const filter = {
      prefix: json.Prefix,
      tags: json.Tag === undefined || json.Tag.join('') === '' ? [] : [json.Tag],
      sizeAbove: json.ObjectSizeGreaterThan,
      sizeBelow: json.ObjectSizeLessThan,
    };
    const parts = { rulePrefix: undefined, filter, and: json.And };
    checkFilterParts(parts);
    const merged = mergedFilter(parts);
    return conditionCount(merged) === 0 ? merged : { ...merged, prefix: merged.prefix || undefined };
  });
}

type Optional<Output> = Valibot.OptionalSchema<Schema<Output | undefined>, undefined>;

interface ValueSchemas {
  /** A field that may be missing or null. */
  readonly unset: <Output>(schema: Schema<Output>) => Optional<Output>;
  readonly text: Optional<string>;
  readonly count: Optional<number>;
  readonly flag: Optional<boolean>;
  readonly date: Optional<number>;
}

function valueSchemas(v: SchemaBuilders): ValueSchemas {
  const unset = <Output>(schema: Schema<Output>): Optional<Output> =>
    v.optional(v.converted(v.nullable(schema), (value) => value ?? undefined));
  const count = v.pipe(v.number(), v.integer(), v.minValue(0), v.toMaxValue(Number.MAX_SAFE_INTEGER));
  return {
    unset,
    text: unset(v.pipe(v.string(), v.check(isXmlText, 'contains a control character'))),
    count: unset(count),
    flag: unset(v.boolean()),
    date: unset(v.converted(v.string(), lifecycleDate)),
  };
}

/** For JSON.stringify, which leaves out the fields that are undefined. */
export function lifecycleJson({ rules }: Lifecycle): object {
  return rules.length === 0 ? {} : { Rules: rules.map(ruleJson) };
}

function ruleJson(rule: LifecycleRule): object {
  const { filter, expiration, noncurrent, deleteMarkerDays, abortUploadDays } = rule;
  const transitions = rule.transitions.map(({ days, dateMs, tier }) => ({
    Days: days,
    Date: dateText(dateMs),
    StorageClass: tier,
  }));
  const noncurrentTransitions = rule.noncurrentTransitions.map(({ days, newerVersions, tier }) => ({
    NoncurrentDays: days,
    NewerNoncurrentVersions: newerVersions,
    StorageClass: tier,
  }));
  return {
    ID: rule.id || undefined,
    Status: rule.isEnabled ? 'Enabled' : 'Disabled',
    ...(rule.isOldForm ? { Prefix: filter.prefix || undefined } : { Filter: filterJson(filter) }),
    Expiration: expiration && {
      Days: expiration.days,
      Date: dateText(expiration.dateMs),
      ExpiredObjectDeleteMarker: expiration.deleteMarker,
      ExpiredObjectAllVersions: expiration.allVersions,
    },
    ...oneOrList('Transition', transitions),
    DelMarkerExpiration: deleteMarkerDays === undefined ? undefined : { Days: deleteMarkerDays },
    NoncurrentVersionExpiration: noncurrent && {
      NoncurrentDays: noncurrent.days,
      NewerNoncurrentVersions: noncurrent.newerVersions,
    },
    ...oneOrList('NoncurrentVersionTransition', noncurrentTransitions),
    AbortIncompleteMultipartUpload:
      abortUploadDays === undefined ? undefined : { DaysAfterInitiation: abortUploadDays },
  };
}

/**
 * Writes a single transition as mc does (`Transition: {...}`). mc's form cannot hold several, so those are written as
 * the AWS CLI does (`Transitions: [...]`).
 */
function oneOrList(name: string, entries: readonly object[]): object {
  return entries.length > 1 ? { [`${name}s`]: entries } : { [name]: entries[0] };
}

function filterJson({ prefix, tags, sizeAbove, sizeBelow }: LifecycleFilter): object | undefined {
  const count = tags.length + [prefix, sizeAbove, sizeBelow].filter((value) => value !== undefined).length;
  if (count === 0) return undefined;
  const Tags = tags.map(([Key, Value]) => ({ Key, Value: Value || undefined }));
  const conditions = {
    Prefix: prefix || undefined,
    ...(count > 1 ? { Tags: Tags.length > 0 ? Tags : undefined } : { Tag: Tags[0] }),
    ObjectSizeGreaterThan: sizeAbove,
    ObjectSizeLessThan: sizeBelow,
  };
  return count > 1 ? { And: conditions } : conditions;
}
