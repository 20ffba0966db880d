/**
 * Converts a batch job's YAML file into the definition that the job runs from: plain JSON, with durations and times in
 * milliseconds.
 */
import { redactedUrl } from '../../../shared/base/index.js';
import type { KmsContext } from '../../../engine/content/index.js';
import { isBucketName } from '../../../shared/bucket/index.js';
import { SchemaError, validate } from '../../../shared/encoding/index.js';
import { parseYaml, writeParsedYaml } from '../../../shared/yaml/index.js';
import { BatchError } from '../types.js';
import { sourcePrefixes, targetPrefix } from './prefixes.js';
import { jobFileSchema, type JobFile } from './schema.js';

const DEFAULT_RETRY = { attempts: 3, delayMs: 250 };
const SECRETS: readonly unknown[] = ['secretKey', 'sessionToken', 'token'];

type File<Type extends keyof JobFile> = NonNullable<JobFile[Type]>;
type Side = File<'replicate'>['source' | 'target'];

export type Filter = Partial<NonNullable<NonNullable<File<'replicate'>['flags']>['filter']>>;
type FileRule = File<'expire'>['rules'][number];
export type ExpireRule = Omit<FileRule, 'purge'> & Partial<Pick<FileRule, 'purge'>>;

interface Common {
  /** The bucket on this server. */
  readonly bucket: string;
  /** The prefixes of the source keys: sorted, without overlaps, and at least one. */
  readonly prefixes: readonly string[];
  readonly notify?: { readonly endpoint: string; readonly token?: string | undefined } | undefined;
  readonly retry: { readonly attempts: number; readonly delayMs: number };
}

interface Remote {
  readonly url: string;
  readonly bucket: string;
  readonly path: 'auto' | 'on' | 'off';
  readonly accessKey: string;
  readonly secretKey: string;
  readonly sessionToken?: string | undefined;
}

export interface ReplicateDefinition extends Common {
  readonly type: 'replicate';
  readonly direction: 'push' | 'pull';
  readonly remote: Remote;
  /** Empty, or ends with a slash. */
  readonly targetPrefix: string;
  /** True if both sides have the type `minio`; otherwise only the latest versions are copied. */
  readonly keepsVersions: boolean;
  readonly filter: Filter;
}

export interface KeyrotateDefinition extends Common {
  readonly type: 'keyrotate';
  readonly kind: 'SSE-S3' | 'SSE-KMS';
  readonly keyName?: string | undefined;
  readonly context?: KmsContext | undefined;
  readonly filter: Filter;
  /** Selects the objects that use this KMS key. */
  readonly currentKeyName?: string | undefined;
}

export interface ExpireDefinition extends Common {
  readonly type: 'expire';
  readonly rules: readonly ExpireRule[];
}

export type Definition = ReplicateDefinition | KeyrotateDefinition | ExpireDefinition;

/** Limits for the YAML parser. The largest valid job, with 1,000 prefixes and 50 rules, has far fewer tokens. */
const YAML_LIMITS = { tokens: 20_000, aliases: 100 };

/** `described` is the YAML without secrets and comments. Throws BatchError. */
export function readDefinition(bytes: Uint8Array, nowMs: number): { definition: Definition; described: string } {
  try {
    const parsed = parseYaml(bytes, YAML_LIMITS);
    const value = validate(jobFileSchema, parsed.value, parsed.locate);
    const described = writeParsedYaml(parsed.value, (name, text) => {
      if (typeof text !== 'string' || text === '') return text;
      return SECRETS.includes(name) ? '**REDACTED**' : name === 'endpoint' ? redactedUrl(text) : text;
    });
    return { definition: definitionOf(value, nowMs), described };
  } catch (error) {
    throw error instanceof SchemaError ? new BatchError('invalid', `Invalid job definition: ${error.message}`) : error;
  }
}

function definitionOf({ replicate, keyrotate, expire }: JobFile, nowMs: number): Definition {
  if ([replicate, keyrotate, expire].filter((one) => one !== undefined).length === 1) {
    if (replicate !== undefined) return replicateOf(replicate);
    if (keyrotate !== undefined) return keyrotateOf(keyrotate);
    if (expire !== undefined) return expireOf(expire, nowMs);
  }
  throw new SchemaError('expected exactly one of replicate, keyrotate and expire');
}

function commonOf(
  bucket: string,
  prefixes: string[] | undefined,
  { notify, retry }: Partial<Pick<File<'expire'>, 'notify' | 'retry'>> = {},
): Common {
  if (!isBucketName(bucket)) throw new SchemaError('not a valid bucket name', ['bucket']);
  if (notify?.token !== undefined && notify.endpoint === undefined)
    throw new SchemaError('a token requires an endpoint', ['notify']);
  return {
    bucket,
    prefixes: sourcePrefixes(prefixes),
    notify: notify?.endpoint === undefined ? undefined : { endpoint: notify.endpoint, token: notify.token },
    retry: { attempts: retry?.attempts || DEFAULT_RETRY.attempts, delayMs: retry?.delay || DEFAULT_RETRY.delayMs },
  };
}

function replicateOf({ source, target, flags }: File<'replicate'>): ReplicateDefinition {
  if ((source.endpoint === undefined) === (target.endpoint === undefined))
    throw new SchemaError('exactly one of source and target must have an endpoint; the other is this server', [
      'replicate',
    ]);
  const isPull = source.endpoint !== undefined;
  const local = isPull ? target : source;
  if (Object.values(local.credentials ?? {}).some((value) => value !== undefined))
    throw new SchemaError('credentials require an endpoint', ['replicate', isPull ? 'target' : 'source']);
  return {
    ...commonOf(local.bucket, source.prefix, flags),
    type: 'replicate',
    direction: isPull ? 'pull' : 'push',
    remote: isPull ? remoteOf(source, 'source') : remoteOf(target, 'target'),
    targetPrefix: targetPrefix(target.prefix),
    keepsVersions: source.type === 'minio' && target.type === 'minio',
    filter: flags?.filter ?? {},
  };
}

function remoteOf({ endpoint: url = '', bucket, path = 'auto', credentials }: Side, name: string): Remote {
  const { accessKey, secretKey, sessionToken } = credentials ?? {};
  if (accessKey === undefined || secretKey === undefined)
    throw new SchemaError('accessKey and secretKey are required', ['replicate', name, 'credentials']);
  if (!isBucketName(bucket)) throw new SchemaError('not a valid bucket name', ['replicate', name, 'bucket']);
  return { url, bucket, path, accessKey, secretKey, sessionToken };
}

function keyrotateOf({ bucket, prefix, encryption, flags }: File<'keyrotate'>): KeyrotateDefinition {
  const { type, key, context } = encryption;
  if (type === 'sse-s3' && (key ?? context) !== undefined)
    throw new SchemaError('key and context require the type sse-kms', ['keyrotate', 'encryption']);
  const { kmskeyid, kmskey, ...filter } = flags?.filter ?? {};
  if (kmskeyid !== undefined && kmskey !== undefined)
    throw new SchemaError('kmskey is another name for kmskeyid; give only one', ['keyrotate', 'flags', 'filter']);
  const kind = type === 'sse-s3' ? 'SSE-S3' : 'SSE-KMS';
  const common = commonOf(bucket, prefix, flags);
  return { ...common, type: 'keyrotate', kind, keyName: key, context, filter, currentKeyName: kmskeyid ?? kmskey };
}

function expireOf(file: File<'expire'>, nowMs: number): ExpireDefinition {
  if (file.prefix?.some((prefix) => /^\/+$/.test(prefix)) === true)
    throw new SchemaError('a slash would match every key; for the whole bucket, remove the prefix', [
      'expire',
      'prefix',
    ]);
  for (const [index, { type, name, tags, metadata, size, createdBefore = 0 }] of file.rules.entries()) {
    const invalid = (problem: string): SchemaError => new SchemaError(problem, ['expire', 'rules', index]);
    const { lessThan = Infinity, greaterThan = 0 } = size ?? {};
    if (type === 'deleted' && (tags ?? metadata ?? size) !== undefined)
      throw invalid('a delete marker has no tags, metadata or size');
    if (name?.startsWith('/') === true) throw invalid('no key begins with a slash; remove it from the name');
    if (lessThan <= greaterThan) throw invalid('lessThan must be larger than greaterThan');
    if (createdBefore > nowMs) throw invalid('createdBefore is in the future');
  }
  return { ...commonOf(file.bucket, file.prefix, file), type: 'expire', rules: file.rules };
}
