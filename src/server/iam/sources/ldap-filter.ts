/** LDAP search filters (RFC 4515). */
import { isUtf8 } from 'node:buffer';
import type * as Ldap from 'ldapts';

/** Escapes user input so that it stays a literal filter value. */
export const escaped = (text: string): string =>
  text.replace(/[\\*()\0]/g, (letter) => `\\${letter.charCodeAt(0).toString(16).padStart(2, '0')}`);

/**
 * An escape such as `\c3` stands for one byte, but the library takes it for a character. So the filter is parsed with
 * one character per byte, and its values are decoded afterwards. Throws if the filter is invalid.
 */
export function parseFilter(ldap: typeof Ldap, text: string): Ldap.Filter {
  const bytesOf = (value: string | Buffer): Buffer =>
    typeof value === 'string' ? Buffer.from(value, 'latin1') : value;
  const decoded = (value: string): string => {
    if (!isUtf8(bytesOf(value))) throw new Error('a filter value that is not UTF-8 can only be compared with "="');
    return bytesOf(value).toString();
  };
  const decode = (filter: Ldap.Filter): void => {
    if (filter instanceof ldap.AndFilter || filter instanceof ldap.OrFilter) filter.filters.forEach(decode);
    else if (filter instanceof ldap.NotFilter) decode(filter.filter);
    else if (filter instanceof ldap.EqualityFilter) filter.value = filter.value && bytesOf(filter.value);
    else if (filter instanceof ldap.SubstringFilter) {
      filter.initial = decoded(filter.initial);
      filter.any = filter.any.map(decoded);
      filter.final = decoded(filter.final);
    } else if ('value' in filter && typeof filter.value === 'string') filter.value = decoded(filter.value);
  };
  const filter = ldap.FilterParser.parseString(Buffer.from(text).toString('latin1'));
  decode(filter);
  return filter;
}

/** An attribute that a user filter compares with the login name. */
export interface LoginAttribute {
  readonly attribute: string;
  /** The login name in a value: `ada` in `ada@example.org` for `(mail=%s@example.org)`. */
  readonly nameIn: (value: string) => string | undefined;
}

/** The attributes that a user filter compares with the login name (`%s`), in the order in which the filter has them. */
export function loginAttributes(filter: string): readonly LoginAttribute[] {
  const literal = (text: string): string =>
    text
      .replace(/(?:\\[\da-f]{2})+/gi, (bytes) => Buffer.from(bytes.replaceAll('\\', ''), 'hex').toString())
      .replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  const comparisons = filter.matchAll(/(?:^|\()\s*([\w.;-]+)[^()=]*=([^()]*%s[^()]*)/g);
  return [...comparisons].map(([, attribute = '', template = '']) => {
    const source = template.split('%s').map((part) => part.split('*').map(literal).join('.*?'));
    const pattern = new RegExp(`^${source.join('(.+)')}$`, 'isu');
    return { attribute, nameIn: (value) => pattern.exec(value)?.[1] };
  });
}
