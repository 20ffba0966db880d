/** Listings that are unusual, incomplete or fail. None may cause a removal, or a success that omits an object. */
import { hasRemoteSource, type Fault, type Operation } from '../case.js';
import type { Exchange, Interference } from '../proxy.js';
import type { Headers } from '../s3.js';
import type { Scene } from '../scene.js';
import { errorResponse } from './moments.js';

const TOKEN = 'continuation-token';

/**
 * The operations that get listing faults: `mirror` on two routes that list a source and on one that lists a target, and
 * `mv` and `rm` on the download route.
 */
const lists = ({ command, route }: Operation): boolean =>
  command === 'mirror'
    ? ['download', 'relay', 'upload'].includes(route)
    : route === 'download' && ['mv', 'rm'].includes(command);

const shortPages = (query: Headers): void => {
  query['max-keys'] = String(Math.min(2, Number(query['max-keys'] ?? 2)));
};

const without = (element: string): Interference => ({
  editRequest: shortPages,
  replaceBody: (body) => String(body).replace(new RegExp(`<${element}>.*?</${element}>`, 'g'), ''),
});

function listing(
  name: string,
  mustSucceed: boolean,
  rule: (exchange: Exchange, scene: Scene) => Interference,
  applies: (operation: Operation) => boolean = lists,
): Fault {
  return {
    name,
    sizes: (operation) => applies(operation) && ['mixed'],
    isForEachCommand: true,
    options: () => ({ isRecursive: true, isRemoving: true, hasOldTarget: true }),
    mustSucceed,
    arm: (scene) => {
      // Where both sides are listed, a failure of the target's listing would hide one of the source's.
      const side = hasRemoteSource(scene.spec) ? 'source' : 'target';
      scene.rules.push(
        (exchange) =>
          exchange.kind === 'list' && (mustSucceed || exchange.bucket.startsWith(side)) && rule(exchange, scene),
      );
    },
  };
}

const downloads = (operation: Operation): boolean => lists(operation) && operation.route === 'download';
const mirrorsDown = ({ command, route }: Operation): boolean => command === 'mirror' && route === 'download';

export const LISTING_FAULTS: readonly Fault[] = [
  listing('an empty truncated page precedes every page', true, ({ query }) => {
    const token = query[TOKEN] ?? '';
    if (!token.startsWith('after-empty.')) {
      const next = `<NextContinuationToken>after-empty.${token}</NextContinuationToken>`;
      const body = `<ListBucketResult><KeyCount>0</KeyCount><IsTruncated>true</IsTruncated>${next}</ListBucketResult>`;
      return { respond: { status: 200, body } };
    }
    return {
      editRequest: (edited) => {
        shortPages(edited);
        edited[TOKEN] = token.slice('after-empty.'.length);
        if (edited[TOKEN] === '') delete edited[TOKEN];
      },
    };
  }),
  listing('the second page of a listing is denied', false, ({ query }) =>
    TOKEN in query ? { respond: errorResponse(403, 'AccessDenied') } : { editRequest: shortPages },
  ),
  listing(
    'every page of a listing is cut once',
    true,
    ({ id }, scene) => ({
      editRequest: shortPages,
      ...(scene.isFirst(id) && { responseBody: { at: (length) => length >> 1, damage: 'cut' } }),
    }),
    mirrorsDown,
  ),
  listing(
    'a listing ends after its first entry, with a matching Content-Length',
    false,
    ({ id }, scene) => ({
      replaceBody: (body) => (scene.isFirst(id) ? String(body).replace(/(?<=<\/Contents>).*/s, '') : body),
    }),
    mirrorsDown,
  ),
  listing(
    'a listing is a web page with status 200',
    false,
    () => ({ respond: { status: 200, body: '<html><body>Please sign in.</body></html>' } }),
    downloads,
  ),
  listing('truncated pages lack NextContinuationToken', false, () => without('NextContinuationToken'), downloads),
  listing('pages lack IsTruncated', false, () => without('IsTruncated'), mirrorsDown),
  listing(
    'entries lack Size',
    false,
    () => without('Size'),
    (operation) => downloads(operation) && operation.command !== 'rm',
  ),
  listing('entries lack ETag', false, () => without('ETag'), mirrorsDown),
];
