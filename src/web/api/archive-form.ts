/** The form that asks for a zip download. Its keys stay encoded, outside the heap, until each one is needed. */
import { isAscii } from 'node:buffer';
import { KEY_BYTES_MAX } from '../../base/index.js';
import { parseQuery } from '../../s3/index.js';
import { ConsoleError } from '../errors.js';
import type { ArchiveOptions } from './archive.js';

const FILES_MAX = 10_000;
/** A name and a key of which every byte is escaped. */
const FIELD_BYTES_MAX = 3 * KEY_BYTES_MAX + 'prefix='.length;

/** Throws CallMalformed, BadRequest. */
export function readArchiveForm(body: Buffer): ArchiveOptions {
  if (!isAscii(body)) throw new ConsoleError('CallMalformed');
  const named = new Map<string, string>();
  const keyFields: Buffer[] = [];
  for (let start = 0, count = 1; start < body.length; count++) {
    const found = body.indexOf('&', start);
    const field = body.subarray(start, found < 0 ? body.length : found);
    start += field.length + 1;
    if (field.length > FIELD_BYTES_MAX) throw new ConsoleError('CallMalformed', 'A key is too long.');
    const [name, value] = decoded(field);
    if (name === 'key') keyFields.push(field);
    else if (!named.has(name)) named.set(name, value);
    if (keyFields.length > FILES_MAX)
      throw new ConsoleError(
        'CallMalformed',
        `A zip download is limited to ${FILES_MAX} objects. Use \`mts cp -r\` instead.`,
      );
    if (count - keyFields.length > 10) throw new ConsoleError('CallMalformed');
  }
  const prefix = named.get('prefix') ?? '';
  function* keys(): Generator<string, void> {
    for (const field of keyFields) {
      const [, key] = decoded(field);
      if (key.startsWith(prefix)) yield key;
    }
  }
  if (keys().next().done === true) throw new ConsoleError('CallMalformed');
  return { bucket: named.get('bucket') ?? '', prefix, keys: keys() };
}

const decoded = (field: Buffer): readonly [string, string] => parseQuery(field.toString('latin1')).pairs[0] ?? ['', ''];
