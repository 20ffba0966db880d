/**
 * Converts XML bucket settings to a canonical text, so that two documents with the same meaning compare as equal,
 * whichever server formatted them.
 */
import type { XmlElement } from '../xml.js';

/** Elements that group conditions without changing their meaning. */
const WRAPPERS = ['Filter', 'And'];
/** What servers write for an element that was not given. */
const DEFAULTS = ['', '0', 'false'];
/** Elements whose text a user chooses, so that `0` or `false` in them is not a default. */
const FREE_TEXT = ['Key', 'Value', 'Prefix'];

/**
 * Returns the elements as sorted text. Omits elements that are empty, have a default value, or are named in `ignored`.
 * The result is empty if nothing remains.
 */
export function canonicalXml(elements: readonly XmlElement[], ignored: readonly string[] = []): string {
  const texts = (element: XmlElement): string[] => {
    const { name, children } = element;
    if (ignored.includes(name)) return [];
    if (WRAPPERS.includes(name)) return children.flatMap(texts);
    const inner = children.length > 0 ? children.flatMap(texts).sort().join(', ') : leafText(element);
    return inner === '' ? [] : [children.length > 0 ? `${name}(${inner})` : `${name}=${inner}`];
  };
  return elements.flatMap(texts).sort().join(', ');
}

function leafText({ name, text: raw }: XmlElement): string {
  if (FREE_TEXT.includes(name)) return raw === '' ? '' : JSON.stringify(raw);
  const text = raw.trim();
  if (name === 'Date') return new Date(text).toJSON() ?? text;
  // Strip the optional `arn:aws:kms:` prefix of a KMS key name, and the optional region in a notification target's ARN.
  return DEFAULTS.includes(text) ? '' : text.replace(/^arn:aws:kms:/, '').replace(/^(arn:minio:sqs:)[^:]*/, '$1');
}
