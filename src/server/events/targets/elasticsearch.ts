/** Elasticsearch or OpenSearch: an index with a document for each object, or for each event. */
import { tryParseJson } from '../../../shared/base/index.js';
import { highwayHash256 } from '../../../shared/hash/index.js';
import { openAgent } from '../../../shared/net/index.js';
import { RejectedError } from '../receiver.js';
import type { SentEvent } from '../record.js';
import { targetKind } from '../target.js';
import { connectionFault } from './connection-fault.js';
import { gather } from './gather.js';
import { recordsOf, sortEvents } from './kept-events.js';

const ANSWER_MS_MAX = 10_000;
const ANSWER_BYTES_MAX = 16 * 1024 * 1024;

interface Answer {
  readonly status: number;
  readonly text: string;
}
type Ask = (method: 'GET' | 'PUT' | 'POST', path: string, body?: string) => Promise<Answer>;

export const elasticsearch = targetKind('notify_elasticsearch', 'elasticsearch', async (settings, authorities) => {
  const isByObject = settings.text('format') === 'namespace';
  const index = encodeURIComponent(indexName(settings.text('index')));
  if (settings.text('url') === '') throw new Error('`url` is not set: use a URL such as http://HOST:9200');
  const url = new URL(settings.text('url'));
  const user = settings.text('username') || decodeURIComponent(url.username);
  const password = settings.text('password') || decodeURIComponent(url.password);
  if ((user === '') !== (password === '')) throw new Error('`username` and `password` must be set together');
  const dispatcher = await openAgent({
    authorities,
    connections: 1,
    connectTimeout: ANSWER_MS_MAX,
    maxResponseSize: ANSWER_BYTES_MAX,
  });
  const { request } = await import('undici');
  const headers = {
    'content-type': 'application/json',
    ...(user !== '' && { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` }),
  };
  const ask: Ask = async (method, path, body) => {
    const answer = await request(`${url.origin}${url.pathname.replace(/\/$/, '')}${path}`, {
      ...{ method, dispatcher, headers, headersTimeout: ANSWER_MS_MAX, bodyTimeout: ANSWER_MS_MAX },
      ...(body !== undefined && { body }),
    }).catch((error: unknown) => {
      throw connectionFault(error, url.host);
    });
    return { status: answer.statusCode, text: await answer.body.text() };
  };
  try {
    await checkVersion(ask);
    await openIndex(ask, index);
  } catch (error) {
    await dispatcher.destroy();
    throw error;
  }
  // The ID keeps a redelivered event from creating a second document.
  const locationOf = (event: SentEvent): object => ({ _id: idOf(isByObject ? event.path : event.record) });
  return {
    send: gather<SentEvent>(async (events) => {
      const { kept, gone } = sortEvents(events, isByObject);
      const lines = [
        ...kept.flatMap((event) => [JSON.stringify({ index: locationOf(event) }), recordsOf(event)]),
        ...gone.map((event) => JSON.stringify({ delete: locationOf(event) })),
      ];
      if (lines.length === 0) return;
      const response = await ask('POST', `/${index}/_bulk`, lines.map((line) => `${line}\n`).join(''));
      if (response.status === 413) throw new RejectedError('the document exceeds the request size limit (HTTP 413)');
      const { items } = demand(response) as Written;
      const refused = items.flatMap((item) => Object.values(item)).find(({ error }) => error !== undefined);
      if (refused === undefined) return;
      const { type = '', reason = `HTTP ${refused.status}` } = refused.error ?? {};
      const message = `Elasticsearch error (${reason})`;
      if (refused.status !== 400) throw new Error(message);
      // Only a parsing or mapping error is surely caused by the event. A closed index, for example, also gives 400.
      throw new RejectedError(message, { isAmbiguous: !/parsing|mapping/.test(type) });
    }),
    close: () => dispatcher.destroy(),
  };
});

/** The bulk response. Each item is keyed by its action: `index` or `delete`. */
interface Written {
  readonly items: readonly Readonly<
    Record<string, { readonly status: number; readonly error?: { readonly type?: string; readonly reason?: string } }>
  >[];
}

/** The document ID. As in MinIO it is a hash, because object names can exceed the length limit of an ID. */
const idOf = (text: string): string =>
  Buffer.from(highwayHash256(Buffer.from(text)))
    .toString('base64')
    .replaceAll('+', '-')
    .replaceAll('/', '_');

/** True if the Elasticsearch user may not make this request. That user may still be allowed to write events. */
const isHidden = ({ status }: Answer): boolean => status === 403 || status === 405;

async function checkVersion(ask: Ask): Promise<void> {
  const answer = await ask('GET', '/');
  if (isHidden(answer)) return;
  const { version } = demand(answer) as {
    readonly version?: { readonly number?: string; readonly distribution?: string };
  };
  if (version?.number === undefined) throw new Error('the service at `url` is not Elasticsearch or OpenSearch');
  if (version.distribution === undefined && Number.parseInt(version.number) < 7)
    throw new Error(`Elasticsearch ${version.number} is not supported: use version 7 or later, or OpenSearch`);
}

async function openIndex(ask: Ask, index: string): Promise<void> {
  const answer = await ask('GET', `/${index}/_mapping`);
  if (isHidden(answer)) return;
  if (answer.status === 404) {
    const made = await ask('PUT', `/${index}`);
    // Another node may have created the index first.
    if (!made.text.includes('resource_already_exists_exception')) demand(made);
    return;
  }
  for (const [name, { mappings }] of Object.entries(demand(answer) as Mappings)) {
    const type = mappings.properties?.Records?.type;
    if (name.startsWith('.ds-') || (type !== undefined && !OBJECT_TYPES.includes(type)))
      throw new Error('the existing index cannot store events: set `index` to another name');
  }
}

type Mappings = Readonly<
  Record<string, { readonly mappings: { readonly properties?: { readonly Records?: { readonly type?: string } } } }>
>;
const OBJECT_TYPES = ['object', 'nested', 'flattened', 'flat_object'];

/** Returns the parsed body of a successful response; throws otherwise. */
function demand({ status, text }: Answer): unknown {
  if (status === 401) throw new Error('authentication failed: check `username` and `password`');
  const body = Object(tryParseJson(text)) as object;
  if (status >= 200 && status <= 299) return body;
  const { error } = body as { readonly error?: { readonly reason?: string } };
  throw new Error(`Elasticsearch error (${error?.reason ?? `status ${status}`})`);
}

/** Rejects names that would match several indexes. */
function indexName(name: string): string {
  if (/^[^\s,*?"<>|\\/#]+$/.test(name)) return name;
  throw new Error(`\`index\` is ${JSON.stringify(name)}: it must be the name of one index, such as events`);
}
