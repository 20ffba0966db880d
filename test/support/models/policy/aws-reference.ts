/**
 * A reference evaluator for the policy evaluation logic, elements and condition operators of the AWS IAM User Guide.
 * It shares no code with the server, and knows nothing about MinIO.
 */
export interface ReferenceStatement {
  readonly Effect: 'Allow' | 'Deny';
  readonly Principal?: { readonly AWS: readonly string[] };
  readonly Action?: readonly string[];
  readonly NotAction?: readonly string[];
  readonly Resource?: readonly string[];
  readonly NotResource?: readonly string[];
  readonly Condition?: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;
}

/** The request context. A key that the request lacks has no entry. */
export type Context = Readonly<Record<string, readonly string[]>>;

const quoted = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');

/** undefined if the text has a variable without a value: it then matches nothing. */
function expression(text: string, context: Context, hasWildcards: boolean, flags = ''): RegExp | undefined {
  let source = '';
  for (const [token, variable] of text.matchAll(/\$\{([^}]*)\}|./gsu)) {
    if (variable === undefined) source += (hasWildcards && { '*': '.*', '?': '.' }[token]) || quoted(token);
    else {
      const value = '*?$'.includes(variable) ? variable : context[variable]?.[0];
      if (value === undefined) return undefined;
      source += quoted(value);
    }
  }
  return new RegExp(`^${source}$`, `su${flags}`);
}

const address = (text: string): number => text.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);

function compare(operator: string, value: string, wanted: string, context: Context): boolean {
  const [, type, relation = ''] = /^(Numeric|Date)(.*)$/.exec(operator) ?? [];
  if (type !== undefined) {
    const read = type === 'Date' ? Date.parse : Number;
    const sign = Math.sign(read(value) - read(wanted));
    return relation.includes(['LessThan', 'Equals', 'GreaterThan'][sign + 1] ?? 'not a number');
  }
  if (operator === 'IpAddress') {
    const [network = '', bits = '32'] = wanted.split('/');
    const size = 2 ** (32 - Number(bits));
    return Math.floor(address(value) / size) === Math.floor(address(network) / size);
  }
  const flags = operator.endsWith('IgnoreCase') ? 'i' : '';
  return expression(wanted, context, operator === 'StringLike', flags)?.test(value) === true;
}

function holds(name: string, values: readonly string[], wanted: readonly string[], context: Context): boolean {
  const [, set, operator = '', ifExists] = /^(?:(ForAllValues|ForAnyValue):)?(\w+?)(IfExists)?$/.exec(name) ?? [];
  if (operator === 'Null') return String(values.length === 0) === wanted[0];
  const isNegated = operator.includes('Not');
  const fits = (value: string): boolean =>
    wanted.some((one) => compare(operator.replace('Not', ''), value, one, context)) !== isNegated;
  if (values.length === 0 && ifExists !== undefined) return true;
  return set === 'ForAllValues' || (set === undefined && isNegated) ? values.every(fits) : values.some(fits);
}

export function namesAction({ Action, NotAction = [] }: ReferenceStatement, action: string): boolean {
  return (Action ?? NotAction).some((one) => expression(one, {}, true, 'i')?.test(action)) === (Action !== undefined);
}

/** @param arns the names of one resource */
export function namesResource(statement: ReferenceStatement, arns: readonly string[], context: Context): boolean {
  const { Resource, NotResource = [] } = statement;
  const isListed = (Resource ?? NotResource).some((one) =>
    arns.some((arn) => expression(one, context, true)?.test(arn)),
  );
  return isListed === (Resource !== undefined);
}

export function meetsConditions({ Condition = {} }: ReferenceStatement, context: Context): boolean {
  return Object.entries(Condition).every(([operator, keys]) =>
    Object.entries(keys).every(([key, wanted]) => holds(operator, context[key] ?? [], wanted, context)),
  );
}

/** An explicit Deny overrides every Allow, and a request without an Allow is denied. */
export function isAllowed(
  statements: readonly ReferenceStatement[],
  applies: (statement: ReferenceStatement) => boolean,
): boolean {
  const effects = statements.filter(applies).map(({ Effect }) => Effect);
  return effects.includes('Allow') && !effects.includes('Deny');
}
