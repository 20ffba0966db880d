/** Reads the XML responses of S3 servers. No schema is enforced, so a response may repeat or omit elements. */
import { isStorageError } from '../base/index.js';
import { parseXmlText, type XmlElement, type XmlLimits } from '../encoding/index.js';
import { parsePlainXml } from './plain-xml.js';

export type { XmlElement };

/** The callers limit a response's size. S3 responses are about eight levels deep. */
const RESPONSE_LIMITS: XmlLimits = { depth: 64, elements: Infinity, textLength: Infinity };

/**
 * Maps nonstandard names of root elements to the standard ones. Some services name the root after the operation, which
 * goes unnoticed because the AWS SDKs ignore the root's name.
 */
const STANDARD_ROOTS: ReadonlyMap<string, string> = new Map([
  ['CompleteMultipartUploadResponse', 'CompleteMultipartUploadResult'],
  ['CreateMultipartUploadResponse', 'InitiateMultipartUploadResult'],
  ['DeleteObjectsResponse', 'DeleteResult'],
  ['GetBucketLocationResponse', 'LocationConstraint'],
  ['GetBucketVersioningResponse', 'VersioningConfiguration'],
  ['GetObjectTaggingResponse', 'Tagging'],
  ['ListBucketsResponse', 'ListAllMyBucketsResult'],
  ['ListMultipartUploadsResponse', 'ListMultipartUploadsResult'],
  ['ListObjectsResponse', 'ListBucketResult'],
  ['ListObjectsV2Response', 'ListBucketResult'],
  ['ListObjectVersionsResponse', 'ListVersionsResult'],
  ['ListPartsResponse', 'ListPartsResult'],
]);

/** The root element under its standard name, or undefined if `source` is empty, malformed or nested too deeply. */
export function parseResponse(source: string): XmlElement | undefined {
  if (source === '') return undefined;
  try {
    const root = parsePlainXml(source, RESPONSE_LIMITS.depth) ?? parseXmlText(source, RESPONSE_LIMITS);
    const name = STANDARD_ROOTS.get(root.name);
    return name === undefined ? root : { ...root, name };
  } catch (error) {
    if (isStorageError(error, 'document-malformed')) return undefined;
    throw error;
  }
}

/** The first child of that name. */
export function child(element: XmlElement | undefined, name: string): XmlElement | undefined {
  if (element !== undefined) for (const candidate of element.children) if (candidate.name === name) return candidate;
  return undefined;
}

export function childrenOf(element: XmlElement | undefined, name: string): XmlElement[] {
  return element?.children.filter((candidate) => candidate.name === name) ?? [];
}

/** Text of the first child of that name, or `''`. */
export function textOf(element: XmlElement | undefined, name: string): string {
  return child(element, name)?.text ?? '';
}

const ESCAPES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&apos;',
  '\r': '&#13;',
};

/** Text made safe inside an element or attribute. */
export function escapeXml(text: string): string {
  return text.replace(/[&<>"'\r]/g, (character) => ESCAPES[character] ?? character);
}
