/**
 * A bucket policy's statements for services, such as access logging, are stored separately: MinIO does not support them
 * and could not open a bucket whose policy contains them.
 */
import { isServiceKey } from './action-keys.js';

type Members = Readonly<Record<string, unknown>>;

interface Parts {
  /** The policy without its statements for services; undefined if it has only such statements. */
  readonly ofUsers: unknown;
  /** The policy with only its statements for services; undefined if it has none. */
  readonly ofServices: unknown;
}

const entryOf = (value: unknown, name: string): readonly [string, unknown] | undefined =>
  typeof value === 'object' && value !== null
    ? Object.entries(value).find(([member]) => member.toLowerCase() === name)
    : undefined;

/**
 * An Allow with one of these operators on `aws:SourceArn` or `aws:SourceAccount` also counts as a statement for
 * services, because only their requests have those keys. Operators that match an absent key are not listed.
 */
const OF_CALLS_BY_SERVICES = /^(?:Arn|String)(?:Equals|Like)$/;

export function isForServices(statement: unknown): boolean {
  if (entryOf(entryOf(statement, 'principal')?.[1], 'service') !== undefined) return true;
  const conditions = entryOf(statement, 'condition')?.[1];
  return (
    entryOf(statement, 'effect')?.[1] === 'Allow' &&
    Object.entries(typeof conditions === 'object' ? (conditions ?? {}) : {}).some(
      ([operator, keys]) =>
        OF_CALLS_BY_SERVICES.test(operator) && Object.keys(Object(keys) as object).some(isServiceKey),
    )
  );
}

export function policyParts(document: unknown): Parts {
  const [name = '', statements] = entryOf(document, 'statement') ?? [];
  if (!Array.isArray(statements) || !statements.some(isForServices))
    return { ofUsers: document, ofServices: undefined };
  const others = (statements as unknown[]).filter((statement) => !isForServices(statement));
  const withStatements = (some: readonly unknown[]): object => ({ ...(document as Members), [name]: some });
  return {
    ofUsers: others.length === 0 ? undefined : withStatements(others),
    ofServices: withStatements((statements as unknown[]).filter(isForServices)),
  };
}

/** Merges the stored parts back into one document. */
export function joinedPolicy(ofUsers: unknown, ofServices: unknown): object {
  const parts = [ofUsers, ofServices] as readonly Members[];
  return { ...parts[1], Statement: parts.flatMap(({ Statement }) => Statement) };
}
