/** The files of an IAM archive, as MinIO and mts export them. */
import {
  defineSchema,
  readDictionary,
  type SchemaBuilders,
  type SchemaOutput,
  type ValueBudget,
} from '../../../shared/encoding/index.js';
import type * as Valibot from 'valibot';
import { isNoPolicy, policySchema } from '../../../shared/policy/index.js';

const ANY_CASE = { ignoreCase: true };

/** Entries by name. Go writes null for an empty map. */
const byName = <Entry>(
  entry: (v: SchemaBuilders) => Valibot.GenericSchema<unknown, Entry>,
): ReturnType<typeof defineSchema<Map<string, Entry>>> =>
  defineSchema((v) => {
    const name = v.pipe(
      v.string(),
      v.check(
        (text) => !/(?:^|\/)\.{0,2}(?:\/|$)/.test(text),
        'a name must not be empty or have an empty, "." or ".." segment',
      ),
    );
    return v.nullish(v.dictionary(name, entry(v)), {});
  });

const text = defineSchema((v) => v.nullish(v.string(), ''));
const texts = defineSchema((v) => v.nullish(v.array(v.string()), []));
const version = defineSchema((v) => v.nullish(v.number()));

/** Parses a status to true if it means enabled. An empty status means enabled. */
const status = defineSchema((v) =>
  v.pipe(
    text(),
    v.transform((value) => value || 'enabled'),
    v.oneOf(['enabled', 'disabled', 'on', 'off']) as Valibot.GenericSchema<string, string>,
    v.transform((value) => value === 'enabled' || value === 'on'),
  ),
);

/** Milliseconds since 1970; undefined for no time, which Go writes as the year 1 or 1970. */
const time = defineSchema((v) =>
  v.pipe(
    text(),
    v.check(
      (value) => value === '' || (/^\d{4}-\d\d-\d\dT/.test(value) && !Number.isNaN(Date.parse(value))),
      'expected a time such as 2030-01-31T12:00:00Z',
    ),
    v.transform((value) => (Date.parse(value) > 0 ? Date.parse(value) : undefined)),
  ),
);

const user = defineSchema((v) =>
  v.fields(
    {
      secretKey: v.string(),
      status: v.optional(status(), ''),
      sshKeys: v.optional(v.array(v.string())),
      policy: v.nullish(v.literal('', 'attach policies in user_mappings.json instead')),
    },
    ANY_CASE,
  ),
);

const accessKey = defineSchema((v) => {
  const policy = policySchema()();
  const none = v.pipe(
    policy,
    v.transform(() => null),
  );
  return v.fields(
    {
      parent: v.pipe(v.string(), v.nonEmpty()),
      accessKey: v.optional(text(), ''),
      secretKey: v.string(),
      groups: v.optional(texts(), []),
      claims: v.nullish(v.dictionary(v.string(), v.unknown()), {}),
      sessionPolicy: v.nullish(v.lazy((input) => (isNoPolicy(input) ? none : policy))),
      status: v.optional(status(), ''),
      name: v.optional(text(), ''),
      description: v.optional(text(), ''),
      expiration: v.optional(time(), ''),
      apiVersion: v.nullish(v.string()),
    },
    ANY_CASE,
  );
});

const mappings = byName((v) =>
  v.fields({ version: v.optional(version()), policy: v.string(), updatedAt: v.optional(time()) }, ANY_CASE),
);

/** The schema of each file in the archive, by the file's name. */
const SCHEMAS = {
  policies: byName(() => policySchema()()),
  users: byName(user),
  groups: byName((v) =>
    v.fields(
      {
        version: v.optional(version()),
        status: v.optional(status(), ''),
        members: v.optional(texts(), []),
        updatedAt: v.optional(time()),
      },
      ANY_CASE,
    ),
  ),
  svcaccts: byName(accessKey),
  user_mappings: mappings,
  group_mappings: mappings,
  stsuser_mappings: mappings,
};

export type ArchiveKind = keyof typeof SCHEMAS;
export const ARCHIVE_KINDS = Object.keys(SCHEMAS) as readonly ArchiveKind[];

/** Validated entries of each kind, by name. */
export type IdentityArchive = { readonly [Kind in ArchiveKind]?: SchemaOutput<(typeof SCHEMAS)[Kind]> };
export type ArchivedKey = SchemaOutput<typeof accessKey>;

/** Throws SchemaError. */
export async function readArchiveFile(
  kind: ArchiveKind,
  json: string | Uint8Array,
  budget: ValueBudget = { left: Infinity },
): Promise<IdentityArchive> {
  return { [kind]: await readDictionary<unknown>(SCHEMAS[kind], json, budget) };
}
