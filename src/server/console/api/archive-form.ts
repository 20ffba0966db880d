/**
 * Parses the form that requests a zip download. To save heap memory, each object key stays URL-encoded in the request's
 * buffer until it is needed.
 */
import { isAscii } from 'node:buffer';
import { setImmediate } from 'node:timers/promises';
import { KEY_BYTES_MAX } from '../../../shared/base/index.js';
import { parseQuery } from '../../s3/index.js';
import { ConsoleError } from '../errors.js';
import type { ArchiveOptions } from './archive.js';

const FILES_MAX = 10_000;
const OTHER_FIELDS_MAX = 10;
const FIELDS_PER_TURN = 50;
/** The longest valid form field: its name, and an object key in which every byte is percent-encoded. */
const FIELD_BYTES_MAX = 3 * KEY_BYTES_MAX + 'prefix='.length;

/** Throws CallMalformed, BadRequest. */
export async function readArchiveForm(body: Buffer): Promise<ArchiveOptions> {
  if (!isAscii(body)) throw new ConsoleError('CallMalformed');
  const named = new Map<string, string>();
  const keyFields: Buffer[] = [];
  for (let start = 0, count = 1; start < body.length; count++) {
    if (count % FIELDS_PER_TURN === 0) await setImmediate();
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
    if (count - keyFields.length > OTHER_FIELDS_MAX) throw new ConsoleError('CallMalformed');
  }
  const prefix = named.get('prefix') ?? '';
  const wanted: Buffer[] = [];
  for (const [index, field] of keyFields.entries()) {
    if (index % FIELDS_PER_TURN === 0) await setImmediate();
    if (decoded(field)[1].startsWith(prefix)) wanted.push(field);
  }
  if (wanted.length === 0) throw new ConsoleError('CallMalformed');
  function* keys(): Generator<string, void> {
    for (const field of wanted) yield decoded(field)[1];
  }
  return { bucket: named.get('bucket') ?? '', prefix, name: named.get('name'), keys: keys() };
}

const decoded = (field: Buffer): readonly [string, string] => parseQuery(field.toString('latin1')).pairs[0] ?? ['', ''];
