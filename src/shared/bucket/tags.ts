/**
 * Tagging: the XML document for both bucket and object tags. Limits follow AWS. The allowed characters follow MinIO,
 * which cannot load a bucket whose tags contain any other character.
 */
import { StorageError } from '../base/index.js';
import {
  child,
  childText,
  element,
  malformed,
  parseDocument,
  wrap,
  xmlDocument,
  type XmlSchema,
} from '../encoding/index.js';

const COUNT_MAX = { object: 10, bucket: 50 };
const KEY_LENGTH_MAX = 128;
const VALUE_LENGTH_MAX = 256;
const LETTERS = /^[A-Za-z0-9 +\-=._:/@]*$/;
const LETTERS_HINT = 'Allowed characters are ASCII letters, digits, spaces and + - = . _ : / @.';

export type Tag = readonly [key: string, value: string];

const SCHEMA: XmlSchema = { roots: ['Tagging'], children: { TagSet: { 'Tag*': { Key: 'text', Value: 'text' } } } };

/** Throws document-malformed, and what checkTags throws. */
export function parseTagging(bytes: Uint8Array, of: 'object' | 'bucket'): readonly Tag[] {
  const set = child(parseDocument(bytes, SCHEMA), 'TagSet');
  if (!set) throw malformed();
  const tags = set.children.map((tag): Tag => {
    const key = childText(tag, 'Key');
    const value = childText(tag, 'Value');
    if (key === undefined || value === undefined) throw malformed('A Tag needs a Key and a Value.');
    return [key, value];
  });
  return checkTags(tags, of);
}

export function taggingDocument(tags: readonly Tag[]): string {
  const entries = tags.map(([key, value]) => wrap('Tag', element('Key', key) + element('Value', value)));
  return xmlDocument('Tagging', wrap('TagSet', entries.join('')));
}

/** Returns the tags sorted, as S3 does, since they are a set. Throws tags-too-many, tag-invalid. */
export function checkTags(tags: readonly Tag[], of: 'object' | 'bucket'): readonly Tag[] {
  if (tags.length > COUNT_MAX[of])
    throw new StorageError('tags-too-many', `At most ${COUNT_MAX[of]} tags are allowed.`);
  const keys = new Set<string>();
  for (const [key, value] of tags) {
    if (key === '' || key.length > KEY_LENGTH_MAX || !LETTERS.test(key))
      throw new StorageError('tag-invalid', `The TagKey you have provided is invalid. ${LETTERS_HINT}`);
    if (value.length > VALUE_LENGTH_MAX || !LETTERS.test(value))
      throw new StorageError('tag-invalid', `The TagValue you have provided is invalid. ${LETTERS_HINT}`);
    if (keys.has(key)) throw new StorageError('tag-invalid', 'Cannot provide multiple Tags with the same key.');
    keys.add(key);
  }
  return [...tags].sort(([a], [b]) => (a < b ? -1 : 1));
}
