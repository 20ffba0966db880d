/** Reads and validates a provisioning file. */
import { isRecord, isStorageError, UsageError } from '../../base/index.js';
import { SchemaError, validate } from '../../encoding/index.js';
import { readInputFile, sourceName } from '../../platform/index.js';
import {
  BUCKET_POLICY_BYTES_MAX,
  checkPrincipals,
  parseBucketDenials,
  PolicyError,
  refuse,
  requireVersion,
  validatePolicy,
} from '../../policy/index.js';
import { parseYaml, type ParsedYaml } from '../../yaml/index.js';
import { ChangeRefused } from '../target.js';
import { isEmpty, SECTION_NAMES, SECTIONS, type Declared, type Json, type FieldPath, type Section } from '../types.js';
import { FILE_MIB_MAX, References, type Variables } from './references.js';
import { EXTENSION_FIELD, FILE_JSON_SCHEMA, fileSchema } from './schema.js';
import { resolveValue, YAML_LIMITS } from './values.js';

export interface ProvisioningFile {
  readonly name: string;
  readonly declared: Declared;
  /**
   * The name of a marker policy. While a user's permissions change, a policy that denies everything may be attached to
   * the user, and the marker policy shows which provisioning file attached it (see identities/holds.ts). The name is
   * normally computed from `declared`. It is set here if `declared` is only a part of a file, because it must be
   * computed from the whole file.
   */
  readonly holdMark?: string | undefined;
  /** Returns the error for a problem of an entry, with the file, line and key. */
  readonly problem: (place: FieldPath, problem: string) => ChangeRefused;
  /** Runs a validation function that the server also uses, and reports its StorageError as a problem of an entry. */
  readonly check: <T>(place: FieldPath, check: () => T) => T;
}

/** Reads a file, or standard input for `-`. Throws UsageError. */
export async function readProvisioningFile(path: string, variables: Variables): Promise<ProvisioningFile> {
  const name = sourceName(path);
  const bytes = await readInputFile(path, 'provisioning', FILE_MIB_MAX);
  let parsed: ParsedYaml | undefined;
  const invalid = (error: SchemaError): UsageError =>
    new UsageError(`${name}, ${(parsed?.locate(error) ?? error).message.replace(/[^.?]$/, '$&.')}`);
  try {
    parsed = parseYaml(bytes, YAML_LIMITS);
    if (parsed.value === null) throw new SchemaError('the file is empty');
    const content = isRecord(parsed.value)
      ? Object.fromEntries(Object.entries(parsed.value).filter(([field]) => !EXTENSION_FIELD.test(field)))
      : parsed.value;
    const lists = validate(fileSchema, await resolveValue(content, FILE_JSON_SCHEMA, new References(variables)));
    return withBucketPolicies(fileOf(name, byName(lists), invalid));
  } catch (error) {
    throw error instanceof SchemaError ? invalid(error) : error;
  }
}

function byName(lists: Readonly<Record<Section, readonly Json[]>>): Declared {
  const sections = SECTION_NAMES.map((section) => {
    const { key, kind } = SECTIONS[section];
    const entries = new Map<unknown, Json>();
    for (const { [key]: name, ...entry } of lists[section]) {
      if (entries.has(name))
        throw new SchemaError(`the ${kind} ${String(name)} is declared twice`, [section, entries.size, key]);
      entries.set(name, entry);
    }
    return [section, entries];
  });
  return Object.fromEntries(sections) as Declared;
}

function fileOf(name: string, declared: Declared, invalid: (error: SchemaError) => UsageError): ProvisioningFile {
  const problem: ProvisioningFile['problem'] = (place, text) => {
    const [section, entry, ...path] = place;
    const position = [...declared[section].keys()].indexOf(entry);
    return new ChangeRefused(place, invalid(new SchemaError(text, [section, position, ...path])).message);
  };
  const check: ProvisioningFile['check'] = (place, work) => {
    try {
      return work();
    } catch (error) {
      if (error instanceof PolicyError) throw problem([...place, ...error.detail.path], error.detail.problem);
      throw isStorageError(error) ? problem(place, error.message) : error;
    }
  };
  return { name, declared, problem, check };
}

/** Validates the bucket policies. `fileSchema` cannot do that, because their resources must match the bucket's name. */
function withBucketPolicies(file: ProvisioningFile): ProvisioningFile {
  const buckets = new Map(file.declared.buckets);
  for (const [name, { policy = {}, ...settings }] of buckets)
    if (!isEmpty(policy))
      buckets.set(name, {
        ...settings,
        policy: file.check(['buckets', name, 'policy'], () => bucketPolicy(policy, name)),
      });
  return { ...file, declared: { ...file.declared, buckets } };
}

function bucketPolicy(input: Json, bucket: string): Json {
  const document = validatePolicy(input, bucket);
  requireVersion(document);
  checkPrincipals(parseBucketDenials(document));
  if (Buffer.byteLength(JSON.stringify(document)) > BUCKET_POLICY_BYTES_MAX)
    refuse(`the policy is longer than ${BUCKET_POLICY_BYTES_MAX} bytes`);
  return document.Statement.length === 0 ? {} : { ...document };
}
