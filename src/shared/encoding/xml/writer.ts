/** Writes XML by joining strings. Text content is escaped; element names are not. */

export const XML_DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n';
const S3_NAMESPACE = 'http://s3.amazonaws.com/doc/2006-03-01/';

const NEEDS_ESCAPE = /[&<>"'\u0000-\u001f\ufffe\uffff\ud800-\udfff]/;
/**
 * The same characters in Unicode mode, where the surrogate range matches only lone surrogates and spares valid pairs.
 */
const ESCAPED = new RegExp(NEEDS_ESCAPE, 'gu');
/** The escapes. A character that `ESCAPED` matches and that is not listed here cannot be represented in XML. */
const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&#34;',
  "'": '&#39;',
  '\t': '&#x9;',
  '\n': '&#xA;',
  '\r': '&#xD;',
};

/** Text as XML content. What XML 1.0 cannot carry (control characters, lone surrogates) becomes U+FFFD. */
export function escapeXml(text: string): string {
  if (!NEEDS_ESCAPE.test(text)) return text;
  return text.replace(ESCAPED, (character) => ENTITIES[character] ?? '\ufffd');
}

/** False if the text has a character that XML 1.0 cannot carry, so that escapeXml would change its meaning. */
export function isXmlText(text: string): boolean {
  return !/[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff\p{Surrogate}]/u.test(text);
}

/** `<name>text</name>`, escaped; empty if the text is undefined. */
export function element(name: string, text: string | number | boolean | undefined): string {
  if (text === undefined) return '';
  return `<${name}>${typeof text === 'string' ? escapeXml(text) : text}</${name}>`;
}

/** `<name>inner</name>` around XML that is already written. */
export function wrap(name: string, inner: string): string {
  return `<${name}>${inner}</${name}>`;
}

/** A whole document around XML that is already written; in S3's namespace unless another is given. */
export function xmlDocument(root: string, inner: string, namespace = S3_NAMESPACE): string {
  return `${XML_DECLARATION}<${root} xmlns="${namespace}">${inner}</${root}>`;
}

/** As xmlDocument, without the XML declaration. */
export function xmlRoot(root: string, inner: string): string {
  return `<${root} xmlns="${S3_NAMESPACE}">${inner}</${root}>`;
}

/** As xmlDocument, as bytes. The content is `before`, then `bytes`, which is XML in UTF-8, then `after`. */
export function xmlDocumentAround(root: string, before: string, bytes: Uint8Array, after: string): Uint8Array {
  return Buffer.concat([
    Buffer.from(`${XML_DECLARATION}<${root} xmlns="${S3_NAMESPACE}">${before}`),
    bytes,
    Buffer.from(`${after}</${root}>`),
  ]);
}

/** A document without a namespace, as S3 writes its errors. */
export function plainXmlDocument(root: string, inner: string): string {
  return `${XML_DECLARATION}<${root}>${inner}</${root}>`;
}

/** A quoted etag as XML content. */
export function etagElement(etag: string): string {
  return `<ETag>&#34;${escapeXml(etag)}&#34;</ETag>`;
}

/** Collects a long text in a growing UTF-8 buffer, so that the strings that were added need not stay in memory. */
export class TextBytes {
  #bytes = Buffer.allocUnsafeSlow(64 * 1024);
  #length = 0;

  add(text: string): void {
    // A UTF-16 unit takes three bytes at most.
    const end = this.#length + 3 * text.length;
    if (end > this.#bytes.length) {
      const larger = Buffer.allocUnsafeSlow(Math.max(end, 2 * this.#bytes.length));
      larger.set(this.bytes);
      this.#bytes = larger;
    }
    this.#length += this.#bytes.write(text, this.#length);
  }

  get bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }
}
