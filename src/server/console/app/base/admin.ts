/** The admin calls of the console. */
import type { Consent } from './consent.js';
import { call, json } from './http.js';
import type { Query } from './route.js';

export function adminPath(name: string, query: Query = {}): string {
  const given = Object.entries(query).filter((pair): pair is [string, string] => pair[1] !== undefined);
  return `admin/${name}${given.length === 0 ? '' : `?${new URLSearchParams(given).toString()}`}`;
}

export const adminGet = <T>(name: string, query?: Query, signal?: AbortSignal): Promise<T> =>
  json<T>(adminPath(name, query), { signal });

export async function adminRequest(
  method: 'PUT' | 'POST',
  name: string,
  query?: Query,
  body?: object,
): Promise<string> {
  const answer = await call(adminPath(name, query), {
    method,
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  return answer.text();
}

export async function adminDelete(consent: Consent, name: string, query: Query): Promise<void> {
  await call(adminPath(name, query), { method: 'DELETE', consent });
}

export interface Bucket {
  readonly name: string;
  readonly size: number;
  readonly objects: number;
  readonly created: string;
  readonly access: { readonly read: boolean; readonly write: boolean };
  readonly details: {
    readonly versioning: boolean;
    readonly versioningSuspended: boolean;
    readonly locking: boolean;
    readonly quota: { readonly quota?: number; readonly size?: number } | null;
  };
  /** The bucket policy (empty if there is none). Present only if it was requested and the user may read it. */
  readonly mts?: { readonly policy: string };
}

/** The bucket's quota in bytes; 0 if it has none. */
export const quotaOf = ({ details }: Bucket): number => details.quota?.size || details.quota?.quota || 0;

/** The buckets that the user may see. */
export const listBuckets = (signal?: AbortSignal, { withPolicies = false } = {}): Promise<readonly Bucket[]> =>
  bucketsBy({ 'mts-policies': withPolicies ? 'true' : undefined }, signal);

/**
 * Undefined if the bucket does not exist or the user may not see it. A node that runs mts 0.6 ignores the `mts-bucket`
 * parameter and responds with all buckets, so the response is searched by name.
 */
export const findBucket = async (name: string, signal?: AbortSignal): Promise<Bucket | undefined> =>
  (await bucketsBy({ 'mts-bucket': name }, signal)).find((one) => one.name === name);

async function bucketsBy(filter: Query, signal: AbortSignal | undefined): Promise<readonly Bucket[]> {
  const query = { 'mts-console': 'true', ...filter };
  const { Buckets } = await adminGet<{ Buckets: readonly Bucket[] | null }>('accountinfo', query, signal);
  return Buckets ?? [];
}

/** Yields each line of a streaming admin response, parsed as JSON, until the response ends or the signal aborts. */
export async function* stream<T>(
  name: string,
  query: Query,
  signal: AbortSignal,
  onOpen: () => void,
): AsyncGenerator<T> {
  const answer = await call(adminPath(name, query), { signal });
  onOpen();
  const reader = answer.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const { done, value } = (await reader?.read()) ?? { done: true, value: undefined };
    if (done) return;
    const lines = (rest + value).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) if (line.trim() !== '') yield JSON.parse(line) as T;
  }
}
