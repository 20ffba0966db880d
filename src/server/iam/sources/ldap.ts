/** LDAP authentication: a successful bind authenticates the user, and the directory supplies the groups. */
import { resolveSrv } from 'node:dns/promises';
import { isIP } from 'node:net';
import { checkServerIdentity, type ConnectionOptions } from 'node:tls';
import type { Client } from 'ldapts';
import { Slots, StorageError, UsageError, type Clock } from '../../../shared/base/index.js';
import { trusted } from '../../../shared/net/index.js';
import { isWithin, normalName } from './distinguished-name.js';
import { escaped, parseFilter } from './ldap-filter.js';
import { LoginAttempts } from './login-attempts.js';
import {
  inTime,
  isOn,
  refuseExternalUser,
  SOURCE_MS,
  type IdentitySource,
  type Values,
  type ExternalIdentity,
} from './source.js';

export interface Login {
  readonly name: string;
  readonly password: string;
  /** Of the client. Failed logins from an address delay its next ones. */
  readonly address?: string;
}

/** The directory entry of a user or group. */
interface Entry {
  /** The normalized DN, under which policies are stored. */
  readonly name: string;
  /** The DN as the directory returns it. */
  readonly written: string;
  readonly attributes: readonly (readonly [name: string, values: readonly string[]])[];
}

/** In a filter, `%s` stands for the login name and `%d` for the user's DN. */
interface Search {
  readonly bases: readonly string[];
  readonly filter: string;
  readonly attributes?: readonly string[];
}

/** Asks for no attributes (RFC 4511, 4.5.1.8). */
const NO_ATTRIBUTES = ['1.1'];

/** Each login opens a connection to the directory, and anyone can request one. */
const LOGINS_AT_ONCE = 8;
const LOGINS_WAITING_MAX = 256;
/** Of a user name and of a password. */
const LOGIN_BYTES_MAX = 1024;

/** Directories ignore case, spaces and invisible characters in names, so such spellings count as one user. */
const folded = (user: string): string =>
  user
    .normalize('NFKD')
    .toLowerCase()
    .replace(/[\p{C}\p{M}\p{Z}]/gu, '');

export class LdapSource implements IdentitySource<Login> {
  readonly #address: string;
  readonly #srv: string;
  readonly #scheme: 'ldap' | 'ldaps';
  readonly #startsTls: boolean;
  readonly #verifiesTls: boolean;
  readonly #lookupBind: readonly [name: string, password: string];
  readonly #users: Search;
  readonly #groups: Search;
  readonly #attempts = new LoginAttempts();
  readonly #logins = new Slots(LOGINS_AT_ONCE, { waitingMax: LOGINS_WAITING_MAX, refusal: tooManyLogins });

  /** Throws a UsageError if the settings are invalid. @param authorities additional CA certificates, PEM */
  constructor(
    values: Values,
    private readonly authorities: readonly string[],
    private readonly clock: Pick<Clock, 'now'> = Date,
    private readonly resolve: typeof resolveSrv = resolveSrv,
  ) {
    this.#address = needed(values, 'server_addr');
    this.#srv = values('srv_record_name');
    if (!['', 'on', 'ldap', 'ldaps'].includes(this.#srv))
      throw new UsageError('srv_record_name must be on, ldap or ldaps');
    this.#startsTls = isOn(values, 'server_starttls');
    this.#scheme = this.#startsTls || isOn(values, 'server_insecure') ? 'ldap' : 'ldaps';
    this.#verifiesTls = !isOn(values, 'tls_skip_verify');
    this.#lookupBind = [needed(values, 'lookup_bind_dn'), values('lookup_bind_password')];
    this.#users = {
      bases: listed(needed(values, 'user_dn_search_base_dn'), ';'),
      filter: needed(values, 'user_dn_search_filter', /%s/),
      attributes: listed(values('user_dn_attributes'), ','),
    };
    const hasGroups = values('group_search_filter') !== '' || values('group_search_base_dn') !== '';
    this.#groups = hasGroups
      ? {
          bases: listed(needed(values, 'group_search_base_dn'), ';'),
          filter: needed(values, 'group_search_filter', /%[sd]/),
        }
      : { bases: [], filter: '' };
  }

  /** Also throws login-throttled. */
  async identify({ name, password, address }: Login): Promise<ExternalIdentity> {
    // A directory treats a bind without a password as anonymous, and accepts it.
    if (name === '' || password === '') refuseExternalUser('A user name and a password are required');
    if ([name, password].some((text) => Buffer.byteLength(text) > LOGIN_BYTES_MAX))
      refuseExternalUser(`A user name or password must not exceed ${LOGIN_BYTES_MAX} bytes`);
    const { clock } = this;
    const [user, startedMs] = [folded(name), clock.now()];
    return this.#logins.run(async () => {
      if (clock.now() - startedMs > SOURCE_MS) throw tooManyLogins();
      if (address === undefined) return this.#logIn(name, password);
      // Checked in the slot, so that waiting attempts see the failures of those before them.
      this.#attempts.check(user, address, clock.now());
      try {
        const who = await this.#logIn(name, password);
        this.#attempts.succeeded(user, address);
        return who;
      } catch (error) {
        if (error instanceof WrongLogin) this.#attempts.failed(user, address, clock.now());
        throw error;
      }
    });
  }

  #logIn(name: string, password: string): Promise<ExternalIdentity> {
    return this.#ask(async (client) => {
      const user = await this.#userCalled(client, name);
      if (typeof user === 'string') throw new WrongLogin(user);
      await logIn(client, user, password);
      // The user may lack permission to search for groups.
      await stillThere(client).bind(...this.#lookupBind);
      return this.#vouch(client, name, user);
    });
  }

  /** Like `identify`, without a password. Returns undefined if the user is not found. */
  lookUp(name: string): Promise<ExternalIdentity | undefined> {
    return this.#ask(async (client) => {
      const user = await this.#userCalled(client, name);
      return typeof user === 'string' ? undefined : this.#vouch(client, name, user);
    });
  }

  /** The normalized DN of a user, by login name or DN; undefined if the user is not found. */
  userNamed(name: string): Promise<string | undefined> {
    return this.#ask(async (client) => {
      if (this.isUser(name)) return entryAt(client, name);
      const user = await this.#userCalled(client, name);
      return typeof user === 'string' ? undefined : user.name;
    });
  }

  /** The same for a group, by DN. */
  async groupNamed(name: string): Promise<string | undefined> {
    return this.isGroup(name) ? this.#ask((client) => entryAt(client, name)) : undefined;
  }

  /** Whether the entry of a user still exists and matches the user filter. */
  hasUser(written: string): Promise<boolean> {
    const filter = this.#users.filter.replaceAll('%s', '*');
    return this.#ask(async (client) => (await entryAt(client, written, filter)) !== undefined);
  }

  /** The groups of a user, by login name and DN. */
  groupsOf(name: string, written: string): Promise<readonly string[]> {
    return this.#ask(async (client) =>
      (await search(client, this.#groups, { name, written })).map((group) => group.name),
    );
  }

  isUser(name: string): boolean {
    return this.#users.bases.some((base) => isWithin(name, base));
  }

  isGroup(name: string): boolean {
    return this.#groups.bases.some((base) => isWithin(name, base));
  }

  /** Throws outsider-refused if the server cannot be searched with these settings. */
  async check(): Promise<void> {
    await this.#ask(async (client) => {
      for (const base of [...this.#users.bases, ...this.#groups.bases])
        if ((await entryAt(client, base)) === undefined) throw new Error(`the base DN ${base} does not exist`);
    });
  }

  /** Throws outsider-refused unless some user base DN is visible: otherwise every user would seem to have left. */
  async checkUsersVisible(): Promise<void> {
    await this.#ask(async (client) => {
      for (const base of this.#users.bases) if ((await entryAt(client, base)) !== undefined) return;
      throw new Error(`no user base DN exists: ${this.#users.bases.join('; ')}`);
    });
  }

  /** Returns the user's entry, or the reason why there is no unique match. */
  async #userCalled(client: Client, name: string): Promise<Entry | string> {
    const found = await search(client, this.#users, { name });
    const [user] = found;
    return user !== undefined && found.length === 1
      ? user
      : `${found.length} directory entries match the user name ${JSON.stringify(name)}`;
  }

  async #vouch(client: Client, name: string, user: Entry): Promise<ExternalIdentity> {
    const groups = await search(client, this.#groups, { name, written: user.written });
    return {
      user: user.name,
      claims: {
        ldapUser: user.name,
        ldapActualUser: user.written,
        ldapUsername: name,
        ...Object.fromEntries(user.attributes.map(([key, values]) => [`ldapAttrib_${key}`, values])),
      },
      groups: groups.map((group) => group.name),
    };
  }

  /** Uses one connection per operation, so that the binds of different users do not interfere. */
  async #ask<T>(work: (client: Client) => Promise<T>): Promise<T> {
    const { Client: LdapClient } = await import('ldapts');
    let client: Client | undefined;
    let isOver = false;
    const answer = async (): Promise<T> => {
      let failure: unknown = new Error(`no SRV record found for ${this.#address}`);
      const isPlain = this.#scheme === 'ldap' && !this.#startsTls;
      const ca = isPlain ? undefined : await trusted(this.authorities);
      for (const address of await this.#addresses()) {
        if (isOver) break;
        const tls = { ...this.#tlsFor(hostOf(address)), ...(ca && { ca }) };
        client?.unbind().catch(() => undefined);
        client = new LdapClient({
          url: `${this.#scheme}://${address}`,
          timeout: SOURCE_MS,
          connectTimeout: SOURCE_MS,
          ...(this.#scheme === 'ldaps' && { tlsOptions: tls }),
        });
        try {
          if (this.#startsTls) await client.startTLS({ ...tls, host: hostOf(address) });
          await client.bind(...this.#lookupBind);
        } catch (error) {
          failure = error;
          continue;
        }
        return work(client);
      }
      throw failure;
    };
    try {
      return await inTime(answer(), () => new Error(`no response within ${SOURCE_MS} ms`));
    } catch (error) {
      if (error instanceof StorageError) throw error;
      return refuseExternalUser('The LDAP server is unreachable or returned an error; retry later', error);
    } finally {
      isOver = true;
      client?.unbind().catch(() => undefined);
    }
  }

  /** With an SRV record, a certificate may name the host in the record or the configured domain (RFC 6125). */
  #tlsFor(host: string): ConnectionOptions {
    return {
      rejectUnauthorized: this.#verifiesTls,
      ...(isIP(host) === 0 && { servername: host }),
      checkServerIdentity: (_, certificate) => {
        const mismatch = checkServerIdentity(host, certificate);
        return mismatch && checkServerIdentity(hostOf(this.#address), certificate) && mismatch;
      },
    };
  }

  async #addresses(): Promise<readonly string[]> {
    if (this.#srv === '') return [/:\d+$/.test(this.#address) ? this.#address : `${this.#address}:636`];
    const found = await this.resolve(this.#srv === 'on' ? this.#address : `_${this.#srv}._tcp.${this.#address}`);
    return found.sort((one, other) => one.priority - other.priority).map(({ name, port }) => `${name}:${port}`);
  }
}

/** After a disconnect, the client would reconnect automatically: without TLS, or anonymously. */
function stillThere(client: Client): Client {
  if (!client.isConnected) throw new Error('the LDAP server closed the connection');
  return client;
}

async function logIn(client: Client, user: Entry, password: string): Promise<void> {
  const { ResultCodeError } = await import('ldapts');
  try {
    await stillThere(client).bind(user.written, password);
  } catch (error) {
    if (error instanceof ResultCodeError) throw new WrongLogin(`the bind failed for ${user.written}: ${error.name}`);
    throw error;
  }
}

/** The normalized DN of an entry, if it exists. */
async function entryAt(client: Client, name: string, filter = '(objectClass=*)'): Promise<string | undefined> {
  const ldap = await import('ldapts');
  try {
    const { searchEntries } = await stillThere(client).search(name, {
      scope: 'base',
      filter: parseFilter(ldap, filter),
      attributes: NO_ATTRIBUTES,
    });
    return normalName(searchEntries[0]?.dn ?? '');
  } catch (error) {
    if (error instanceof ldap.NoSuchObjectError) return undefined;
    throw error;
  }
}

async function search(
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
    for (const { dn, ...values } of searchEntries) {
      const kept = normalName(dn);
      if (kept === undefined) throw new Error(`${dn} is not a valid DN`);
      const texts = Object.entries(values).map(([key, value]) => [key, [value].flat().map(String)] as const);
      found.push({ name: kept, written: dn, attributes: texts.filter(([, list]) => list.length > 0) });
    }
  }
  return found;
}

/** Does not reveal whether the name or the password was wrong. */
class WrongLogin extends StorageError {
  constructor(reason: string) {
    super('outsider-refused', 'The user name or password is incorrect', { cause: reason });
  }
}

function tooManyLogins(): StorageError {
  return new StorageError('login-throttled', 'Too many LDAP logins are in progress. Try again later.');
}

/** Throws a UsageError if the setting is missing or does not match the pattern. */
function needed(values: Values, name: string, pattern = /./): string {
  const value = values(name);
  if (!pattern.test(value))
    throw new UsageError(
      `${name} ${value === '' ? 'is missing' : `must contain ${pattern.source.replace('%[sd]', '%s or %d')}`}`,
    );
  return value;
}

const listed = (text: string, separator: string): readonly string[] =>
  text
    .split(separator)
    .map((item) => item.trim())
    .filter((item) => item !== '');

const hostOf = (address: string): string => address.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
