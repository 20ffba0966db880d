/**
 * LDAP distinguished names (RFC 4514), normalized as in MinIO: lower-case types, no spaces between the parts, and bytes
 * other than printable ASCII escaped as `\c3\a9`. Policies are stored under this form.
 */

/** Returns undefined if the text is not a valid DN. */
export function normalName(text: string): string | undefined {
  return partsOf(text)?.join(',');
}

/** For display: `uid=zo\c3\ab` becomes `uid=zoë`. */
export function readableName(name: string): string {
  return bytesOf(name)?.toString('utf8') ?? name;
}

/** The value of the first attribute of a normalized DN: `zoë` for `uid=zo\c3\ab,ou=people`. */
export const firstValue = (name: string): string => readableName(/=((?:\\.|[^\\,+])*)/.exec(name)?.[1] ?? '');

/** True if `name` is `base` or in its subtree. Neither needs to be normalized. */
export function isInSubtree(name: string, base: string): boolean {
  const [inner, outer] = [partsOf(name.toLowerCase()), partsOf(base.toLowerCase())];
  if (inner === undefined || outer === undefined || inner.length < outer.length) return false;
  const start = inner.length - outer.length;
  return outer.every((part, index) => part === inner[start + index]);
}

function partsOf(text: string): readonly string[] | undefined {
  const parts: string[] = [];
  let part: string[] = [];
  // Type, value and terminator: a plus separates the attributes of a multi-valued RDN.
  const attribute = /((?:\\.|[^\\,;+=])+)=((?:\\.|[^\\,;+])*)([,;+]|$)/suy;
  for (;;) {
    const [, type = '', value = '', end = ''] = attribute.exec(text) ?? [];
    const [typeBytes, valueBytes] = [bytesOf(type), bytesOf(value)];
    if (typeBytes === undefined || valueBytes === undefined || typeBytes.length === 0) return undefined;
    part.push(`${written(typeBytes).toLowerCase().replaceAll('=', '\\=')}=${written(valueBytes)}`);
    if (end === '+') continue;
    parts.push(part.sort().join('+'));
    if (end === '') return parts;
    part = [];
  }
}

/** Returns undefined if an escape is invalid. */
function bytesOf(text: string): Buffer | undefined {
  const bare = text.replace(/^ +| +$/g, '');
  const trimmed = bare.endsWith('\\') && text.endsWith(' ') ? `${bare} ` : bare;
  const bytes: Buffer[] = [];
  for (const [piece, escaped, hex] of trimmed.matchAll(/\\([ "#+,;<=>\\])|\\([\da-f]{2})|[^\\]+|\\/gi)) {
    if (piece === '\\') return undefined;
    bytes.push(hex === undefined ? Buffer.from(escaped ?? piece) : Buffer.from(hex, 'hex'));
  }
  return Buffer.concat(bytes);
}

function written(bytes: Buffer): string {
  return [...bytes]
    .map((byte, index) => {
      const letter = String.fromCharCode(byte);
      const isEdge = (index === 0 && /[ #]/.test(letter)) || (index === bytes.length - 1 && letter === ' ');
      if (isEdge || /["+,;<>\\]/.test(letter)) return `\\${letter}`;
      return /[ -~]/.test(letter) ? letter : `\\${byte.toString(16).padStart(2, '0')}`;
    })
    .join('');
}
