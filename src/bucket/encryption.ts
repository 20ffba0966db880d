/** ServerSideEncryptionConfiguration: how new objects are encrypted whose clients do not say. */
import { StorageError } from '../base/index.js';
import {
  child,
  childText,
  element,
  malformed,
  parseDocument,
  wrap,
  xmlDocument,
  type DocumentSource,
  type XmlSchema,
} from '../xml/index.js';
import type { BucketSettings } from './settings.js';

export interface DefaultEncryption {
  readonly algorithm: 'AES256' | 'aws:kms';
  /** Of the KMS key, with or without `arn:aws:kms:` before it: always with `aws:kms`, never without. */
  readonly keyId: string | undefined;
}

const SCHEMA: XmlSchema = {
  roots: ['ServerSideEncryptionConfiguration'],
  children: {
    'Rule*': {
      ApplyServerSideEncryptionByDefault: { SSEAlgorithm: ['AES256', 'aws:kms'], KMSMasterKeyID: 'text' },
      // Only reduces the number of calls to AWS KMS.
      BucketKeyEnabled: 'boolean',
      BlockedEncryptionTypes: { 'EncryptionType*': ['NONE', 'SSE-C'] },
    },
  },
};

/** Throws document-malformed for what MinIO would not read, document-unserved. */
export function parseEncryption(bytes: Uint8Array, source: DocumentSource = 'new'): DefaultEncryption {
  const rules = parseDocument(bytes, SCHEMA, source).children.filter(({ name }) => name === 'Rule');
  const [rule] = rules;
  if (rule === undefined || rules.length > 1) throw malformed('The configuration must contain exactly one rule.');
  if (source === 'new' && child(rule, 'BlockedEncryptionTypes')?.children.some(({ text }) => text.trim() === 'SSE-C'))
    throw new StorageError('document-unserved', 'Blocking SSE-C with BlockedEncryptionTypes is not supported.');
  const action = child(rule, 'ApplyServerSideEncryptionByDefault');
  const algorithm = action && childText(action, 'SSEAlgorithm');
  const keyId = (action && childText(action, 'KMSMasterKeyID')) || undefined;
  if (algorithm !== 'AES256' && algorithm !== 'aws:kms') throw malformed('SSEAlgorithm must be AES256 or aws:kms.');
  if (algorithm === 'AES256' && keyId !== undefined) throw malformed('KMSMasterKeyID is allowed only with aws:kms.');
  if (algorithm === 'aws:kms' && (keyId === undefined || keyId.trim() !== keyId))
    throw malformed('KMSMasterKeyID must specify a key.');
  return { algorithm, keyId };
}

export function encryptionDocument({ algorithm, keyId }: DefaultEncryption): string {
  const action = element('SSEAlgorithm', algorithm) + element('KMSMasterKeyID', keyId);
  return xmlDocument(
    'ServerSideEncryptionConfiguration',
    wrap('Rule', wrap('ApplyServerSideEncryptionByDefault', action)),
  );
}

/** By the document, which is the same bytes as long as the bucket's settings are. */
const known = new WeakMap<Uint8Array, DefaultEncryption>();

/** Undefined where objects are kept as their clients say. Throws document-malformed. */
export function defaultEncryption({ documents }: Pick<BucketSettings, 'documents'>): DefaultEncryption | undefined {
  const bytes = documents.get('EncryptionConfigXML');
  // MinIO takes a rule that names no algorithm, and encrypts nothing by it.
  if (bytes === undefined || !Buffer.from(bytes).includes('SSEAlgorithm')) return undefined;
  let found = known.get(bytes);
  if (found === undefined) {
    found = parseEncryption(bytes, 'stored');
    known.set(bytes, found);
  }
  return found;
}
