/**
 * CORSConfiguration: the cross-origin requests that a bucket allows. Rules and limits follow AWS; MinIO has no
 * per-bucket CORS.
 */
import { getOrInsert, matchesWildcard, shortened, suggestion } from '../base/index.js';
import {
  childrenNamed,
  childText,
  contradictory,
  element,
  malformed,
  parseDocument,
  wrap,
  xmlDocument,
  type DocumentSource,
  type XmlElement,
  type XmlSchema,
} from '../encoding/index.js';
import type { BucketSettings } from './settings.js';

export interface CorsRule {
  readonly id?: string | undefined;
  /** Each may contain at most one `*` wildcard. */
  readonly origins: readonly string[];
  readonly methods: readonly string[];
  /** Allowed request headers, each with at most one `*`. */
  readonly headers: readonly string[];
  /** Response headers that scripts may read. */
  readonly exposedHeaders: readonly string[];
  /** How long a browser may cache the preflight response. */
  readonly maxAgeSeconds?: number | undefined;
}

/** A cross-origin request. */
export interface CorsRequest {
  readonly origin: string;
  readonly method: string;
  readonly headers: readonly string[];
}

const RULES_MAX = 100;
const ID_LENGTH_MAX = 255;
const METHODS = ['GET', 'PUT', 'HEAD', 'POST', 'DELETE'];
const SCHEMA: XmlSchema = {
  roots: ['CORSConfiguration'],
  children: {
    'CORSRule*': {
      ID: 'text',
      'AllowedHeader*': 'text',
      'AllowedMethod*': 'text',
      'AllowedOrigin*': 'text',
      'ExposeHeader*': 'text',
      MaxAgeSeconds: 'integer',
    },
  },
};

/** Throws document-malformed, document-contradictory. */
export function parseCors(bytes: Uint8Array, source: DocumentSource = 'new'): readonly CorsRule[] {
  const { children } = parseDocument(bytes, SCHEMA, source);
  if (children.length === 0 || children.some(({ name }) => name !== 'CORSRule'))
    throw malformed('The configuration must contain only CORSRule elements, and at least one.');
  if (children.length > RULES_MAX) throw contradictory(`A configuration can have at most ${RULES_MAX} CORS rules.`);
  return children.map(parseRule);
}

function parseRule(rule: XmlElement): CorsRule {
  const texts = (name: string): string[] => childrenNamed(rule, name).map(({ text }) => text.trim());
  const [origins, methods] = [texts('AllowedOrigin'), texts('AllowedMethod')];
  const [headers, exposedHeaders] = [texts('AllowedHeader'), texts('ExposeHeader')];
  if (origins.length === 0 || methods.length === 0)
    throw malformed('A CORSRule requires an AllowedOrigin and an AllowedMethod.');
  const unknown = methods.find((method) => !METHODS.includes(method));
  if (unknown !== undefined)
    throw contradictory(
      `AllowedMethod cannot be ${JSON.stringify(shortened(unknown))}; ${suggestion(unknown, METHODS)}`,
    );
  if ([...origins, ...headers].some((pattern) => pattern.split('*').length > 2))
    throw contradictory('AllowedOrigin and AllowedHeader can contain at most one * wildcard.');
  if (exposedHeaders.some((name) => name.includes('*')))
    throw contradictory('ExposeHeader cannot contain a * wildcard.');
  const id = childText(rule, 'ID');
  if (id !== undefined && id.length > ID_LENGTH_MAX)
    throw contradictory(`The ID of a CORSRule can have at most ${ID_LENGTH_MAX} characters.`);
  const maxAge = childText(rule, 'MaxAgeSeconds')?.trim();
  if (maxAge !== undefined && !/^\d{1,19}$/.test(maxAge)) throw malformed('MaxAgeSeconds must be a whole number.');
  return {
    id,
    origins,
    methods,
    headers,
    exposedHeaders,
    maxAgeSeconds: maxAge === undefined ? undefined : Math.min(Number(maxAge), Number.MAX_SAFE_INTEGER),
  };
}

export function corsDocument(rules: readonly CorsRule[]): string {
  const each = (name: string, texts: readonly string[]): string => texts.map((text) => element(name, text)).join('');
  const elements = rules.map(({ id, origins, methods, headers, exposedHeaders, maxAgeSeconds }) =>
    wrap(
      'CORSRule',
      element('ID', id) +
        each('AllowedHeader', headers) +
        each('AllowedMethod', methods) +
        each('AllowedOrigin', origins) +
        each('ExposeHeader', exposedHeaders) +
        element('MaxAgeSeconds', maxAgeSeconds),
    ),
  );
  return xmlDocument('CORSConfiguration', elements.join(''));
}

/** The first rule that allows the origin, the method and all headers. */
export function corsRuleFor(rules: readonly CorsRule[], wish: CorsRequest): CorsRule | undefined {
  return rules.find(
    ({ origins, methods, headers }) =>
      methods.includes(wish.method) &&
      origins.some((pattern) => matchesWildcard(pattern, wish.origin)) &&
      wish.headers.every((name) =>
        headers.some((pattern) => matchesWildcard(pattern.toLowerCase(), name.toLowerCase())),
      ),
  );
}

/** Caches parsed documents by their byte array. Changed settings have a new array, so no entry becomes stale. */
const known = new WeakMap<Uint8Array, readonly CorsRule[]>();

/** The rules of a bucket, undefined if it has none. Throws what parseCors throws. */
export function bucketCors({ documents }: Pick<BucketSettings, 'documents'>): readonly CorsRule[] | undefined {
  const bytes = documents.get('CorsConfigXML');
  if (bytes === undefined || bytes.length === 0) return undefined;
  return getOrInsert(known, bytes, () => parseCors(bytes, 'stored'));
}
