/** The settings that a start gives a bucket. */
import { errorMessage } from '../../base/index.js';
import { planBucket } from '../buckets/plan.js';
import { rulesOf, SETTING_NAMES } from '../buckets/settings.js';
import { Support } from '../buckets/support.js';
import { unordered } from '../documents.js';
import type { ProvisioningFile } from '../file/read.js';
import type { Target } from '../target.js';
import { isEmpty, withoutField, type Entries, type Json, type SettingName } from '../types.js';
import { editedPolicy } from './policies.js';
import { NOTHING_DECLARED, type Versions } from './versions.js';

type Settings = Entries['buckets'];

/** For each setting that is a list of rules: the field of the list, and that of a rule's ID. */
const RULES: Readonly<Partial<Record<SettingName, readonly [list: string, id: string]>>> = {
  lifecycle: ['Rules', 'ID'],
  cors: ['CORSRules', 'ID'],
  notifications: ['QueueConfigurations', 'Id'],
};

/** A rule that the edit did not touch stays as the server has it, or stays removed. */
function editedRules({ current, previous, next }: Versions<Json>, list: string, id: string): Json {
  const declared = new Set(rulesOf(previous, list).map(unordered));
  const rules = rulesOf(next, list).flatMap((rule) => {
    if (!declared.has(unordered(rule))) return rule;
    const present = rulesOf(current, list);
    if (rule[id] !== undefined) return present.find((one) => one[id] === rule[id]) ?? [];
    return present.some((one) => unordered(withoutField(one, id)) === unordered(rule)) ? rule : [];
  });
  return rules.length > 0 ? { [list]: rules } : {};
}

function editedTags({ current, previous = {}, next }: Versions<Json>): Json {
  const tags = Object.entries(next).map(([key, value]) => [key, previous[key] === value ? current[key] : value]);
  return Object.fromEntries(tags.filter(([, value]) => typeof value === 'string')) as Json;
}

function editedSetting(bucket: string, name: SettingName, versions: Versions<Json>): Json | undefined {
  const { previous, next } = versions;
  const rules = RULES[name];
  if (rules !== undefined) return editedRules(versions, ...rules);
  if (name === 'policy') return editedPolicy(versions, bucket);
  if (name === 'tags') return editedTags(versions);
  if (name === 'website') return isEmpty(next) || JSON.stringify(previous) !== JSON.stringify(next) ? next : undefined;
  return previous === undefined || unordered(previous) !== unordered(next) ? next : undefined;
}

/** For an existing bucket. A setting that could not be read is left out. */
export function editedBucket(bucket: string, { current, previous, next }: Versions<Settings>): Settings {
  const settings = SETTING_NAMES.flatMap((name) => {
    const [now, wanted] = [current[name], next[name]];
    const edited =
      now && wanted && editedSetting(bucket, name, { current: now, previous: previous?.[name], next: wanted });
    return edited === undefined || JSON.stringify(edited) === JSON.stringify(now) ? [] : [[name, edited] as const];
  });
  return Object.fromEntries(settings);
}

export interface BucketCheck {
  /** The settings that differ; undefined if the bucket matches or the settings are refused. */
  readonly fields?: readonly string[] | undefined;
  readonly confirmation?: string | undefined;
  readonly refusal?: string | undefined;
}

export type BucketChecker = (bucket: string, settings: Settings) => Promise<BucketCheck>;

export function bucketChecker(
  target: Target,
  file: ProvisioningFile,
  isTemporary: (error: unknown) => boolean,
): BucketChecker {
  const support = new Support(target);
  return async (bucket, settings) => {
    const declared = { ...NOTHING_DECLARED, buckets: new Map([[bucket, settings]]) };
    try {
      const { change } = (await planBucket(target, { ...file, declared }, support, bucket)) ?? {};
      return { fields: change?.fields.map(({ field }) => field), confirmation: change?.confirmation };
    } catch (error) {
      if (isTemporary(error)) throw error;
      return { refusal: errorMessage(error) };
    }
  };
}

/**
 * The settings that are neither refused nor need a confirmation. Undefined if a new bucket cannot be created, which
 * includes one that would lack its encryption or object lock.
 * @param removals for an existing bucket, the settings without the edit's additions; they replace a skipped one
 */
export async function acceptedSettings(
  check: BucketChecker,
  bucket: string,
  settings: Settings,
  removals: Settings | undefined,
): Promise<Settings | undefined> {
  const isAccepted = async (tried: Settings): Promise<boolean> => {
    const { confirmation, refusal } = await check(bucket, tried);
    return confirmation === undefined && refusal === undefined;
  };
  if (await isAccepted(settings)) return settings;
  let accepted: Settings = {};
  for (const name of SETTING_NAMES)
    for (const document of [settings[name], removals?.[name]])
      if (document !== undefined && !(name in accepted) && (await isAccepted({ ...accepted, [name]: document })))
        accepted = { ...accepted, [name]: document };
  if (removals !== undefined) return accepted;
  const isUnprotected = (['encryption', 'objectLock'] as const).some((name) => name in settings && !(name in accepted));
  return isUnprotected || !(await isAccepted(accepted)) ? undefined : accepted;
}
