/**
 * Proves that some policies (the inner side) grant no more than others (the outer side). The check is conservative: the
 * result is false whenever it finds no proof. In this file, a `grant` is an Allow statement of the inner side, and the
 * `held` statements are the Allow statements of the outer side.
 */
import { matchesWildcard, type StepBudget } from '../base/index.js';
import { changesBucket, isBucketAction } from './actions.js';
import { actionPairs, namesAction, namesResource, needOf } from './aws-rules.js';
import { keyName, originOfKey } from './condition-keys.js';
import { LISTING_ACTIONS } from './decide.js';
import * as minio from './minio-rules.js';
import type { Policy, Statement } from './policy.js';
import type { Rules } from './variables.js';

/** Limits the work of a proof, because any user can trigger one by creating an access key. */
const STEPS_MAX = 3_000_000;
const VARIABLES = /\$\{[^}]*\}/g;

export interface Comparison {
  /** Both sides belong to one user, so policy variables and keys such as `aws:username` have the same values. */
  readonly isSameUser: boolean;
  readonly rules: Rules;
}

/**
 * The permissions of credentials, as layers of policies: the user's policies are one layer, and a session policy is
 * another. A request must be allowed by each layer. The root user has no layer, and so no limit.
 */
export type Permissions = readonly (readonly Policy[])[];

export function isWithin(inner: Permissions, outer: Permissions, comparison: Comparison): boolean {
  const proof = new Proof(comparison);
  const denials = statementsOf(inner.flat(), true);
  return outer.every((limit) => inner.some((layer) => proof.isLayerWithin(layer, denials, limit)));
}

const statementsOf = (policies: readonly Policy[], isDeny: boolean): readonly Statement[] =>
  policies.flatMap(({ statements }) => statements.filter((statement) => statement.isDeny === isDeny));

const textOf = ({ actions, notActions, resources, notResources, conditions }: Statement): string =>
  JSON.stringify([actions, notActions, resources, notResources, conditions.map(({ source }) => source)]);

const literalPrefix = (pattern: string): string => pattern.split(/[*?$]/, 1)[0] ?? '';

type Pair = ReturnType<typeof actionPairs>[number];

class Proof {
  readonly #budget: StepBudget = { steps: STEPS_MAX };

  constructor(private readonly comparison: Comparison) {}

  /**
   * True if `layer`, of the inner side, allows nothing that `limit`, a layer of the outer side, does not.
   * @param denials the Deny statements of all layers of the inner side
   */
  isLayerWithin(layer: readonly Policy[], denials: readonly Statement[], limit: readonly Policy[]): boolean {
    const [grants, held] = [statementsOf(layer, false), statementsOf(limit, false)];
    const [heldTexts, deniedTexts] = [new Set(held.map(textOf)), new Set(denials.map(textOf))];
    const isAmong = (texts: ReadonlySet<string>, statement: Statement): boolean =>
      texts.has(textOf(statement)) && this.#meansTheSame(statement);
    return (
      grants.every((grant) => isAmong(heldTexts, grant) || this.#isHeld(grant, held)) &&
      statementsOf(limit, true).every(
        (denial) => isAmong(deniedTexts, denial) || grants.every((grant) => this.#avoids(grant, denial)),
      ) &&
      this.#budget.steps >= 0
    );
  }

  #meansTheSame(statement: Statement): boolean {
    if (this.comparison.isSameUser) return true;
    const usesIdentity = statement.conditions.some(({ key }) => originOfKey(keyName(key)) === 'identity');
    return !usesIdentity && !textOf(statement).includes('${');
  }

  #names(statement: Statement, [standIn, action]: Pair): boolean {
    return namesAction(statement, needOf(action, standIn), this.#budget);
  }

  #namesByMinio(statement: Statement, action: string): boolean {
    const names = (one: string): boolean => minio.namesAction(statement, one, this.#budget);
    return names(action) || (LISTING_ACTIONS.includes(action) && names('s3:ListBucket'));
  }

  #isHeld(grant: Statement, held: readonly Statement[]): boolean {
    const conditions = new Set(grant.conditions.map(({ source }) => JSON.stringify(source)));
    const usable = held.filter(
      (one) =>
        one.notResources.length === 0 &&
        one.conditions.every(({ source }) => conditions.has(JSON.stringify(source))) &&
        this.#meansTheSame({ ...one, resources: [] }),
    );
    return actionPairs().every((pair) => {
      if (this.#budget.steps < 0) return false;
      if (!this.#names(grant, pair)) return true;
      const [action, awsAction] = pair;
      const isNeededByMinio = action === awsAction && this.#namesByMinio(grant, action);
      const holders = usable.filter(
        (one) => this.#names(one, pair) && (!isNeededByMinio || this.#namesByMinio(one, action)),
      );
      if (action.startsWith('s3:'))
        return this.#patternsOf(grant, action).every((pattern) =>
          holders.some((one) => this.#covers(one, pattern, action)),
        );
      return !this.#mayReachServer(grant, action) || holders.some((one) => this.#isOnServer(one, action));
    });
  }

  #isOnServer(statement: Statement, action: string): boolean {
    // For KMS actions, use a key name that only a pattern for all keys can match.
    const request = {
      action,
      bucket: action.startsWith('kms:') ? '\0' : '',
      key: '',
      conditionValues: () => undefined,
    };
    return namesResource(statement, request, {
      rules: 'aws',
      conditionValues: request.conditionValues,
      budget: this.#budget,
    });
  }

  #mayReachServer(grant: Statement, action: string): boolean {
    return (
      this.comparison.rules === 'minio' ||
      grant.actions.some((one) => /^(?:admin|kms|sts):/.test(one)) ||
      [...grant.resources, ...grant.notResources].some(({ kind }) => kind !== 's3') ||
      this.#isOnServer(grant, action)
    );
  }

  /** Patterns that match all buckets or objects on which a statement grants an S3 action, and possibly more. */
  #patternsOf({ family, resources }: Statement, action: string): readonly string[] {
    const isMinio = this.comparison.rules === 'minio';
    if (resources.length === 0 || (isMinio && family !== 's3')) return ['*'];
    const isOfBucket = isBucketAction(action) || action === 's3:ResetBucketReplicationState';
    return resources.flatMap(({ kind, pattern }) => {
      if (kind === 'kms') return [];
      if (!isOfBucket) return /[/*?$]/.test(pattern) ? pattern : [];
      const [bucket = '', key] = pattern.split(/\/(.*)/s);
      return key === undefined || (/^\**$/.test(key) && (isMinio || !changesBucket(action))) ? bucket : [];
    });
  }

  #covers({ resources }: Statement, wanted: string, action: string): boolean {
    const names = isBucketAction(action) && !changesBucket(action) ? [wanted, `${wanted}/`] : [wanted];
    const widened = names.map((name) => name.replace(VARIABLES, '*'));
    return (
      resources.length === 0 ||
      resources.some(({ kind, pattern }) => {
        if (kind === 'kms' || (this.#budget.steps -= 10) < 0) return false;
        // MinIO appends a slash to a bucket's name before it matches it. So `*-prod` grants no bucket action, unless
        // the statement also has `*-prod/*`.
        const missesSlash =
          isBucketAction(action) && !pattern.includes('/') && /[*?]/.test(pattern) && !pattern.endsWith('*');
        if (missesSlash && !resources.some((one) => one.pattern === `${pattern}/*`)) return false;
        if (pattern === wanted && (this.comparison.isSameUser || !pattern.includes('${'))) return true;
        // Match `pattern` (the held one) against the wanted pattern as if that were plain text. This is unsound if
        // `pattern` has a variable or a `?`: a `?` would match the character `*` of the wanted pattern, although that
        // stands for any number of characters.
        return !/[?$]/.test(pattern) && widened.some((name) => matchesWildcard(pattern, name, this.#budget));
      })
    );
  }

  /** True if no request is subject to both statements. */
  #avoids(grant: Statement, denial: Statement): boolean {
    if (this.#budget.steps < 0) return false;
    const isDenied = (pair: Pair): boolean =>
      this.#names(denial, pair) || minio.namesAction(denial, pair[0], this.#budget);
    const shared = actionPairs().filter((pair) => this.#names(grant, pair) && isDenied(pair));
    if (shared.length === 0) return true;
    const isScoped = ({ family, resources }: Statement): boolean => family === 's3' && resources.length > 0;
    if (!isScoped(grant) || !isScoped(denial) || shared.some(([action]) => !action.startsWith('s3:'))) return false;
    const denied = denial.resources.map(({ pattern }) => literalPrefix(pattern));
    return grant.resources.every(({ pattern }) => {
      const prefix = literalPrefix(pattern);
      this.#budget.steps -= 10 * denied.length;
      return this.#budget.steps >= 0 && !denied.some((one) => one.startsWith(prefix) || prefix.startsWith(one));
    });
  }
}
