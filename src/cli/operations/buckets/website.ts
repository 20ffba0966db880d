/** Reads and writes the website configuration of a bucket, as XML or in the JSON form of the AWS CLI. */
import { isRecord, isStorageError, shortened, StorageError, UsageError } from '../../../shared/base/index.js';
import { parseWebsite, websiteDocument, type Website } from '../../../shared/bucket/index.js';
import { isS3Error, md5Header, parseResponse, readText, type S3 } from '../../../shared/client/index.js';
import { contradictory, element, parseJson, wrap, type XmlElement } from '../../../shared/encoding/index.js';
import { readDocumentFile } from '../input/document-file.js';

const query = { website: '' };

/** In the JSON form; undefined if the bucket is not a website. */
export async function getBucketWebsite(s3: S3, bucket: string): Promise<unknown> {
  try {
    const root = parseResponse(await readText((await s3.request({ method: 'GET', bucket, query })).body));
    if (root?.name !== 'WebsiteConfiguration') throw new UsageError('The response is not a website configuration.');
    return jsonOf(root);
  } catch (error) {
    if (isS3Error(error, 'NoSuchWebsiteConfiguration')) return undefined;
    throw error;
  }
}

export async function putBucketWebsite(s3: S3, bucket: string, website: Website): Promise<void> {
  const body = Buffer.from(websiteDocument(website));
  const headers = { ...md5Header(body), 'content-type': 'application/xml' };
  await s3.request({ method: 'PUT', bucket, query, body, headers });
}

export async function deleteBucketWebsite(s3: S3, bucket: string): Promise<void> {
  await s3.request({ method: 'DELETE', bucket, query });
}

interface WebsiteFlags {
  readonly index?: string | undefined;
  readonly error?: string | undefined;
  /** `[PROTOCOL://]HOST`. */
  readonly redirect?: string | undefined;
}

/** The server validates the values. */
export function websiteOfFlags({ index = 'index.html', error, redirect }: WebsiteFlags): Website {
  if (redirect === undefined) return { indexSuffix: index, errorKey: error, rules: [] };
  const [, protocol, hostName] = /^(?:(\w+):\/\/)?(.*?)\/?$/s.exec(redirect) ?? [];
  return { redirectAll: { protocol, hostName } };
}

/** Reads a file, or standard input for `-`. Throws UsageError. */
export function readWebsiteFile(file: string): Promise<Website> {
  return readDocumentFile(file, 'website configuration', (text) => {
    if (text.trimStart().startsWith('<')) return parseWebsite(Buffer.from(text));
    try {
      return parseWebsite(Buffer.from(xmlOf('WebsiteConfiguration', parseJson(text))));
    } catch (error) {
      if (!isStorageError(error, 'document-malformed')) throw error;
      throw new StorageError(error.code, error.message.replace(/^The XML [^.]*\. /, ''));
    }
  });
}

function jsonOf({ name, text, children }: XmlElement): unknown {
  if (name === 'RoutingRules') return children.map(jsonOf);
  return children.length === 0 ? text : Object.fromEntries(children.map((one) => [one.name, jsonOf(one)]));
}

function xmlOf(name: string, value: unknown): string {
  if (!/^[A-Za-z]+$/.test(name)) throw contradictory(`${JSON.stringify(shortened(name))} is not a known member.`);
  if (name === 'RoutingRules') {
    if (!Array.isArray(value)) throw contradictory('RoutingRules must be a list.');
    return wrap(name, value.map((rule) => xmlOf('RoutingRule', rule)).join(''));
  }
  if (typeof value === 'string' || typeof value === 'number') return element(name, value);
  if (!isRecord(value)) throw contradictory(`${name} cannot be ${shortened(JSON.stringify(value))}.`);
  const members = Object.entries(value).map((member) => xmlOf(...member));
  return wrap(name, members.join(''));
}
