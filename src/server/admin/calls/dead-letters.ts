/** `mts/dead-letters`: events that notification, audit and log targets rejected. */
import { shortened, tryParseJson } from '../../../shared/base/index.js';
import type { ListedDeadLetter } from '../../events/index.js';
import type { NodeResults } from '../all-nodes.js';
import type { AdminResponse, AdminCall, AdminRequest, AdminContext } from '../context.js';
import { AdminError, invalidArgument } from '../errors.js';
import { wireTime } from '../drive-json.js';

const PAGE_SIZE = 100;
const IDS_MAX = 200;

export async function listDeadLetters({ deadLetters }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const target = targetOf(request);
  const listed = await deadLetters.list({ target, after: request.query.get('after') ?? '', limit: PAGE_SIZE });
  requireTarget(target, listed);
  const events = listed.results
    .flatMap(({ node, value }) => value.map((letter) => wireLetter(node, letter)))
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .slice(0, PAGE_SIZE);
  return { json: { events, next: events[PAGE_SIZE - 1]?.id, failures: listed.failures } };
}

const change =
  (action: 'replay' | 'remove'): AdminCall =>
  async ({ deadLetters }, request) => {
    const [target, ids] = [targetOf(request), idsOf(request)];
    const changed = await deadLetters.change({ target, action, ids });
    requireTarget(target, changed);
    const values = changed.results.map(({ value }) => value);
    const found = new Set(values.flatMap((value) => value.found));
    return {
      json: {
        count: values.reduce((sum, { count }) => sum + count, 0),
        skipped: values.reduce((sum, { skipped }) => sum + skipped, 0),
        notFound: ids === 'all' ? [] : ids.filter((id) => !found.has(id)),
        failures: changed.failures,
      },
    };
  };

export const replayDeadLetters = change('replay');
export const removeDeadLetters = change('remove');

/** Accepts an ARN or `NAME:TYPE`. */
const targetOf = ({ query }: AdminRequest): string =>
  (query.get('target') ?? '').replace(/^arn:minio:sqs:[^:]*:(?=.)/, '');

function idsOf({ query }: AdminRequest): readonly string[] | 'all' {
  const [ids, all] = [query.get('ids') ?? '', query.get('all') ?? ''];
  if (all === 'true' && ids === '') return 'all';
  if (all !== '' || ids === '') throw invalidArgument('Specify either ids or all=true.');
  const list = ids.split(',');
  if (list.length > IDS_MAX) throw invalidArgument(`A request can name at most ${IDS_MAX} IDs.`);
  return list;
}

function requireTarget(target: string, { results, failures }: NodeResults<unknown>): void {
  if (results.length > 0 || failures.length > 0) return;
  throw new AdminError(
    'XMinioAdminNoSuchConfigTarget',
    `The target ${JSON.stringify(shortened(target))} is not enabled. Specify an ARN or NAME:TYPE, such as primary:webhook or main:audit_webhook.`,
  );
}

function wireLetter(node: string, { id, target, path, record, reason, rejectedMs }: ListedDeadLetter) {
  const parsed: { readonly eventName?: string } | null = tryParseJson(record) ?? null;
  const eventName = parsed?.eventName;
  const subject = eventName !== undefined && { eventName, key: path };
  return { id, node, target, rejected: wireTime(rejectedMs), reason, ...subject, record: parsed };
}
