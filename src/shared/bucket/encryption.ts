/** ServerSideEncryptionConfiguration: default encryption for new objects whose request specifies none. */
import { getOrInsert, StorageError } from '../base/index.js';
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
} from '../encoding/index.js';
import type { BucketSettings } from './settings.js';

export interface DefaultEncryption {
  readonly algorithm: 'AES256' | 'aws:kms';
  /** The KMS key, with or without the `arn:aws:kms:` prefix. Set if and only if the algorithm is `aws:kms`. */
  readonly keyId: string | undefined;
}

const SCHEMA: XmlSchema = {
  roots: ['ServerSideEncryptionConfiguration'],
  children: {
    'Rule*': {
      ApplyServerSideEncryptionByDefault: { SSEAlgorithm: ['AES256', 'aws:kms'], KMSMasterKeyID: 'text' },
      // Accepted but without effect: in AWS it only reduces the number of calls to the KMS.
      BucketKeyEnabled: 'boolean',
      BlockedEncryptionTypes: { 'EncryptionType*': ['NONE', 'SSE-C'] },
    },
  },
};

/** Throws document-malformed for an invalid document, and document-unserved for a new one that blocks SSE-C. */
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

/** Caches parsed documents by their byte array. Changed settings have a new array, so no entry becomes stale. */
const known = new WeakMap<Uint8Array, DefaultEncryption>();

/** Undefined if the bucket has no default encryption. Throws document-malformed. */
export function defaultEncryption({ documents }: Pick<BucketSettings, 'documents'>): DefaultEncryption | undefined {
  const bytes = documents.get('EncryptionConfigXML');
  // MinIO accepts a rule without an algorithm, which encrypts nothing.
  if (bytes === undefined || !Buffer.from(bytes).includes('SSEAlgorithm')) return undefined;
  return getOrInsert(known, bytes, () => parseEncryption(bytes, 'stored'));
}
