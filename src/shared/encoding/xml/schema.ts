/**
 * Structural validation of XML documents. Without it a misspelt element is ignored, which can widen a lifecycle rule,
 * remove a retention or delete the wrong version.
 *
 * Problems are thrown as a StorageError: `document-unserved` for an element that mts does not support, and
 * `document-malformed` for any other violation of the schema.
 */
import { shortened, StorageError, suggestion } from '../../base/index.js';
import { malformed, parseRoot, type XmlElement } from './reader.js';

/**
 * An element's content: a type, a list of valid values, or child elements. An empty element passes as any type; the
 * reader of the document decides what it means. 'unsupported' is for an element that S3 defines but mts does not
 * implement, so it is accepted only if it is empty.
 */
type Content = 'text' | 'integer' | 'boolean' | 'unsupported' | readonly string[] | XmlChildren;

/** The allowed child elements by name. A name that ends in `*` may be repeated. */
export interface XmlChildren {
  readonly [name: string]: Content;
}

export interface XmlSchema {
  /** The accepted names of the root element. */
  readonly roots: readonly string[];
  readonly children: XmlChildren;
}

/**
 * Only a `new` document, one that a user submits, is checked against the schema. `stored` is for a document from the
 * drives or from a server's response, which other software may have written and which must stay readable.
 */
export type DocumentSource = 'new' | 'stored';

/** Throws document-malformed, document-unserved. */
export function parseDocument(bytes: Uint8Array, schema: XmlSchema, source: DocumentSource = 'new'): XmlElement {
  const root = parseRoot(bytes, ...schema.roots);
  if (source === 'new') checkChildren(root, schema.children, root.name);
  return root;
}

/** Throws document-malformed or document-unserved with the path of the first problem, such as `Delete/Object[2]/Key`. */
export function checkChildren(parent: XmlElement, allowed: XmlChildren, path: string): void {
  const text = parent.text.trim();
  if (text !== '') throw malformed(`${path}: expected elements, found the text ${quoted(text)}.`);
  const counts = new Map<string, number>();
  for (const element of parent.children) {
    const { name } = element;
    const repeated = allowed[`${name}*`];
    const content = repeated ?? (Object.hasOwn(allowed, name) ? allowed[name] : undefined);
    if (content === undefined) {
      const names = Object.keys(allowed).map((known) => known.replace(/\*$/, ''));
      throw malformed(`${path}/${shortened(name)}: unknown element; ${suggestion(name, names)}`);
    }
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    if (count > 1 && repeated === undefined) throw malformed(`${path}/${name}: may be given only once.`);
    checkContent(element, content, repeated === undefined ? `${path}/${name}` : `${path}/${name}[${count}]`);
  }
}

function checkContent(element: XmlElement, content: Content, path: string): void {
  if (typeof content === 'object' && !isValueList(content)) return checkChildren(element, content, path);
  const [inner] = element.children;
  const text = element.text.trim();
  if (inner === undefined && text === '') return;
  if (content === 'unsupported') throw new StorageError('document-unserved', `${path} is not supported.`);
  if (inner !== undefined) throw malformed(`${path}: expected text, found the element ${shortened(inner.name)}.`);
  if (content === 'integer' && !/^[+-]?\d+$/.test(text))
    throw malformed(`${path}: expected a whole number, found ${quoted(text)}.`);
  if (content === 'boolean' && !/^(true|false|1|0)$/i.test(text))
    throw malformed(`${path}: expected true or false, found ${quoted(text)}.`);
  if (typeof content === 'object' && !content.includes(text))
    throw malformed(`${path}: unknown value ${quoted(text)}; ${suggestion(text, content)}`);
}

function isValueList(content: Content): content is readonly string[] {
  return Array.isArray(content);
}

function quoted(text: string): string {
  return JSON.stringify(shortened(text));
}

/** The error for a well-formed document whose parts contradict each other. */
export const contradictory = (message: string): StorageError => new StorageError('document-contradictory', message);
