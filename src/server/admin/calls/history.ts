/** `mts/history`: the cluster's event history, such as problems, jobs and admin changes, collected from all nodes. */
import { EVENT_KINDS } from '../../../shared/history/index.js';
import type { AdminCall, AdminRequest } from '../context.js';
import { invalidArgument } from '../errors.js';

function timeIn({ query }: AdminRequest, name: string): number | undefined {
  const text = query.get(name);
  if (text !== undefined && !/^-?\d{1,16}$/.test(text))
    throw invalidArgument(`The parameter "${name}" must be a time in milliseconds since 1970.`);
  return text === undefined ? undefined : Number(text);
}

export const listHistoryEvents: AdminCall = async ({ history }, request) => {
  const { query, signal } = request;
  const kinds = query
    .get('kinds')
    ?.split(',')
    .map((name) => {
      const kind = EVENT_KINDS.find((known) => known === name);
      if (kind === undefined)
        throw invalidArgument(`The parameter "kinds" must list some of ${EVENT_KINDS.join(', ')}.`);
      return kind;
    });
  const [user, bucket, node, drive, job] = ['user', 'bucket', 'node', 'drive', 'job'].map((name) => query.get(name));
  const period = { sinceMs: timeIn(request, 'since'), untilMs: timeIn(request, 'until') };
  return { json: await history.read({ ...period, kinds, user, bucket, node, drive, job }, signal) };
};
