/** Searches in an LDAP directory, on a connection that is already bound. */
import type { Client, Entry as SearchEntry } from 'ldapts';
import { firstValue, normalName } from '../../../shared/policy/index.js';
import { escaped, loginAttributes, parseFilter } from './ldap-filter.js';

/** The directory entry of a user or group. */
export interface Entry {
  /** The normalized DN, under which policies are stored. */
  readonly name: string;
  /** The DN as the directory returns it. */
  readonly written: string;
  readonly attributes: readonly (readonly [name: string, values: readonly string[]])[];
}

/** In a filter, `%s` stands for the login name and `%d` for the user's DN. */
export interface Search {
  readonly bases: readonly string[];
  readonly filter: string;
  readonly attributes?: readonly string[];
}

/** Asks for no attributes (RFC 4511, 4.5.1.8). */
const NO_ATTRIBUTES = ['1.1'];

/**
 * The most login names taken from one attribute. Each costs a search at every login, and space in the session token.
 */
const LOGIN_NAMES_MAX = 8;

/** Throws after a disconnect. The client would otherwise reconnect by itself, without TLS or anonymously. */
export function stillThere(client: Client): Client {
  if (!client.isConnected) throw new Error('the LDAP server closed the connection');
  return client;
}

function entryOf({ dn, ...values }: SearchEntry): Entry {
  const name = normalName(dn);
  if (name === undefined) throw new Error(`${dn} is not a valid DN`);
  const texts = Object.entries(values).map(([key, value]) => [key, [value].flat().map(String)] as const);
  return { name, written: dn, attributes: texts.filter(([, list]) => list.length > 0) };
}

/** The entry whose DN is `name`, if it exists and matches the filter. `%s` in the filter matches any login name. */
export async function entryAt(
  client: Client,
  name: string,
  { filter = '(objectClass=*)', attributes = [] }: Partial<Search> = {},
): Promise<Entry | undefined> {
  const ldap = await import('ldapts');
  try {
    const { searchEntries } = await stillThere(client).search(name, {
      scope: 'base',
      filter: parseFilter(ldap, filter.replace(/\*?%s\*?/g, '*')),
      attributes: attributes.length === 0 ? NO_ATTRIBUTES : [...attributes],
    });
    return searchEntries.map(entryOf)[0];
  } catch (error) {
    if (error instanceof ldap.NoSuchObjectError) return undefined;
    throw error;
  }
}

export async function search(
  client: Client,
  { bases, filter, attributes = [] }: Search,
  { name, written = '' }: { readonly name: string; readonly written?: string },
): Promise<readonly Entry[]> {
  const ldap = await import('ldapts');
  const found: Entry[] = [];
  const skipMissingBase = (error: unknown): { readonly searchEntries: readonly never[] } => {
    if (error instanceof ldap.NoSuchObjectError) return { searchEntries: [] };
    throw error;
  };
  for (const base of bases) {
    const { searchEntries } = await stillThere(client)
      .search(base, {
        filter: parseFilter(
          ldap,
          filter.replace(/%[sd]/g, (mark) => escaped(mark === '%s' ? name : written)),
        ),
        attributes: attributes.length === 0 ? NO_ATTRIBUTES : [...attributes],
      })
      .catch(skipMissingBase);
    found.push(...searchEntries.map(entryOf));
  }
  return found;
}

/**
 * The names with which a user can log in, as the directory spells them. The first is the canonical one. A name that
 * also finds another entry is omitted, so no two users share one.
 *
 * @param written the user's DN as the directory returns it
 * @param typed the name that the user typed. It is a fallback, used only if the user's entry shows no unique login
 * name, for example because the lookup bind account may not read the attributes.
 */
export async function loginNames(
  client: Client,
  users: Search,
  written: string,
  typed: string | undefined,
): Promise<readonly string[]> {
  const dn = normalName(written) ?? written;
  const inDn = firstValue(dn);
  const unique = async (candidates: readonly string[]): Promise<readonly string[]> => {
    const names: string[] = [];
    for (const name of new Set(candidates)) {
      const found = name === '' ? [] : await search(client, { ...users, attributes: [] }, { name });
      if (found.length === 1 && found[0]?.name.toLowerCase() === dn.toLowerCase()) names.push(name);
    }
    return names;
  };
  const isInDn = (name: string): number => Number(name.toLowerCase() === inDn.toLowerCase());
  const stored: string[] = [];
  // Each attribute is requested separately, because the response can use another name (an alias) for it.
  for (const { attribute, nameIn } of loginAttributes(users.filter)) {
    const entry = await entryAt(client, written, { attributes: [attribute] });
    const values = entry?.attributes.flatMap(([, list]) => list.flatMap((value) => nameIn(value) ?? [])) ?? [];
    // The directory returns values in no fixed order. Sort them, the one in the DN first, for a stable canonical name.
    values.sort((one, other) => isInDn(other) - isInDn(one) || (one < other ? -1 : 1));
    stored.push(...values.slice(0, LOGIN_NAMES_MAX));
  }
  const names = await unique(stored);
  if (names.length > 0) return names;
  const plain = typed?.normalize('NFKC').toLowerCase().replace(/\p{C}/gu, '').replace(/\s+/g, ' ').trim();
  const [name = typed] = await unique([inDn, plain ?? '']);
  return name === undefined ? [] : [name];
}
