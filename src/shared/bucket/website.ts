/** WebsiteConfiguration: how a bucket is served as a static website. Rules and limits follow AWS; MinIO has no websites. */
import { getOrInsert, KEY_BYTES_MAX, shortened } from '../base/index.js';
import {
  child,
  childText,
  contradictory,
  element,
  parseDocument,
  wrap,
  xmlDocument,
  type DocumentSource,
  type XmlElement,
  type XmlSchema,
} from '../encoding/index.js';
import type { BucketSettings } from './settings.js';

/** A member that is undefined keeps that part of the request's URL. */
export interface WebsiteRedirect {
  readonly protocol?: string | undefined;
  readonly hostName?: string | undefined;
  readonly replaceKeyPrefixWith?: string | undefined;
  readonly replaceKeyWith?: string | undefined;
  /** Default 301. */
  readonly status?: number | undefined;
}

export interface RoutingRule {
  readonly keyPrefix?: string | undefined;
  /** The rule applies only after a request has failed with this status. */
  readonly errorStatus?: number | undefined;
  readonly redirect: WebsiteRedirect;
}

export interface HostedWebsite {
  readonly indexSuffix: string;
  readonly errorKey: string | undefined;
  readonly rules: readonly RoutingRule[];
}

export type Website = HostedWebsite | { readonly redirectAll: WebsiteRedirect };

const RULES_MAX = 50;
const ORIGIN = { HostName: 'text', Protocol: ['http', 'https'] } as const;
const SCHEMA: XmlSchema = {
  roots: ['WebsiteConfiguration'],
  children: {
    IndexDocument: { Suffix: 'text' },
    ErrorDocument: { Key: 'text' },
    RedirectAllRequestsTo: ORIGIN,
    RoutingRules: {
      'RoutingRule*': {
        Condition: { KeyPrefixEquals: 'text', HttpErrorCodeReturnedEquals: 'integer' },
        Redirect: { ...ORIGIN, ReplaceKeyPrefixWith: 'text', ReplaceKeyWith: 'text', HttpRedirectCode: 'integer' },
      },
    },
  },
};

/** As with AWS, a path may follow the host. */
const HOST_NAME = /^(?:[\w.-]+|\[[\da-f:.]+\])(?::\d{1,5})?(?:\/[\w.~%/-]*)?$/i;

/** Throws document-malformed, document-contradictory. */
export function parseWebsite(bytes: Uint8Array, source: DocumentSource = 'new'): Website {
  const root = parseDocument(bytes, SCHEMA, source);
  const all = child(root, 'RedirectAllRequestsTo');
  if (all !== undefined) {
    if (root.children.length > 1)
      throw contradictory('RedirectAllRequestsTo cannot be combined with documents or routing rules.');
    const redirectAll = parseRedirect(all);
    if (redirectAll.hostName === undefined) throw contradictory('RedirectAllRequestsTo requires a HostName.');
    return { redirectAll };
  }
  const indexSuffix = textIn(child(root, 'IndexDocument'), 'Suffix');
  if (indexSuffix === undefined)
    throw contradictory('The configuration requires an IndexDocument with a Suffix, or RedirectAllRequestsTo.');
  if (indexSuffix.trim() === '' || indexSuffix.includes('/'))
    throw contradictory('The index document must be a file name without a slash, such as index.html.');
  const error = child(root, 'ErrorDocument');
  const errorKey = textIn(error, 'Key');
  if (error !== undefined && !errorKey) throw contradictory('An ErrorDocument requires a Key.');
  const rules = child(root, 'RoutingRules')?.children ?? [];
  if (rules.length > RULES_MAX) throw contradictory(`A configuration can have at most ${RULES_MAX} routing rules.`);
  return { indexSuffix, errorKey, rules: rules.map(parseRule) };
}

function parseRule(rule: XmlElement): RoutingRule {
  const [condition, redirect] = [child(rule, 'Condition'), child(rule, 'Redirect')];
  if (condition?.children.length === 0)
    throw contradictory('A Condition requires KeyPrefixEquals or HttpErrorCodeReturnedEquals.');
  if (redirect === undefined || redirect.children.length === 0)
    throw contradictory('A RoutingRule requires a Redirect with at least one element.');
  const status = matching(condition, 'HttpErrorCodeReturnedEquals', /^[45]\d\d$/, 'a status from 400 to 599');
  return {
    keyPrefix: textIn(condition, 'KeyPrefixEquals'),
    errorStatus: status === undefined ? undefined : Number(status),
    redirect: parseRedirect(redirect),
  };
}

function parseRedirect(redirect: XmlElement): WebsiteRedirect {
  const replaceKeyPrefixWith = textIn(redirect, 'ReplaceKeyPrefixWith');
  const replaceKeyWith = textIn(redirect, 'ReplaceKeyWith');
  if (replaceKeyPrefixWith !== undefined && replaceKeyWith !== undefined)
    throw contradictory('A Redirect can have ReplaceKeyPrefixWith or ReplaceKeyWith, but not both.');
  const status = matching(redirect, 'HttpRedirectCode', /^30[12378]$/, '301, 302, 303, 307 or 308');
  return {
    protocol: matching(redirect, 'Protocol', /^https?$/, 'http or https'),
    hostName: matching(redirect, 'HostName', HOST_NAME, 'a host name without a protocol, such as example.com'),
    replaceKeyPrefixWith,
    replaceKeyWith,
    status: status === undefined ? undefined : Number(status),
  };
}

function textIn(parent: XmlElement | undefined, name: string): string | undefined {
  const text = parent && childText(parent, name);
  if (text !== undefined && Buffer.byteLength(text) > KEY_BYTES_MAX)
    throw contradictory(`${name} can have at most ${KEY_BYTES_MAX} bytes.`);
  return text;
}

function matching(parent: XmlElement | undefined, name: string, pattern: RegExp, expected: string): string | undefined {
  const text = textIn(parent, name)?.trim();
  if (text !== undefined && !pattern.test(text))
    throw contradictory(`${name} cannot be ${JSON.stringify(shortened(text))}; it must be ${expected}.`);
  return text;
}

const unlessEmpty = (name: string, inner: string): string => inner && wrap(name, inner);

const redirectElements = (redirect: WebsiteRedirect): string =>
  element('HostName', redirect.hostName) +
  element('HttpRedirectCode', redirect.status) +
  element('Protocol', redirect.protocol) +
  element('ReplaceKeyPrefixWith', redirect.replaceKeyPrefixWith) +
  element('ReplaceKeyWith', redirect.replaceKeyWith);

function ruleElement({ keyPrefix, errorStatus, redirect }: RoutingRule): string {
  const condition = element('HttpErrorCodeReturnedEquals', errorStatus) + element('KeyPrefixEquals', keyPrefix);
  return wrap('RoutingRule', unlessEmpty('Condition', condition) + wrap('Redirect', redirectElements(redirect)));
}

export function websiteDocument(website: Website): string {
  return xmlDocument(
    'WebsiteConfiguration',
    'redirectAll' in website
      ? wrap('RedirectAllRequestsTo', redirectElements(website.redirectAll))
      : wrap('IndexDocument', element('Suffix', website.indexSuffix)) +
          unlessEmpty('ErrorDocument', element('Key', website.errorKey)) +
          unlessEmpty('RoutingRules', website.rules.map(ruleElement).join('')),
  );
}

/** Caches parsed documents by their byte array. Changed settings have a new array, so no entry becomes stale. */
const known = new WeakMap<Uint8Array, Website>();

/** Undefined if the bucket is not a website. Throws what parseWebsite throws. */
export function bucketWebsite({ documents }: Pick<BucketSettings, 'documents'>): Website | undefined {
  const bytes = documents.get('WebsiteConfigXML');
  return bytes && getOrInsert(known, bytes, () => parseWebsite(bytes, 'stored'));
}
