/**
 * The fields of MinIO's batch job files. A filter by age or date must not be left empty: ignoring it would select more
 * objects than intended.
 */
import { defineSchema, type SchemaBuilders, type SchemaOutput } from '../../../shared/encoding/index.js';
import { valueSchemas, type Values } from './values.js';

const RULES_MAX = 50;
const PAIRS_MAX = 50;
const PREFIXES_MAX = 1000;
const ATTEMPTS_MAX = 1000;
const DELAY_MAX_MS = 3_600_000;
const RETAINED_MAX = 1_000_000;

function commonSchemas(v: SchemaBuilders, { text, name, unset, duration, time, count, url }: Values) {
  const pairs = v.pipe(v.array(v.fields({ key: name, value: v.nullish(text, '') })), v.maxLength(PAIRS_MAX));
  const delay = v.pipe(
    duration,
    v.check((ms) => ms <= DELAY_MAX_MS, 'expected at most 1h'),
  );
  return {
    head: { apiVersion: v.oneOf(['v1']) },
    prefix: unset(v.pipe(v.oneOrMany(text), v.maxLength(PREFIXES_MAX))),
    pairs,
    filter: {
      newerThan: v.optional(duration),
      olderThan: v.optional(duration),
      createdAfter: v.optional(time),
      createdBefore: v.optional(time),
      tags: unset(pairs),
      metadata: unset(pairs),
    },
    reporting: {
      notify: unset(v.fields({ endpoint: unset(url), token: unset(text) })),
      retry: unset(v.fields({ attempts: unset(count(ATTEMPTS_MAX)), delay: unset(delay) })),
    },
  };
}

type Common = ReturnType<typeof commonSchemas>;

function replicateSchema(v: SchemaBuilders, values: Values, { head, prefix, filter, reporting }: Common) {
  const { text, name, unset, origin, flag, count, size } = values;
  const side = {
    type: v.oneOf(['minio', 's3']),
    bucket: name,
    endpoint: unset(origin),
    path: unset(v.oneOf(['auto', 'on', 'off'])),
    credentials: unset(v.fields({ accessKey: unset(text), secretKey: unset(text), sessionToken: unset(text) })),
  };
  // `snowball` sets how MinIO bundles small objects in transit. It is accepted but ignored: mts sends them one by one.
  const snowball = v.fields({
    disable: unset(flag),
    batch: unset(count(1_000_000)),
    inmemory: unset(flag),
    compress: unset(flag),
    smallerThan: unset(size),
    skipErrs: unset(flag),
  });
  return v.fields({
    ...head,
    source: v.fields({ ...side, prefix, snowball: unset(snowball) }),
    target: v.fields({ ...side, prefix: unset(text) }),
    flags: unset(v.fields({ filter: unset(v.fields(filter)), ...reporting })),
  });
}

function keyrotateSchema(v: SchemaBuilders, values: Values, { head, prefix, filter, reporting }: Common) {
  const { text, name, unset, kmsContext } = values;
  // Both spellings are accepted: MinIO's server reads `kmskeyid`, and its job template has `kmskey`.
  const keyFilter = v.fields({ ...filter, kmskeyid: unset(text), kmskey: unset(text) });
  return v.fields({
    ...head,
    bucket: name,
    prefix,
    encryption: v.fields({ type: v.oneOf(['sse-s3', 'sse-kms']), key: unset(text), context: unset(kmsContext) }),
    flags: unset(v.fields({ filter: unset(keyFilter), ...reporting })),
  });
}

/**
 * MinIO ignores empty conditions. mts refuses them, because a condition that was left empty by mistake would make the
 * job delete more than intended.
 */
function expireSchema(v: SchemaBuilders, values: Values, { head, pairs, reporting }: Common) {
  const { text, name, unset, duration, time, size, count } = values;
  const empty = 'an empty condition would match every key; give it a value or remove it';
  const somePairs = v.pipe(pairs, v.nonEmpty(empty));
  const upperLimit = v.pipe(size, v.minValue(1, 'no object is smaller than 0 bytes; give a larger size or remove it'));
  const sizes = v.pipe(
    v.fields({ lessThan: v.optional(upperLimit), greaterThan: v.optional(size) }),
    v.check(({ lessThan, greaterThan }) => (lessThan ?? greaterThan) !== undefined, empty),
  );
  const prefixes = v.pipe(
    v.oneOrMany(text),
    v.maxLength(PREFIXES_MAX),
    v.check((all) => all.length === 1 || (all.length > 1 && !all.includes('')), empty),
  );
  const rule = v.fields({
    type: v.oneOf(['object', 'deleted']),
    name: v.optional(v.pipe(text, v.nonEmpty(empty))),
    olderThan: v.optional(duration),
    createdBefore: v.optional(time),
    tags: v.optional(somePairs),
    metadata: v.optional(somePairs),
    size: v.optional(sizes),
    purge: unset(v.fields({ retainVersions: v.optional(count(RETAINED_MAX)) })),
  });
  const rules = v.pipe(v.array(rule), v.nonEmpty(), v.maxLength(RULES_MAX));
  return v.fields({ ...head, bucket: name, prefix: v.optional(prefixes), rules, ...reporting });
}

export const jobFileSchema = defineSchema((v) => {
  const values = valueSchemas(v);
  const common = commonSchemas(v, values);
  return v.fields({
    replicate: values.unset(replicateSchema(v, values, common)),
    keyrotate: values.unset(keyrotateSchema(v, values, common)),
    expire: values.unset(expireSchema(v, values, common)),
  });
});

export type JobFile = SchemaOutput<typeof jobFileSchema>;
