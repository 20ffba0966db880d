/**
 * A reference evaluator for MinIO's policy rules. It shares no code with the server; policy.test.ts checks it against
 * the recorded responses of a real MinIO.
 */
import type { Context, ReferenceStatement } from './aws-reference.js';

export interface MinioRequest {
  readonly action: string;
  readonly bucket: string;
  readonly key: string;
  readonly context: Context;
}

const compiled = new Map<string, RegExp>();

function glob(pattern: string, text: string): boolean {
  if (!compiled.has(pattern)) {
    const source = pattern.replace(/[^\w]/gu, (sign) => ({ '*': '.*', '?': '.' })[sign] ?? `[\\u{${hex(sign)}}]`);
    compiled.set(pattern, new RegExp(`^${source}$`, 'su'));
  }
  return compiled.get(pattern)!.test(text);
}

const hex = (sign: string): string => sign.codePointAt(0)!.toString(16);

/** A variable without a value stays as it is. */
const filled = (text: string, context: Context): string =>
  text.replace(/\$\{(\w+:\w+)\}/g, (variable, name: string) => context[name]?.[0] || variable);

const ALWAYS_SET = /^(?:aws:(?:Referer|UserAgent|username|userid)|s3:(?:versionid|authType|signatureversion))$/;

function inNetwork(address: string, network: string): boolean {
  const [base = '', length = '32'] = network.split('/');
  const bits = (text: string): string =>
    text
      .split('.')
      .map((part) => Number(part).toString(2).padStart(8, '0'))
      .join('')
      .slice(0, Number(length));
  return bits(address) === bits(base);
}

function holds(name: string, key: string, wanted: readonly string[], context: Context): boolean {
  const values = context[key] ?? (ALWAYS_SET.test(key) ? [''] : []);
  const operator = name.replace(/^For\w+:/, '');
  const [first = ''] = wanted;
  if (operator === 'Null') return (values.length === 0) === (String(first) === 'true');
  if (operator === 'Bool') return values[0] === String(first);
  if (operator.endsWith('IpAddress'))
    return wanted.some((network) => inNetwork(values[0] ?? '', network)) === (operator === 'IpAddress');
  if (operator.startsWith('String')) {
    const isListed = (value: string): boolean =>
      wanted.some((one) => {
        const text = filled(one, context);
        if (operator.endsWith('Like')) return glob(text, value);
        return operator.endsWith('IgnoreCase') ? text.toLowerCase() === value.toLowerCase() : text === value;
      });
    return (name.startsWith('ForAllValues') ? values.every(isListed) : values.some(isListed)) !== name.includes('Not');
  }
  if (values[0] === undefined) return operator.endsWith('IfExists');
  const read = operator.startsWith('Date') ? Date.parse : Number;
  const difference = read(values[0]) - read(first);
  if (operator.includes('Not')) return difference !== 0;
  return operator.includes(difference < 0 ? 'Less' : difference > 0 ? 'Greater' : 'Equals');
}

function isOnResource(statement: ReferenceStatement, { action, bucket, key, context }: MinioRequest): boolean {
  const { Principal, Action = [], Resource, NotResource = [] } = statement;
  const lists = (pattern: RegExp): boolean => Principal === undefined && Action.some((one) => pattern.test(one));
  if (lists(/^(?:\*|admin:.*|sts:AssumeRoleWithWebIdentity)$/)) return true;
  const path = action.startsWith('admin:') ? '/' : Principal && key === '' ? bucket : `${bucket}/${key}`;
  if (lists(/^kms:/) && (path === '/' || Resource === undefined)) return true;
  const matches = (arn: string): boolean => {
    const pattern = filled(arn.replace(/^arn:\w+:\w+:::/, ''), context);
    return glob(pattern, path) || pattern === path.replace(/(?<=.)\/$/, '');
  };
  return (Resource?.some(matches) ?? true) && !NotResource.some(matches);
}

/** The effects of the statements that apply to a request. */
export function minioEffects(statements: readonly ReferenceStatement[], request: MinioRequest): readonly string[] {
  const { action, context } = request;
  const names = (one: string): boolean =>
    glob(one, action) || (one === 's3:GetObjectVersion' && action === 's3:GetObject');
  return statements
    .filter(
      (statement) =>
        (statement.Action?.some(names) ?? !statement.NotAction?.some(names)) &&
        isOnResource(statement, request) &&
        Object.entries(statement.Condition ?? {}).every(([operator, keys]) =>
          Object.entries(keys).every(([key, wanted]) => holds(operator, key, wanted, context)),
        ),
    )
    .map(({ Effect }) => Effect);
}

export function minioAllows(statements: readonly ReferenceStatement[], request: MinioRequest): boolean {
  const effects = minioEffects(statements, request);
  if (effects.includes('Allow') && !effects.includes('Deny')) return true;
  const hasFallback = request.action === 's3:HeadBucket' || request.action === 's3:ListBucketVersions';
  return hasFallback && minioAllows(statements, { ...request, action: 's3:ListBucket' });
}
