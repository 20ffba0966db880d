/** Form-encoded tags, as used in headers and object metadata. */
import { checkTags, type Tag } from '../../../shared/bucket/index.js';
import { encodeUri, parseQuery } from '../request/query.js';

/** Validates `x-amz-tagging` and returns its stored form. @throws StorageError tags-too-many, tag-invalid */
export function checkTagText(text: string): string {
  return formatTags(checkTags(parseQuery(text).pairs, 'object'));
}

export function parseTags(text: string): readonly Tag[] {
  return text === '' ? [] : parseQuery(text).pairs;
}

export function formatTags(tags: readonly Tag[]): string {
  return tags.map(([key, value]) => `${encodeUri(key)}=${encodeUri(value)}`).join('&');
}
