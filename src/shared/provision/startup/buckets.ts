/**
 * The settings that a starting server gives a bucket: those of its provisioning file, without each rule that the server
 * refuses or that would need a confirmation.
 *
 * A risky change, such as one that could expire existing objects, needs the operator's confirmation. No operator is
 * present at a start.
 */
import { errorMessage, unlessStorageError } from '../../base/index.js';
import { validatePolicy } from '../../policy/index.js';
import { alternatives, anonymousGrants, coverOf, liftedDenials, textsOf } from '../buckets/anonymous.js';
import { planBucket } from '../buckets/plan.js';
import { lifecycleRules, risksOf } from '../buckets/risks.js';
import { rulesOf, SETTING_NAMES } from '../buckets/settings.js';
import type { Support } from '../buckets/support.js';
import { notAmong, statementsOf, unordered } from '../documents.js';
import { isEmpty, withoutField, type Entries, type Json, type SettingName } from '../types.js';
import type { Skip, Start } from './types.js';

type Settings = Entries['buckets'];
type Accepts = (document: Json) => Promise<boolean>;
/**
 * For a setting whose wanted document cannot be applied as a whole, returns reduced documents to try instead, the best
 * first.
 */
type Parts = (wanted: Json, current: Json, accepts: Accepts, bucket: string) => Promise<Json[]> | Json[];

/**
 * Versioning is tried last, because whether reducing it needs a confirmation depends on the lifecycle rules that
 * remain.
 */
const ORDER = [...SETTING_NAMES.filter((name) => name !== 'versioning'), 'versioning'] as const;
const listed = (field: string, rules: readonly Json[]): Json => (rules.length > 0 ? { [field]: rules } : {});

/**
 * A rule that is not accepted as a whole is rebuilt action by action, such as `Expiration`. An action gets the file's
 * value if that is accepted. Otherwise it keeps the server's value, unless that would delete objects that the file's
 * rules keep, in which case the action is dropped.
 */
const lifecycle: Parts = async (wanted, current, accepts) => {
  const ids = new Set(rulesOf(wanted).map(({ ID }) => ID));
  const present = new Set(rulesOf(current).map((rule) => unordered(withoutField(rule, 'ID'))));
  const unclaimed = new Set(rulesOf(current).filter(({ ID }) => !ids.has(ID)));
  const isSafe = async (rule: Json, one = { Rules: [rule] }): Promise<boolean> =>
    lifecycleRules(one).length > 0 && (await accepts(one)) && !risksOf({ lifecycle: wanted }, { lifecycle: one })[0];
  const partOf = async (rule: Json): Promise<Json[]> => {
    if (present.has(unordered(withoutField(rule, 'ID'))) || (await accepts({ Rules: [rule] }))) return [rule];
    const old =
      rulesOf(current).find(({ ID }) => ID === rule['ID']) ??
      [...unclaimed].find(({ Filter }) => unordered(Filter) === unordered(rule['Filter']));
    const actions = Object.keys(rule).filter((field) => !['ID', 'Status', 'Filter'].includes(field));
    const base = actions.reduce(withoutField, rule);
    let part = base;
    for (const action of actions)
      for (const value of [old?.[action], rule[action]])
        if (value !== undefined && (await isSafe({ ...part, [action]: value }))) part = { ...part, [action]: value };
    if (old !== undefined) unclaimed.delete(old);
    if (part !== base) return [part];
    return old !== undefined && (await isSafe(old)) ? [old] : [];
  };
  const rules: Json[] = [];
  for (const rule of rulesOf(wanted)) rules.push(...(await partOf(rule)));
  // Offer a second document without the rules that keep a number of noncurrent versions. MinIO obeys only the first
  // such rule that matches an object, so changing these rules can expose versions to deletion. Rules that were each
  // accepted alone can therefore still need a confirmation together.
  const uncounted = rules.filter((rule) => !JSON.stringify(rule).includes('"NewerNoncurrentVersions"'));
  return [listed('Rules', rules), listed('Rules', uncounted)];
};

const notifications: Parts = async (wanted, current, accepts) => {
  const [field, rules] = ['QueueConfigurations', [] as Json[]];
  for (const rule of rulesOf(wanted, field)) {
    const old = rulesOf(current, field).filter(({ Id }) => Id !== undefined && Id === rule['Id']);
    for (const one of [rule, ...old]) if ((await accepts({ [field]: [one] })) && rules.push(one)) break;
  }
  return [listed(field, rules)];
};

/**
 * Allows anonymous requests only what both the server's current policy and the file's policy allow. All other
 * statements are those of the file.
 */
const policy: Parts = (wanted, current, _, bucket) => {
  const allowedBy = (other: Json, grants: readonly Json[]): Json[] => {
    const covers = coverOf(anonymousGrants(other));
    const isKept = (Statement: Json): boolean =>
      covers(Statement) && unlessStorageError(() => validatePolicy({ Statement }, bucket)) !== undefined;
    const narrowed = (grant: Json): Json[] =>
      textsOf(grant['Action']).flatMap((action) => {
        const one = { ...withoutField(grant, 'Sid'), Action: [action] };
        const Resource = textsOf(grant['Resource']).filter((arn) => isKept({ ...one, Resource: [arn] }));
        return Resource.length > 0 ? { ...one, Resource } : [];
      });
    return grants.flatMap((grant) => (isKept(grant) ? [grant] : alternatives(grant).flatMap(narrowed)));
  };
  const grants = anonymousGrants(wanted);
  const own = [...statementsOf(wanted).filter((one) => !grants.includes(one)), ...allowedBy(current, grants)];
  const kept = notAmong(allowedBy(wanted, anonymousGrants(current)), own);
  const denials = liftedDenials(current, { Statement: [...own, ...kept] });
  const Statement = [...own, ...[...kept, ...denials].map((one) => withoutField(one, 'Sid'))];
  return [Statement.length > 0 ? { Version: '2012-10-17', Statement } : {}];
};

const PARTS: Partial<Record<SettingName, Parts>> = { lifecycle, notifications, policy };

/** The settings to apply to the bucket. Undefined if there is nothing to apply, or if the bucket cannot be created. */
export async function acceptedSettings(
  { target, file, isTemporary }: Start,
  support: Support,
  [bucket, wanted]: readonly [string, Settings],
  skip: (skipped: Skip) => void,
): Promise<Settings | undefined> {
  const trial = async (settings: Settings) => {
    const declared = { ...file.declared, buckets: new Map([[bucket, settings]]) };
    try {
      const { change } = (await planBucket(target, { ...file, declared }, support, bucket)) ?? {};
      return { change, cause: 'confirmation', reason: change?.confirmation } as const;
    } catch (error) {
      if (isTemporary(error)) throw error;
      return { cause: 'refusal', reason: errorMessage(error) } as const;
    }
  };
  const whole = await trial(wanted);
  if (whole.reason === undefined) return whole.change && wanted;
  // A new bucket without its encryption or object lock would store objects without that protection.
  const isNew = (await trial({})).change !== undefined;
  const required = Object.entries(wanted).filter(([name]) => isNew && ['encryption', 'objectLock'].includes(name));
  let accepted: Settings = Object.fromEntries(required);
  const { cause, reason } = await trial(accepted);
  if (reason !== undefined) return void skip({ place: ['buckets', bucket], cause, reason });
  for (const name of ORDER.filter((one) => one in wanted)) {
    const accepts: Accepts = async (part) => (await trial({ ...accepted, [name]: part })).reason === undefined;
    const document = wanted[name] ?? {};
    const { cause, reason } = await trial({ ...accepted, [name]: document });
    if (reason !== undefined) skip({ place: ['buckets', bucket, name], cause, reason });
    // Read the server's value of the setting by planning its removal, which is never refused and shows the old value.
    const current = async (): Promise<Json> => ((await trial({ [name]: {} })).change?.fields[0]?.before ?? {}) as Json;
    const parts = reason === undefined ? [document] : await PARTS[name]?.(document, await current(), accepts, bucket);
    for (const part of parts ?? [])
      if (!(name in accepted) && (await accepts(part))) accepted = { ...accepted, [name]: part };
  }
  return isNew || !isEmpty(accepted) ? accepted : undefined;
}
