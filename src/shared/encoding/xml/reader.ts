/**
 * A strict XML parser that turns a small document into a tree. It refuses DOCTYPE declarations, so no entity can be
 * declared. It enforces limits on size, depth and number of elements before it allocates much memory.
 *
 * "Throws document-malformed" means a StorageError with that code.
 */
import { createRequire } from 'node:module';
import type * as Saxes from 'saxes';
import { shortened, StorageError } from '../../base/index.js';

/** Loaded for the first document, so that commands that parse no XML start faster. */
let saxes: typeof Saxes | undefined;

/** S3's documents are at most five levels deep. */
const DEPTH_MAX = 12;
/** A CompleteMultipartUpload of 10,000 parts has 40,001 elements with one checksum each, and 80,001 with all five. */
const ELEMENTS_MAX = 100_000;
/** The longest text is a key of 1,024 bytes, each of them escaped. */
const TEXT_LENGTH_MAX = 16 * 1024;
/** The message that Amazon S3 returns with MalformedXML. */
const NOT_WELL_FORMED = 'The XML you provided was not well-formed or did not validate against our published schema';
/** The parser gets the text in slices of this length, so that a limit stops it before it has built much. */
const SLICE_LENGTH = 16 * 1024;
/** Far more than S3's documents have: one attribute for a namespace, and two on each grantee. */
const ATTRIBUTES_MAX = 50_000;
/**
 * Characters that can take the parser ten times as long as others. `COSTLY_MAX` limits their number in a document. It
 * is enough for 1,000 object keys that consist only of these characters, plus the document's indentation.
 */
const COSTLY = '&\r\n\t]-?';
const COSTLY_MAX = 1_200_000;
const LESS_THAN = 0x3c;

export interface XmlElement {
  /** Without its namespace prefix. */
  readonly name: string;
  /** The text directly inside, without that of children and the white space after them. */
  text: string;
  readonly children: XmlElement[];
}

export interface XmlLimits {
  readonly depth: number;
  readonly elements: number;
  /** The limit for the text in one element. */
  readonly textLength: number;
}

/** Parses a request body or a stored document. Throws document-malformed. */
export function parseXml(bytes: Uint8Array, textLength = TEXT_LENGTH_MAX): XmlElement {
  refuseHuge(bytes, textLength);
  return parseXmlText(decodeUtf8(fromDeclaration(bytes)), { depth: DEPTH_MAX, elements: ELEMENTS_MAX, textLength });
}

/** Removes white space before the XML declaration, which MinIO accepts and XML does not. */
export function fromDeclaration(bytes: Uint8Array): Buffer {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const [space = ''] = /^[ \t\r\n]+(?=<\?xml)/.exec(buffer.toString('latin1', 0, TEXT_LENGTH_MAX)) ?? [];
  return buffer.subarray(space.length);
}

/** Throws document-malformed. */
export function parseXmlText(text: string, limits: XmlLimits): XmlElement {
  const builder = new TreeBuilder(limits);
  const { SaxesParser } = (saxes ??= createRequire(import.meta.url)('saxes') as typeof Saxes);
  const parser = new SaxesParser();
  parser.on('error', ({ message }) => {
    const problem = shortened(message.replace(/^\d+:\d+: |\.$/g, ''));
    throw new StorageError('document-malformed', `${NOT_WELL_FORMED} (line ${parser.line}: ${problem})`);
  });
  parser.on('doctype', () => {
    throw malformed('DOCTYPE declarations are not allowed.');
  });
  let [attributes, tagEnd] = [0, 0];
  parser.on('attribute', () => {
    if (++attributes > Math.max(ATTRIBUTES_MAX, limits.elements / 2))
      throw malformed(`The document has too many attributes; the limit is ${ATTRIBUTES_MAX}.`);
  });
  parser.on('opentag', (tag) => {
    tagEnd = parser.position;
    builder.open(tag.name);
  });
  parser.on('closetag', () => {
    tagEnd = parser.position;
    builder.close();
  });
  parser.on('text', (piece) => builder.text(piece));
  parser.on('cdata', (piece) => builder.text(piece));
  for (let at = 0; at < text.length; at += SLICE_LENGTH) {
    // Limit the text since the last tag here too. `refuseHuge` measures from one `<` to the next, so it misses a long
    // comment, CDATA section or declaration that contains many `<` characters.
    if (at - tagEnd > 2 * limits.textLength) throw tooLong(limits.textLength);
    parser.write(text.slice(at, at + SLICE_LENGTH));
  }
  parser.close();
  return builder.root();
}

class TreeBuilder {
  readonly #open: XmlElement[] = [];
  #count = 0;
  #root: XmlElement | undefined;

  constructor(private readonly limits: XmlLimits) {}

  open(name: string): void {
    if (++this.#count > this.limits.elements) throw tooMany(this.limits.elements);
    if (this.#open.length >= this.limits.depth)
      throw malformed(`The document is nested too deeply; the limit is ${this.limits.depth} levels.`);
    const colon = name.indexOf(':');
    const opened: XmlElement = { name: colon < 0 ? name : name.slice(colon + 1), text: '', children: [] };
    const parent = this.#open.at(-1);
    if (parent) parent.children.push(opened);
    else this.#root = opened;
    this.#open.push(opened);
  }

  close(): void {
    this.#open.pop();
  }

  text(piece: string): void {
    const current = this.#open.at(-1);
    if (!current) return;
    // Indentation is not part of any value.
    if (current.children.length > 0 && piece.trim() === '') return;
    current.text += piece;
    if (current.text.length > this.limits.textLength) throw tooLong(this.limits.textLength);
    // Converting the text to a number makes V8 flatten the string, which frees memory. The parser has built it by
    // concatenation, which costs 32 bytes for each escape and line break.
    Number(piece);
  }

  root(): XmlElement {
    if (!this.#root) throw malformed();
    return this.#root;
  }
}

/** A fast check that jumps from tag to tag, before the parser processes every character. */
function refuseHuge(bytes: Uint8Array, textLength: number): void {
  let count = 0;
  for (let start = 0; start < bytes.length;) {
    const found = bytes.indexOf(LESS_THAN, start + 1);
    const next = found < 0 ? bytes.length : found;
    if (next - start > textLength) throw tooLong(textLength);
    // An element has two tags.
    if (++count > 2 * ELEMENTS_MAX + 2) throw tooMany(ELEMENTS_MAX);
    start = next;
  }
  if (bytes.length <= COSTLY_MAX) return;
  let costly = 0;
  for (const code of Buffer.from(COSTLY))
    for (let at = bytes.indexOf(code); at >= 0; at = bytes.indexOf(code, at + 1))
      if (++costly > COSTLY_MAX) throw malformed(`The document has more than ${COSTLY_MAX} escapes and line breaks.`);
}

function tooMany(limit: number): StorageError {
  return malformed(`The document has too many elements; the limit is ${limit}.`);
}

function tooLong(limit: number): StorageError {
  return malformed(`A name or value is longer than ${limit} bytes.`);
}

/** The only child of that name, undefined if there is none. Throws document-malformed if there are several. */
export function child(parent: XmlElement, name: string): XmlElement | undefined {
  let found: XmlElement | undefined;
  for (const candidate of parent.children) {
    if (candidate.name !== name) continue;
    if (found) throw malformed(`${name} may be given only once.`);
    found = candidate;
  }
  return found;
}

/** The text of the only child of that name. */
export function childText(parent: XmlElement, name: string): string | undefined {
  return child(parent, name)?.text;
}

export function childrenNamed(parent: XmlElement, name: string): XmlElement[] {
  return parent.children.filter((one) => one.name === name);
}

/** The root, checked to have one of the names. */
export function parseRoot(bytes: Uint8Array, ...names: readonly string[]): XmlElement {
  const root = parseXml(bytes);
  if (!names.includes(root.name)) throw malformed();
  return root;
}

/** The error for a document that is not XML, or not the expected document. */
export function malformed(detail?: string): StorageError {
  return new StorageError(
    'document-malformed',
    detail === undefined ? NOT_WELL_FORMED : `The XML that you provided was not accepted. ${detail}`,
  );
}

const utf8 = new TextDecoder('utf-8', { fatal: true });

function decodeUtf8(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch {
    throw malformed('The document is not valid UTF-8.');
  }
}
