/**
 * Finds the statements of a stored policy that grant less by AWS's rules, which this server applies by default, than
 * they do on MinIO.
 *
 * A narrowing is one such statement. Where possible, it comes with corrected statements that restore the meaning that
 * it has on MinIO.
 */
import { tryParseJson, type StepBudget } from '../base/index.js';
import type { AccessRequest } from './access-request.js';
import { ACTION_NAMES, changesBucket, isBucketAction } from './actions.js';
import * as aws from './aws-rules.js';
import { keyName } from './condition-keys.js';
import { EMPTY_IF_ABSENT, parseConditions, type Condition } from './conditions.js';
import { Correction } from './correction.js';
import { CHECKED_AS, LISTING_ACTIONS } from './decide.js';
import * as minio from './minio-rules.js';
import { parseEachStatement, type Statement } from './policy.js';
import { isEverything, type Resource } from './resources.js';
import type { Matching, Rules } from './variables.js';

export interface Narrowing {
  /** The position in `Statement`, from 0. */
  readonly statement: number;
  /** How the statement's effect differs from its effect on MinIO. */
  readonly reason: string;
  /**
   * The statements to write instead. Empty if the statement is to be removed; undefined if no replacement is known that
   * means what the statement means on MinIO.
   */
  readonly corrected?: readonly object[] | undefined;
  /** The position, reason and correction as one text for a log line or a report, without a final period. */
  readonly text: string;
}

export interface NarrowedPolicy {
  readonly kind: 'policy' | 'access key' | 'bucket';
  readonly name: string;
  readonly narrowings: readonly Narrowing[];
}

/** Limits the analysis in proportion to a policy's size, because any user can store a small policy. */
const STEPS = { min: 500_000, perCharacter: 100, max: 10_000_000 };
const NAMED_MAX = 3;

/** @param document a policy as it is stored, parsed or as JSON bytes; one that cannot be parsed has no narrowings */
export function narrowingsOf(document: unknown, isOfBucket = false): readonly Narrowing[] {
  const value = document instanceof Uint8Array ? tryParseJson(Buffer.from(document).toString()) : document;
  const statements = parseEachStatement(value, isOfBucket);
  const budget = { steps: Math.min(STEPS.max, STEPS.min + STEPS.perCharacter * JSON.stringify(statements).length) };
  const analysis = new Analysis(
    statements.flatMap((statement) => statement ?? []),
    budget,
  );
  const found: Narrowing[] = [];
  for (const [index, statement] of statements.entries()) {
    if (statement === undefined) continue;
    const correction = new Correction(statement);
    const reasons = analysis.reasonsOf(statement, correction);
    if (budget.steps < 0) return [...found, narrowing(index, 'the policy is too large to be checked from here on')];
    if (reasons.length > 0) found.push(narrowing(index, reasons.join('; '), correction.statements()));
  }
  return found;
}

function narrowing(statement: number, reason: string, corrected?: readonly object[]): Narrowing {
  const remedy =
    corrected === undefined
      ? 'Check that this is intended'
      : corrected.length === 0
        ? 'If that is unintended, remove the statement'
        : `Corrected statement: ${corrected.map((one) => JSON.stringify(one)).join(', ')}`;
  return { statement, reason, corrected, text: `Statement[${statement}]: ${reason}. ${remedy}` };
}

const listed = (names: readonly string[]): string =>
  names.slice(0, NAMED_MAX).join(', ') + (names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : '');

const S3_ACTIONS = ACTION_NAMES.filter((action) => action.startsWith('s3:'));
const SERVER_ACTIONS = ACTION_NAMES.filter((action) => /^(?:admin|kms):/.test(action));

const bucketOf = ({ pattern }: Resource): string => pattern.split('/', 1)[0] ?? '';
const VARIABLES_AND_WILDCARDS = /\$\{[^${}]*\}|[*?]/g;
const isLiteral = (name: string): boolean => !/[*?$]/.test(name);
const sampleOf = (value: unknown): string => String(value).replace(/\$\{[^${}]*\}/g, 'x');
const anyValue = (): readonly string[] => ['x'];
const requestFor = (action: string, bucket = ''): AccessRequest => ({
  action,
  bucket,
  key: '',
  conditionValues: anyValue,
});

const ALWAYS_PRESENT = /^aws:(?:SourceIp|SecureTransport|CurrentTime|EpochTime|principaltype)$/;
const MULTIVALUED = /^(?:s3:RequestObjectTagKeys|\w+:groups|jwt:.*)$/;

class Analysis {
  /**
   * Caches the action pairs for which `#isChanged` is true. The key is a statement's effect and actions, which most
   * statements of a large policy share.
   */
  readonly #changedActions = new Map<string, readonly (readonly [string, string])[]>();

  constructor(
    private readonly statements: readonly Statement[],
    private readonly budget: StepBudget,
  ) {}

  reasonsOf(statement: Statement, correction: Correction): readonly string[] {
    return [
      ...(statement.principals !== undefined && statement.isDeny ? this.#signedRequests(statement, correction) : []),
      ...(statement.principals === undefined && !statement.isDeny ? this.#scope(statement, correction) : []),
      ...(statement.principals === undefined && statement.isDeny ? this.#serverDenial(statement, correction) : []),
      ...this.#actions(statement, correction),
      ...(statement.principals === undefined ? this.#buckets(statement, correction) : []),
      ...statement.conditions.flatMap((condition) => this.#condition(statement, condition, correction)),
      ...this.#escapes(statement, correction),
    ];
  }

  #matching(rules: Rules): Matching {
    return { rules, conditionValues: anyValue, budget: this.budget };
  }

  #isOnResource(rules: Rules, statement: Statement, request: AccessRequest): boolean {
    return { aws, minio }[rules].namesResource(statement, request, this.#matching(rules));
  }

  #signedRequests({ conditions }: Statement, correction: Correction): readonly string[] {
    const anonymous = ['StringEquals', 'aws:principaltype', ['Anonymous']] as const;
    if (conditions.some(({ source }) => JSON.stringify(source) === JSON.stringify(anonymous))) return [];
    correction.addCondition(anonymous);
    return ['the Deny applies to signed requests too, not only to anonymous ones'];
  }

  /** Describes what an Allow granted on MinIO beyond its resources: other buckets, or actions on the whole server. */
  #scope(statement: Statement, correction: Correction): readonly string[] {
    const { family, resources, notResources } = statement;
    const names = (action: string): boolean => minio.namesAction(statement, action, this.budget);
    const isEverywhere = notResources.length === 0 && (resources.length === 0 || resources.some(isEverything));
    const losesBuckets = (family === 'admin' || family === 'sts') && !isEverywhere && S3_ACTIONS.some(names);
    const lost = (
      statement.actions.every((one) => one.startsWith('s3:')) && statement.actions.length > 0 ? [] : SERVER_ACTIONS
    ).filter(
      (action) =>
        names(action) &&
        this.#isOnResource('minio', statement, requestFor(action)) &&
        !this.#isOnResource('aws', statement, requestFor(action)),
    );
    if (!losesBuckets && lost.length === 0) return [];
    correction.separateServerActions();
    return [
      ...(losesBuckets ? ['it applies only to the buckets that it names'] : []),
      ...(lost.length > 0 ? [`it does not grant ${listed(lost)} for the whole server`] : []),
    ];
  }

  /**
   * Finds the admin and KMS actions that a Deny applies to by AWS's rules but not by MinIO's. MinIO exempts them if the
   * Deny has a NotResource for all buckets.
   */
  #serverDenial(statement: Statement, correction: Correction): readonly string[] {
    const denied = (statement.notResources.length === 0 ? [] : SERVER_ACTIONS).filter(
      (action) =>
        minio.namesAction(statement, action, this.budget) &&
        !this.#isOnResource('minio', statement, requestFor(action)) &&
        this.#isOnResource('aws', statement, requestFor(action)),
    );
    if (denied.length === 0) return [];
    correction.giveUp();
    return [`the Deny takes effect for ${listed(denied)}`];
  }

  /**
   * Finds the actions that MinIO checks under another name, so that the statement treats them differently by AWS's
   * rules.
   */
  #actions(statement: Statement, correction: Correction): readonly string[] {
    const { isDeny, actions, notActions } = statement;
    const id = JSON.stringify([isDeny, actions, notActions]);
    const changed =
      this.#changedActions.get(id) ?? aws.actionPairs().filter((pair) => this.#isChanged(statement, pair));
    this.#changedActions.set(id, changed);
    const pairs = isDeny ? changed : changed.filter((pair) => !this.#isGrantedBeside(statement, pair));
    const names = [...new Set(pairs.map(([, action]) => action))];
    if (names.length === 0) return [];
    if (names.some((action) => this.#outranksSubstitute(action))) correction.giveUp();
    if (!isDeny) correction.allow(names);
    else correction.exempt(names, (action) => minio.namesAction(statement, action, this.budget));
    const uses = pairs.map(([standIn, action]) =>
      standIn === 's3:PutObject' && standIn !== action ? 'uploads with tags' : action,
    );
    return [`${isDeny ? 'the Deny takes effect for' : 'it does not grant'} ${listed([...new Set(uses)])}`];
  }

  /** True if the policy can grant an action where it does not grant the one that MinIO checks in its place. */
  #outranksSubstitute(action: string): boolean {
    const substitute = LISTING_ACTIONS.includes(action) ? 's3:ListBucket' : CHECKED_AS[action];
    if (substitute === undefined) return false;
    return this.statements.some((one) => {
      const names = (name: string): boolean => minio.namesAction(one, name, this.budget);
      return one.isDeny ? names(substitute) : names(action) && !names(substitute);
    });
  }

  #isChanged(statement: Statement, [standIn, action]: readonly [string, string]): boolean {
    const names = (one: string): boolean => minio.namesAction(statement, one, this.budget);
    const namesByAws = (one: Statement): boolean => aws.namesAction(one, aws.needOf(action, standIn), this.budget);
    const checked = [CHECKED_AS[standIn] ?? standIn, ...(LISTING_ACTIONS.includes(standIn) ? ['s3:ListBucket'] : [])];
    // A Deny of DeleteObjectVersion is no change, because MinIO enforces it too.
    if (statement.isDeny) return action !== 's3:DeleteObjectVersion' && !checked.every(names) && namesByAws(statement);
    return checked.some(names) && !namesByAws(statement);
  }

  /** True if another statement grants the action by AWS's rules wherever this statement grants it on MinIO. */
  #isGrantedBeside(statement: Statement, [standIn, action]: readonly [string, string]): boolean {
    const scopeOf = ({ resources, notResources, conditions }: Statement): string =>
      JSON.stringify([action.startsWith('s3:') && [resources, notResources], conditions.map(({ source }) => source)]);
    const scope = scopeOf(statement);
    return this.statements.some((other) => {
      if (other.isDeny || !aws.namesAction(other, aws.needOf(action, standIn), this.budget)) return false;
      const otherScope = scopeOf(other);
      this.budget.steps -= otherScope.length;
      return otherScope === scope || (other.conditions.length === 0 && other.resources.some(isEverything));
    });
  }

  /**
   * Finds the bucket actions that are affected because MinIO matches resources against `BUCKET/`, and AWS against
   * `BUCKET`.
   */
  #buckets(statement: Statement, correction: Correction): readonly string[] {
    const { isDeny, resources, notResources } = statement;
    const actions = S3_ACTIONS.filter((one) => isBucketAction(one) && minio.namesAction(statement, one, this.budget));
    const patterns = new Set([...resources, ...notResources].flatMap((one) => (one.kind === 's3' ? one.pattern : [])));
    const changed = new Set<string>();
    const buckets = [
      ...new Set([...resources, ...notResources].filter(({ kind }) => kind === 's3').map(bucketOf)),
    ].filter((bucket) => {
      // If the statement lists the bucket's own ARN, without wildcards or variables, AWS's and MinIO's rules agree.
      if (patterns.has(bucket) && isLiteral(bucket)) return false;
      const name = bucket.replace(VARIABLES_AND_WILDCARDS, 'x');
      const differing = [true, false].flatMap((isChange) => {
        const some = actions.filter((action) => changesBucket(action) === isChange);
        if (some[0] === undefined || this.budget.steps < 0) return [];
        const request = requestFor(some[0], name);
        const before = this.#isOnResource('minio', { ...statement, family: 's3' }, request);
        if (before === isDeny || this.#isOnResource('aws', statement, request) !== isDeny) return [];
        return isDeny ? some : this.#notGranted(some, request, isLiteral(bucket));
      });
      for (const action of differing) changed.add(action);
      return differing.length > 0;
    });
    if (buckets.length === 0) return [];
    if ((isDeny ? notResources : resources).length > 0) correction.addBuckets(buckets, [...changed]);
    // For a Deny's Resource or an Allow's NotResource, the patterns would have to be removed instead. That would also
    // grant the objects that they match, so there is no correction.
    else correction.giveUp();
    const subject = `${listed([...changed])} on the bucket ${listed(buckets)}`;
    return [`${isDeny ? 'the Deny takes effect for' : 'it does not grant'} ${subject}`];
  }

  /**
   * The actions that no unconditional statement of the policy grants on the request's bucket.
   * @param isOneBucket false if the request's bucket is only a sample for a pattern such as `logs-*`. An Allow with a
   * NotResource is then ignored, because it may cover the sample and still exclude other buckets that match the
   * pattern.
   */
  #notGranted(actions: readonly string[], request: AccessRequest, isOneBucket: boolean): readonly string[] {
    const grants = this.statements.filter(
      (one) =>
        !one.isDeny &&
        one.conditions.length === 0 &&
        (isOneBucket || one.notResources.length === 0) &&
        this.#isOnResource('aws', one, request),
    );
    return actions.filter((action) => !grants.some((one) => aws.namesAction(one, aws.needOf(action), this.budget)));
  }

  #condition(statement: Statement, condition: Condition, correction: Correction): readonly string[] {
    if (!this.#isStricter(statement, condition)) return [];
    const [operator, key, values] = condition.source;
    const plain = operator.slice(operator.indexOf(':') + 1);
    const [unqualified] = parseConditions({ [plain]: { [key]: values } });
    if (unqualified !== undefined && !this.#isStricter(statement, unqualified)) {
      if (this.#grantsMoreWith(statement, condition, unqualified)) correction.giveUp();
      else correction.replaceCondition(condition.source, unqualified.source);
    }
    // The remaining branches handle a condition that is still stricter than on MinIO without its `ForAllValues:` or
    // `ForAnyValue:`. In an Allow, such a condition always holds on MinIO, so it is removed. In a Deny, it fails on
    // MinIO if the key is absent, so the corrected Deny requires the key. A Deny with a Null condition is removed
    // instead.
    else if (!statement.isDeny) correction.replaceCondition(condition.source, undefined);
    else if (plain === 'Null') correction.remove();
    else correction.addCondition(['Null', key, ['false']]);
    return [`${operator} on ${key} follows AWS's rules for an absent key and for several values`];
  }

  /**
   * True if `replacement` would make the statement allow a request that it does not allow on MinIO with `condition`.
   */
  #grantsMoreWith({ isDeny }: Statement, condition: Condition, replacement: Condition): boolean {
    const [, key, [first]] = condition.source;
    const samples = [[], ...(MULTIVALUED.test(condition.key) ? [[sampleOf(first), '\0']] : [])];
    return samples.some((values) => {
      const conditionValues = (name: string): readonly string[] => (name === keyName(key) ? values : anyValue());
      const allows = ({ holds }: Condition, rules: Rules): boolean =>
        holds({ rules, conditionValues, budget: this.budget }) !== isDeny;
      return !allows(condition, 'minio') && allows(replacement, 'minio') && allows(replacement, 'aws');
    });
  }

  /**
   * True if the condition makes the statement grant less by AWS's rules than by MinIO's. Two sample requests are tried,
   * where the key permits them: one without the key, and one with two values, of which the condition lists only one.
   */
  #isStricter(
    { isDeny, principals, conditions }: Statement,
    { source: [, key, [first]], key: plain, holds }: Condition,
  ): boolean {
    const value = sampleOf(first);
    const isPresent = ALWAYS_PRESENT.test(plain) || (principals === undefined && /:user(?:name|id)$/.test(plain));
    const samples = [
      ...(isPresent ? [] : [EMPTY_IF_ABSENT.includes(plain) ? [''] : []]),
      ...(MULTIVALUED.test(plain) ? [[value, '\0']] : []),
    ];
    return samples.some((values) => {
      const conditionValues = (name: string): readonly string[] => (name === keyName(key) ? values : anyValue());
      const holdsBy = (rules: Rules): boolean => holds({ rules, conditionValues, budget: this.budget });
      // A Null condition on the same key can keep a Deny from applying where the key is absent.
      const isGuarded = conditions.some(
        (other) =>
          other.holds !== holds &&
          other.source[0] === 'Null' &&
          other.source[1] === key &&
          !other.holds({ rules: 'aws', conditionValues, budget: this.budget }),
      );
      return holdsBy('aws') === isDeny && holdsBy('minio') !== isDeny && !(isDeny && isGuarded);
    });
  }

  #escapes({ resources, notResources, conditions }: Statement, correction: Correction): readonly string[] {
    const texts = [
      ...[...resources, ...notResources].map(({ pattern }) => pattern),
      ...conditions.flatMap(({ source }) => source[2].map(String)),
    ];
    if (!texts.some((text) => /\$\{(?:[*?$]\}|\w+:[^${}]*, ?')/.test(text))) return [];
    correction.giveUp();
    return ['${*}, ${?}, ${$} and the default values of variables are substituted'];
  }
}
