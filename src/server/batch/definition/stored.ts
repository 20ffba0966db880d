/**
 * The schema of the definition that a running job stores. It is validated when it is read back, because a misread
 * filter could select more objects than intended.
 */
import { storedDocument, type StoredSchema } from '../../../shared/encoding/index.js';
import type { Definition } from './definition.js';

const definitionSchema: StoredSchema<Definition> = (v) => {
  const [text, number] = [v.string(), v.number()];
  const pairs = v.optional(v.array(v.openFields({ key: text, value: text })));
  const conditions = { olderThan: v.optional(number), createdBefore: v.optional(number), tags: pairs, metadata: pairs };
  const filter = v.openFields({ ...conditions, newerThan: v.optional(number), createdAfter: v.optional(number) });
  const common = {
    bucket: text,
    prefixes: v.pipe(v.array(text), v.nonEmpty()),
    notify: v.optional(v.openFields({ endpoint: text, token: v.optional(text) })),
    retry: v.openFields({ attempts: number, delayMs: number }),
  };
  const remote = v.openFields({
    url: text,
    bucket: text,
    path: v.oneOf(['auto', 'on', 'off']),
    accessKey: text,
    secretKey: text,
    sessionToken: v.optional(text),
  });
  const rule = v.openFields({
    ...conditions,
    type: v.oneOf(['object', 'deleted']),
    name: v.optional(text),
    size: v.optional(v.openFields({ lessThan: v.optional(number), greaterThan: v.optional(number) })),
    purge: v.optional(v.openFields({ retainVersions: v.optional(v.pipe(number, v.integer(), v.minValue(0))) })),
  });
  const replicate = v.openFields({
    ...common,
    type: v.oneOf(['replicate']),
    direction: v.oneOf(['push', 'pull']),
    remote,
    targetPrefix: text,
    keepsVersions: v.boolean(),
    filter,
  });
  const keyrotate = v.openFields({
    ...common,
    type: v.oneOf(['keyrotate']),
    kind: v.oneOf(['SSE-S3', 'SSE-KMS']),
    keyName: v.optional(text),
    context: v.optional(v.recordOf(text)),
    filter,
    currentKeyName: v.optional(text),
  });
  const expire = v.openFields({ ...common, type: v.oneOf(['expire']), rules: v.array(rule) });
  return v.lazy((input) => {
    const type = (input as { readonly type?: unknown } | null)?.type;
    return type === 'replicate' ? replicate : type === 'keyrotate' ? keyrotate : expire;
  });
};

export const definitionDocument = storedDocument<Definition>({
  name: 'batch job definition in',
  version: 1,
  schema: definitionSchema,
});
