/**
 * Rewrites a statement so that it has the same meaning by AWS's rules and by MinIO's. It gives up where the result could
 * grant anything that MinIO did not.
 */
import { matchesWildcard } from '../base/index.js';
import { ACTION_NAMES } from './actions.js';
import type { Condition } from './conditions.js';
import { parsePolicy, type Statement } from './policy.js';
import { PolicyError } from './refusal.js';
import { resourceText } from './resources.js';

type Source = Condition['source'];

const bucketArn = (pattern: string): string => resourceText({ kind: 's3', pattern });
const isOfServer = (action: string): boolean => /^(?:admin|kms|sts):/.test(action);

/**
 * Admin actions that a statement can limit to certain buckets. They cannot be moved to a statement without resources,
 * because they would then apply to all buckets.
 */
const OF_SINGLE_BUCKETS = ['GetBucketQuota', 'SetBucketQuota', 'GetBucketTarget', 'SetBucketTarget'];
/**
 * Each of these also authorizes a part of another operation, and cannot be granted for that part alone. For example,
 * `s3:PutObjectTagging` is needed for an upload with tags, but also allows changing the tags of existing objects.
 */
const WITH_TWO_USES = ['s3:PutObjectTagging', 's3:ListAllMyBuckets'];

export class Correction {
  readonly #isNotAction: boolean;
  readonly #isNotResource: boolean;
  #actions: readonly string[];
  #resources: readonly string[];
  #conditions: readonly Source[];
  /** Actions that go into separate statements without resources. */
  #serverActions: readonly string[] = [];
  /** Actions that go into a separate statement with the same resources. */
  #moreActions: readonly string[] = [];
  /** Bucket actions and their resources, for a statement of their own. */
  #ofBuckets: readonly [actions: readonly string[], resources: readonly string[]] = [[], []];
  #outcome: 'rewritten' | 'removed' | 'none' = 'rewritten';

  constructor(private readonly statement: Statement) {
    const { actions, notActions, resources, notResources, conditions } = statement;
    this.#isNotAction = notActions.length > 0;
    this.#isNotResource = notResources.length > 0;
    this.#actions = [...actions, ...notActions];
    this.#resources = [...resources, ...notResources].map(resourceText);
    this.#conditions = conditions.map(({ source }) => source);
  }

  /**
   * Moves the admin, KMS and STS actions into statements of their own. Those that only a wildcard such as `*` granted
   * are dropped.
   */
  separateServerActions(): void {
    if (this.#isNotAction) {
      this.#actions = [...this.#actions, 'admin:*', 'kms:*'];
      return;
    }
    this.#serverActions = this.#actions.filter(isOfServer);
    if (this.#serverActions.some((one) => OF_SINGLE_BUCKETS.some((name) => matchesWildcard(one, `admin:${name}`))))
      this.giveUp();
    this.#actions = this.#actions
      .filter((action) => !isOfServer(action))
      .map((action) => (action.startsWith('s3:') ? action : `s3:${action.slice(action.indexOf(':') + 1)}`));
  }

  allow(actions: readonly string[]): void {
    this.#serverActions = [...this.#serverActions, ...actions.filter(isOfServer)];
    this.#moreActions = actions.filter((action) => !isOfServer(action));
    // Give up for an action that only AWS has, which a server refuses in `Action`, and for one that would grant too
    // much.
    if (!actions.every((action) => ACTION_NAMES.includes(action) && !WITH_TWO_USES.includes(action))) this.giveUp();
  }

  /** Changes a Deny so that it does not deny `actions`. `isDenied` tells which actions the original one denies. */
  exempt(actions: readonly string[], isDenied: (action: string) => boolean): void {
    if (this.#isNotAction) this.#actions = [...this.#actions, ...actions];
    else {
      this.#actions = ACTION_NAMES.filter((action) => isDenied(action) && !actions.includes(action));
      // The statement now lists its actions by name. Give up if it had a pattern, and also principals or conditions: a
      // server checks each named action against the resources and condition keys, and could refuse the new statement.
      const { actions: listed, principals, conditions } = this.statement;
      if (listed.some((one) => /[*?]/.test(one)) && (principals !== undefined || conditions.length > 0)) this.giveUp();
    }
    // These actions authorize several operations, and cannot be denied for one and allowed for another.
    if (
      actions.some(
        (action) =>
          WITH_TWO_USES.includes(action) ||
          /:(?:HeadBucket|UpdatePolicyAssociation|AttachUserOrGroupPolicy)$/.test(action),
      )
    )
      this.giveUp();
  }

  /**
   * Grants the actions on the buckets that match `patterns`, as opposed to their objects. A pattern cannot always be
   * added to the statement's resources, because a wildcard also matches slashes: `*-prod` would also name every object
   * whose key ends in `-prod`, in any bucket.
   */
  addBuckets(patterns: readonly string[], actions: readonly string[]): void {
    const hasObjects = (pattern: string): boolean => this.#resources.includes(bucketArn(`${pattern}/*`));
    const isHarmless = (pattern: string): boolean =>
      !/[*?$]/.test(pattern) || (/^[^*?]*\*?$/.test(pattern) && hasObjects(pattern));
    const others = patterns.filter((pattern) => !isHarmless(pattern));
    const isSeparable = !this.#isNotResource && this.#conditions.length === 0;
    if (others.some((pattern) => !isSeparable || pattern.includes('?') || !hasObjects(pattern))) this.giveUp();
    // Patterns that could match additional objects go into a separate statement with only the bucket actions. It lists
    // `PATTERN/*` too, because MinIO appends a slash to the bucket's name before it matches it.
    if (others.length > 0) this.#ofBuckets = [actions, others.flatMap((one) => [one, `${one}/*`]).map(bucketArn)];
    this.#resources = [...this.#resources, ...patterns.filter(isHarmless).map(bucketArn)];
  }

  addCondition(source: Source): void {
    if (this.#conditions.some(([operator, key]) => operator === source[0] && key === source[1])) this.giveUp();
    this.#conditions = [...this.#conditions, source];
  }

  replaceCondition(source: Source, replacement: Source | undefined): void {
    this.#conditions = this.#conditions.filter((one) => one !== source);
    if (replacement !== undefined) this.addCondition(replacement);
  }

  remove(): void {
    if (this.#outcome !== 'none') this.#outcome = 'removed';
  }

  /** Records that no rewritten statement would mean what the original meant on MinIO. */
  giveUp(): void {
    this.#outcome = 'none';
  }

  statements(): readonly object[] | undefined {
    if (this.#outcome !== 'rewritten') return this.#outcome === 'removed' ? [] : undefined;
    const Statement = this.#rewritten();
    try {
      if (this.statement.principals === undefined) parsePolicy({ Statement });
      return Statement;
    } catch (error) {
      // A condition key or resource of the statement may not apply to the actions that are now listed.
      if (error instanceof PolicyError) return undefined;
      throw error;
    }
  }

  #rewritten(): readonly object[] {
    const { isDeny, principals } = this.statement;
    const Condition: Record<string, object> = {};
    for (const [operator, key, values] of this.#conditions)
      Condition[operator] = { ...Condition[operator], [key]: values };
    const statementOf = (field: string, actions: readonly string[], resources: readonly string[]): readonly object[] =>
      actions.length === 0
        ? []
        : [
            {
              Effect: isDeny ? 'Deny' : 'Allow',
              ...(principals && { Principal: { AWS: principals } }),
              [field]: [...new Set(actions)],
              ...(resources.length > 0 && {
                [this.#isNotResource ? 'NotResource' : 'Resource']: [...new Set(resources)],
              }),
              ...(this.#conditions.length > 0 && { Condition }),
            },
          ];
    // A statement may list the actions of one service only.
    const byService = (actions: readonly string[], resources: readonly string[]): readonly object[] =>
      [...new Set(actions.map((action) => action.split(':', 1)[0]))].flatMap((service) =>
        statementOf(
          'Action',
          actions.filter((action) => action.split(':', 1)[0] === service),
          resources,
        ),
      );
    return [
      ...statementOf(this.#isNotAction ? 'NotAction' : 'Action', this.#actions, this.#resources),
      ...byService(this.#moreActions, this.#resources),
      ...byService(...this.#ofBuckets),
      ...byService(this.#serverActions, []),
    ];
  }
}
