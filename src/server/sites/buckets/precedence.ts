/** Which of two values of a bucket setting prevails. The later one does; without a later one, the safer. */
import { createHash } from 'node:crypto';
import {
  parseEncryption,
  parseObjectLock,
  parsePublicAccessBlock,
  parseVersioning,
  retentionEnd,
} from '../../../shared/bucket/index.js';
import { canonicalJson } from '../../../shared/policy/index.js';
import { canonicalSetting, type Setting, type SettingType } from './settings.js';

type Document = Uint8Array | undefined;

export interface DatedSetting {
  /** Undefined where it is not set. */
  readonly bytes: Document;
  /** 0 for a setting as old as its bucket. */
  readonly atMs: number;
}

export function prevails(setting: Setting, one: DatedSetting, other: DatedSetting): boolean {
  if (isValid(setting, one.bytes) !== isValid(setting, other.bytes)) return isValid(setting, one.bytes);
  if (one.atMs !== other.atMs) return one.atMs > other.atMs;
  // One site has not received the setting yet.
  if (one.atMs === 0 && (one.bytes === undefined || other.bytes === undefined)) return other.bytes === undefined;
  const isWeaker = weakens(setting, other.bytes, one.bytes);
  if (isWeaker !== weakens(setting, one.bytes, other.bytes)) return !isWeaker;
  return canonicalSetting(setting, one.bytes) > canonicalSetting(setting, other.bytes);
}

/** Among sites, neither versioning nor object lock can be turned off. */
function isValid(setting: Setting, bytes: Document): boolean {
  if (setting.type === 'version-config') return canonicalSetting(setting, bytes).includes('Enabled');
  return setting.type !== 'object-lock-config' || bytes !== undefined;
}

/** True if `after` lacks a protection of `before`, or if that cannot be ruled out. */
export function weakens({ type }: Setting, before: Document, after: Document): boolean {
  try {
    return WEAKENS[type]?.(before, after) ?? false;
  } catch {
    return true;
  }
}

/** True if `after` is a policy that may allow more than `before`, or has other expiration rules. */
export function grantsOrDeletes(setting: Setting, before: Document, after: Document): boolean {
  if (setting.type === 'policy-config') return exceeds(statements(after, 'Allow'), statements(before, 'Allow'));
  return (
    setting.type === 'lc-config' && ![canonicalSetting(setting, before), ''].includes(canonicalSetting(setting, after))
  );
}

const WEAKENS: Readonly<Partial<Record<SettingType, (before: Document, after: Document) => boolean>>> = {
  'object-lock-config'(before, after) {
    const [from, to] = [before, after].map((bytes) => bytes && parseObjectLock(bytes, 'stored'));
    if (from === undefined || to === undefined) return from !== undefined;
    return retentionEnd(to, 0) < retentionEnd(from, 0) || (from.mode === 'COMPLIANCE' && to.mode !== from.mode);
  },
  'sse-config'(before, after) {
    const [from, to] = [before, after].map((bytes) => bytes && parseEncryption(bytes, 'stored').algorithm);
    return from !== undefined && to !== from && to !== 'aws:kms';
  },
  'public-access-block'(before, after) {
    const [from, to] = [before, after].map((bytes) => [...(bytes ? parsePublicAccessBlock(bytes, 'stored') : [])]);
    return exceeds(from, to);
  },
  'policy-config': (before, after) =>
    exceeds(statements(after, 'Allow'), statements(before, 'Allow')) ||
    exceeds(statements(before, 'Deny'), statements(after, 'Deny')),
  // MinIO resets these exceptions when it adds a site.
  'version-config'(before, after) {
    const [from, to] = [before, after].map((bytes) => {
      const { excludedPrefixes = [], excludesFolders = false } = bytes ? parseVersioning(bytes, 'stored') : {};
      return [...excludedPrefixes, ...(excludesFolders ? [''] : [])];
    });
    return exceeds(from, to);
  },
};

export const exceeds = (some: readonly string[] = [], others: readonly string[] = []): boolean =>
  some.some((one) => !others.includes(one));

interface Policy {
  readonly Statement?: PolicyStatement | readonly PolicyStatement[];
}
type PolicyStatement = { readonly Effect?: unknown };

const policyOf = (bytes: Uint8Array): Policy => JSON.parse(Buffer.from(bytes).toString()) as Policy;

const withEffect = ({ Statement: all = [] }: Policy, effect: 'Allow' | 'Deny'): PolicyStatement[] =>
  [all].flat().filter(({ Effect }) => Effect === effect);

function statements(bytes: Document, effect: 'Allow' | 'Deny'): string[] {
  return withEffect(bytes ? policyOf(bytes) : {}, effect).map((one) => canonicalJson({ ...one, Sid: '' }));
}

/** The Deny statements of a bucket policy; undefined if it has none. */
export function withoutGrants(bytes: Document): Document {
  const policy = bytes ? policyOf(bytes) : {};
  const Statement = withEffect(policy, 'Deny');
  return Statement.length === 0 ? undefined : Buffer.from(JSON.stringify({ ...policy, Statement }));
}

/** Equal for equal settings. */
export const settingDigest = (setting: Setting, bytes: Document): string =>
  createHash('sha256').update(canonicalSetting(setting, bytes)).digest('base64url').slice(0, 22);
