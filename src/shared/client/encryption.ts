/**
 * Turns `--enc-s3`, `--enc-kms` and `--enc-c` into server-side encryption headers. If several rules match an object,
 * the longest prefix wins.
 */
import { createHash } from 'node:crypto';
import { UsageError } from '../base/index.js';

/** The raw flag values. Each applies to the objects under `ALIAS/BUCKET/PREFIX`. */
export interface EncryptionTexts {
  readonly s3: readonly string[];
  /** `PREFIX=KEYID` */
  readonly kms: readonly string[];
  /** `PREFIX=KEY` */
  readonly customer: readonly string[];
}

interface Rule {
  readonly prefix: string;
  /** Headers for a new object. */
  readonly write: Readonly<Record<string, string>>;
  /** The SSE-C key, sent with every request for the object's content; absent if the server manages the key. */
  readonly key?: CustomerKeyValues;
}

/** Algorithm, key, and its MD5. */
type CustomerKeyValues = readonly (readonly [name: string, value: string])[];

const SSE = 'x-amz-server-side-encryption';
const KEY_BYTES = 32;
/** Requests for an object that are not for its content. */
const SIDE_QUERIES = ['acl', 'legal-hold', 'retention', 'tagging'];

/** The request fields that determine the headers. */
interface ObjectRequest {
  readonly method: string;
  readonly bucket?: string | undefined;
  readonly key?: string | undefined;
  readonly query?: Readonly<Record<string, unknown>> | undefined;
  readonly headers?: Readonly<Record<string, string | undefined>> | undefined;
}

export class Encryption {
  readonly #rules: readonly Rule[];
  #copies: { readonly prefix: string; readonly of: string } | undefined;

  /** Throws a UsageError. */
  constructor({ s3, kms, customer }: EncryptionTexts) {
    this.#rules = [
      ...s3.map((prefix): Rule => ({ prefix, write: { [SSE]: 'AES256' } })),
      ...kms.map(parseKms),
      ...customer.map((text): Rule => {
        const { prefix, bytes } = parseCustomerKey(text, 'ALIAS/BUCKET/PREFIX');
        const key = customerValues(bytes);
        return { prefix, write: withPrefix(SSE, key), key };
      }),
    ].sort((a, b) => b.prefix.length - a.prefix.length);
  }

  /** Makes an object `<prefix>NAME` use the rule that matches `<of>NAME`, unless a rule matches the object itself. */
  extendTo(prefix: string, of: string): void {
    this.#copies = { prefix, of };
  }

  /** The prefixes that cover no part of any of these paths. */
  unmatched(paths: readonly string[]): string[] {
    const prefixes = this.#rules.map(({ prefix }) => prefix);
    return prefixes.filter((prefix) => !paths.some((path) => path.startsWith(prefix) || prefix.startsWith(path)));
  }

  /** Returns the request's encryption headers. Throws UsageError if a key would be sent without TLS. */
  headers(alias: string, isSecure: boolean, request: ObjectRequest): Readonly<Record<string, string>> {
    const { method, bucket = '', key = '', query = {}, headers = {} } = request;
    if (key === '' || method === 'DELETE' || SIDE_QUERIES.some((name) => query[name] !== undefined)) return {};
    const rule = this.#ruleOf(`${alias}/${bucket}/${key}`);
    const begins = (method === 'PUT' && query['uploadId'] === undefined) || query['uploads'] !== undefined;
    const listsParts = method === 'GET' && query['uploadId'] !== undefined;
    const own = begins ? rule?.write : listsParts || rule?.key === undefined ? {} : withPrefix(SSE, rule.key);
    const source = headers['x-amz-copy-source'];
    const sourceKey =
      source === undefined
        ? undefined
        : this.#ruleOf(alias + decodeURIComponent(source.replace(/\?versionId=.*$/, '')))?.key;
    const all = { ...own, ...(sourceKey && withPrefix(`x-amz-copy-source-${SSE.slice('x-amz-'.length)}`, sourceKey)) };
    if (!isSecure && (sourceKey ?? rule?.key) !== undefined && Object.keys(all).length > 0)
      throw new UsageError(
        'Requests specifying Server Side Encryption with Customer provided keys must be made over a secure connection.',
        `Set the alias ${alias} to an https:// URL.`,
      );
    return all;
  }

  /** A hash of the object's encryption settings that does not reveal the key. */
  stampOf(alias: string, bucket: string, key: string): string {
    const rule = this.#ruleOf(`${alias}/${bucket}/${key}`);
    return rule === undefined ? '' : createHash('sha256').update(JSON.stringify(rule.write)).digest('hex');
  }

  #ruleOf(location: string): Rule | undefined {
    const find = (name: string): Rule | undefined => this.#rules.find(({ prefix }) => name.startsWith(prefix));
    const copies = this.#copies;
    const isCopy = copies !== undefined && location.startsWith(copies.prefix);
    return find(location) ?? (isCopy ? find(copies.of + location.slice(copies.prefix.length)) : undefined);
  }
}

function parseKms(text: string): Rule {
  const at = text.lastIndexOf('=');
  if (at < 1 || at === text.length - 1)
    throw new UsageError(`--enc-kms "${text}" has no key ID`, 'use the format ALIAS/BUCKET/PREFIX=KEYID');
  return {
    prefix: text.slice(0, at),
    write: { [SSE]: 'aws:kms', [`${SSE}-aws-kms-key-id`]: text.slice(at + 1) },
  };
}

/** `PREFIX=KEY`, the key in base64 or as 64 hexadecimal digits. Throws a UsageError. */
export function parseCustomerKey(
  text: string,
  prefixForm: string,
): { readonly prefix: string; readonly bytes: Uint8Array } {
  // Base64 may end with equals signs itself.
  const mark = /=(?=[^=])/g;
  let at = -1;
  for (const found of text.matchAll(mark)) at = found.index;
  const word = text.slice(at + 1);
  const bytes = /^[0-9a-f]{64}$/i.test(word) ? Buffer.from(word, 'hex') : Buffer.from(word, 'base64');
  if (at < 0 || bytes.length !== KEY_BYTES)
    throw new UsageError(
      'invalid SSE-C key',
      `use the format ${prefixForm}=KEY, where KEY is 32 bytes in base64 or as 64 hexadecimal digits`,
    );
  return { prefix: text.slice(0, at).replace(/^\/+/, ''), bytes };
}

/** The headers of a request for the content of an SSE-C object. */
export const customerKeyHeaders = (bytes: Uint8Array): Record<string, string> => withPrefix(SSE, customerValues(bytes));

function customerValues(bytes: Uint8Array): CustomerKeyValues {
  return [
    ['algorithm', 'AES256'],
    ['key', Buffer.from(bytes).toString('base64')],
    ['key-md5', createHash('md5').update(bytes).digest('base64')],
  ];
}

function withPrefix(prefix: string, values: CustomerKeyValues): Record<string, string> {
  return Object.fromEntries(values.map(([name, value]) => [`${prefix}-customer-${name}`, value]));
}
