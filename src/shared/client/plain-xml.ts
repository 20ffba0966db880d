/**
 * A fast parser for the XML that S3 servers write: unprefixed elements and text, with a namespace as the only
 * attribute. Any other document needs the full parser, saxes. With saxes alone, `mts ls -r` takes a quarter longer for
 * 3,000 objects (1.26 times as long as mc instead of 1.01), and uses 13% more CPU time for 100,000 objects.
 */
import type { XmlElement } from '../encoding/index.js';

const PROLOG = /^(?:<\?xml version="1\.0"(?: encoding="(?:UTF|utf)-8")?(?: standalone="yes")? ?\?>)?[ \n]*/;
/** An element with text only; an end tag; a start tag or an empty element. */
const TOKEN = /<([A-Za-z]\w*)>([^<]*)<\/\1>|<\/(\w+)>|<([A-Za-z]\w*)(?: xmlns="[\w:/.-]*")? ?(\/?)>/y;
/** Whatever XML forbids or normalizes, and every reference but those in ESCAPES. */
const UNUSUAL = /[^\t\n -\ud7ff\ue000-\ufffd]|]]>|&(?!(?:amp|lt|gt|quot|apos|#34|#39);)/;
const ESCAPES: Readonly<Record<string, string>> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  apos: "'",
  '#34': '"',
  '#39': "'",
};
const QUOTED = /^&(?:#34|quot);([^&]*)&(?:#34|quot);$/;
/** Shared by all elements with text only. */
const NO_CHILDREN: XmlElement[] = [];

function unescape(text: string): string {
  if (!text.includes('&')) return text;
  const etag = QUOTED.exec(text)?.[1];
  return etag === undefined ? text.replace(/&([^;]+);/g, (_all, name: string) => ESCAPES[name] ?? '') : `"${etag}"`;
}

/** The tree that the full parser would build, or undefined if the document needs that parser or is malformed. */
export function parsePlainXml(source: string, depthMax: number): XmlElement | undefined {
  if (UNUSUAL.test(source)) return undefined;
  const document: XmlElement = { name: '', text: '', children: [] };
  const ancestors: XmlElement[] = [];
  let current: XmlElement | undefined = document;
  TOKEN.lastIndex = PROLOG.exec(source)?.[0].length ?? 0;
  do {
    const token = TOKEN.exec(source);
    if (token === null || current === undefined || ancestors.length >= depthMax) return undefined;
    if (token[1] !== undefined) {
      current.children.push({ name: token[1], text: unescape(token[2] ?? ''), children: NO_CHILDREN });
    } else if (token[4] !== undefined) {
      const element: XmlElement = { name: token[4], text: '', children: [] };
      current.children.push(element);
      if (token[5] === '') {
        ancestors.push(current);
        current = element;
      }
    } else current = token[3] === current.name ? ancestors.pop() : undefined;
  } while (current !== document);
  return /^[ \n]*$/.test(source.slice(TOKEN.lastIndex)) ? document.children[0] : undefined;
}
