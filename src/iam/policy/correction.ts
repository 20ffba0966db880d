/** Rewrites a statement so that it has the same meaning by AWS's rules and by MinIO's. */
import { ACTION_NAMES } from './actions.js';
import type { Condition } from './conditions.js';
import { parsePolicy, type Statement } from './policy.js';
import { PolicyError } from './refusal.js';
import { resourceText } from './resources.js';

type Source = Condition['source'];

const bucketArn = (pattern: string): string => resourceText({ kind: 's3', pattern });
const isOfServer = (action: string): boolean => /^(?:admin|kms|sts):/.test(action);

export class Correction {
  readonly #isNotAction: boolean;
  readonly #isNotResource: boolean;
  #actions: readonly string[];
  #resources: readonly string[];
  #conditions: readonly Source[];
  /** For statements of their own, without resources. */
  #serverActions: readonly string[] = [];
  /** For a statement of its own, with the same resources. */
  #moreActions: readonly string[] = [];
  #outcome: 'rewritten' | 'removed' | 'none' = 'rewritten';

  constructor(private readonly statement: Statement) {
    const { actions, notActions, resources, notResources, conditions } = statement;
    this.#isNotAction = notActions.length > 0;
    this.#isNotResource = notResources.length > 0;
    this.#actions = [...actions, ...notActions];
    this.#resources = [...resources, ...notResources].map(resourceText);
    this.#conditions = conditions.map(({ source }) => source);
  }

  /** Keeps the server actions that are listed by name. Those that only a wildcard granted are not restored. */
  separateServerActions(): void {
    if (this.#isNotAction) {
      this.#actions = [...this.#actions, 'admin:*', 'kms:*'];
      return;
    }
    this.#serverActions = this.#actions.filter(isOfServer);
    this.#actions = this.#actions
      .filter((action) => !isOfServer(action))
      .map((action) => (action.startsWith('s3:') ? action : `s3:${action.slice(action.indexOf(':') + 1)}`));
  }

  allow(actions: readonly string[]): void {
    this.#serverActions = [...this.#serverActions, ...actions.filter(isOfServer)];
    this.#moreActions = actions.filter((action) => !isOfServer(action));
    // The actions that only AWS has cannot be listed in Action.
    if (!actions.every((action) => ACTION_NAMES.includes(action))) this.giveUp();
  }

  /** Takes actions out of a Deny. */
  exempt(actions: readonly string[], isDenied: (action: string) => boolean): void {
    if (this.#isNotAction) this.#actions = [...this.#actions, ...actions];
    else {
      this.#actions = ACTION_NAMES.filter((action) => isDenied(action) && !actions.includes(action));
      // A list of actions must fit the statement's resources and condition keys; a pattern need not.
      const { actions: listed, principals, conditions } = this.statement;
      if (listed.some((one) => /[*?]/.test(one)) && (principals !== undefined || conditions.length > 0)) this.giveUp();
    }
    // These cannot be denied for one operation and allowed for another.
    if (
      actions.some((action) =>
        /:(?:PutObjectTagging|HeadBucket|UpdatePolicyAssociation|AttachUserOrGroupPolicy)$/.test(action),
      )
    )
      this.giveUp();
  }

  addBuckets(patterns: readonly string[]): void {
    this.#resources = [...this.#resources, ...patterns.map(bucketArn)];
  }

  removeBuckets(patterns: readonly string[]): void {
    const arns = new Set(patterns.map(bucketArn));
    this.#resources = this.#resources.filter((resource) => !arns.has(resource));
    if (this.#resources.length > 0) return;
    if (this.#isNotResource) this.giveUp();
    else this.remove();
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
    this.#outcome = 'removed';
  }

  /** No statement has the former meaning. */
  giveUp(): void {
    if (this.#outcome !== 'removed') this.#outcome = 'none';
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
      ...byService(this.#serverActions, []),
    ];
  }
}
