/** Bucket notification rules for MinIO and mts targets (queues in S3 terms), SNS topics and Lambda functions. */
import { UsageError } from '../../../shared/base/index.js';
import {
  childrenOf,
  escapeXml,
  md5Header,
  parseResponse,
  readText,
  textOf,
  type S3,
  type XmlElement,
} from '../../../shared/client/index.js';

export interface EventRule {
  readonly id: string;
  readonly arn: string;
  readonly events: readonly string[];
  readonly prefix: string;
  readonly suffix: string;
}

/** The XML element names of a rule, by the service in its ARN. */
const KINDS: Readonly<Record<string, readonly [rule: string, arn: string]>> = {
  sns: ['TopicConfiguration', 'Topic'],
  sqs: ['QueueConfiguration', 'Queue'],
  lambda: ['CloudFunctionConfiguration', 'CloudFunction'],
};

interface Rules {
  readonly rules: readonly EventRule[];
  /** True if the bucket also sends all events to Amazon EventBridge. */
  readonly hasBridge: boolean;
}

export async function eventRules(s3: S3, bucket: string): Promise<readonly EventRule[]> {
  return (await get(s3, bucket)).rules;
}

/** Throws UsageError if the rule already exists, unless `mayExist` is set. */
export async function addEventRule(
  s3: S3,
  bucket: string,
  rule: Omit<EventRule, 'id'>,
  { mayExist }: { readonly mayExist: boolean },
): Promise<void> {
  kindOf(rule.arn);
  const before = await get(s3, bucket);
  if (before.rules.some((one) => isSame(one, rule))) {
    if (mayExist) return;
    throw new UsageError(`A notification rule for ${rule.arn} already covers these events.`);
  }
  await put(s3, bucket, { ...before, rules: [...before.rules, { id: '', ...rule }] });
}

/** Throws UsageError if there is no such rule. */
export async function removeEventRule(s3: S3, bucket: string, rule: Omit<EventRule, 'id'>): Promise<void> {
  const before = await get(s3, bucket);
  const rules = before.rules.filter((one) => !isSame(one, rule));
  if (rules.length === before.rules.length)
    throw new UsageError(
      `No notification rule for ${rule.arn} matches these events exactly.`,
      'List the rules with "mts event list", and specify the events, prefix and suffix of the rule to remove.',
    );
  await put(s3, bucket, { ...before, rules });
}

export const removeEventRules = (s3: S3, bucket: string): Promise<void> =>
  put(s3, bucket, { rules: [], hasBridge: false });

function isSame(a: Omit<EventRule, 'id'>, b: Omit<EventRule, 'id'>): boolean {
  const textOfRule = ({ arn, events, prefix, suffix }: typeof a): string =>
    JSON.stringify([arn, [...events].sort(), prefix, suffix]);
  return textOfRule(a) === textOfRule(b);
}

function kindOf(arn: string): readonly [rule: string, arn: string] {
  const kind = KINDS[arn.split(':')[2] ?? ''];
  if (arn.startsWith('arn:') && kind !== undefined) return kind;
  throw new UsageError(
    `"${arn}" is not a valid target ARN.`,
    'For example, the ARN of notify_webhook:primary is arn:minio:sqs::primary:webhook; "mts admin info" ' +
      'lists the configured targets.',
  );
}

async function get(s3: S3, bucket: string): Promise<Rules> {
  const { body } = await s3.request({ method: 'GET', bucket, query: { notification: '' } });
  const root = parseResponse(await readText(body));
  const rules = Object.values(KINDS).flatMap(([entry, arn]) =>
    childrenOf(root, entry).map((rule) => ({
      id: textOf(rule, 'Id'),
      arn: textOf(rule, arn),
      events: childrenOf(rule, 'Event').map(({ text }) => text),
      ...filterOf(rule),
    })),
  );
  return { rules, hasBridge: childrenOf(root, 'EventBridgeConfiguration').length > 0 };
}

function filterOf(rule: XmlElement): Pick<EventRule, 'prefix' | 'suffix'> {
  const rules = childrenOf(rule, 'Filter').flatMap((filter) =>
    childrenOf(filter, 'S3Key').flatMap((key) => childrenOf(key, 'FilterRule')),
  );
  const value = (wanted: string): string => {
    const found = rules.find((one) => textOf(one, 'Name').toLowerCase() === wanted);
    return found === undefined ? '' : textOf(found, 'Value');
  };
  return { prefix: value('prefix'), suffix: value('suffix') };
}

async function put(s3: S3, bucket: string, { rules, hasBridge }: Rules): Promise<void> {
  const inner = rules.map(ruleXml).join('') + (hasBridge ? '<EventBridgeConfiguration/>' : '');
  const body = Buffer.from(
    `<NotificationConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${inner}</NotificationConfiguration>`,
  );
  const headers = { ...md5Header(body), 'content-type': 'application/xml' };
  await s3.request({ method: 'PUT', bucket, query: { notification: '' }, body, headers });
}

function ruleXml({ id, arn, events, prefix, suffix }: EventRule): string {
  const [entry, target] = kindOf(arn);
  const element = (name: string, text: string): string => `<${name}>${escapeXml(text)}</${name}>`;
  const filter = Object.entries({ prefix, suffix }).flatMap(([name, value]) =>
    value === '' ? [] : [`<FilterRule>${element('Name', name)}${element('Value', value)}</FilterRule>`],
  );
  return [
    `<${entry}>`,
    id === '' ? '' : element('Id', id),
    filter.length === 0 ? '' : `<Filter><S3Key>${filter.join('')}</S3Key></Filter>`,
    ...events.map((name) => element('Event', name)),
    element(target, arn),
    `</${entry}>`,
  ].join('');
}
