/**
 * LDAP authentication: a successful bind authenticates the user, and the directory supplies the groups. In this file,
 * `written` is a user's DN as the directory returns it, without normalization.
 */
import { resolveSrv } from 'node:dns/promises';
import { isIP } from 'node:net';
import { checkServerIdentity, type ConnectionOptions } from 'node:tls';
import type { Client } from 'ldapts';
import { Slots, StorageError, UsageError, type Clock } from '../../../shared/base/index.js';
import { trusted } from '../../../shared/net/index.js';
import { isInSubtree } from '../../../shared/policy/index.js';
import { ldapNameClaims } from '../accounts/session-token.js';
import { entryAt, loginNames, search, stillThere, type Entry, type Search } from './ldap-search.js';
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
  /** The client's address. After several failed logins of a user from one address, further attempts are throttled. */
  readonly address?: string;
}

/** Limits concurrent logins: each opens a connection to the directory, and anyone can request one. */
const LOGINS_AT_ONCE = 8;
const LOGINS_WAITING_MAX = 256;
/** The longest user name or password. */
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

  /**
   * Verifies a user name and password. Throws outsider-refused if that fails, and login-throttled after too many
   * failures or while too many logins are in progress.
   */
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
      // Check after waiting for a free slot, so that an attempt sees the failures of those that ran before it.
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
      // Bind as the lookup account again, because the user may lack permission to search for groups.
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

  /** Like `lookUp`, by login name or DN. */
  find(name: string): Promise<ExternalIdentity | undefined> {
    if (!this.isUser(name)) return this.lookUp(name);
    return this.#ask(async (client) => {
      const user = await entryAt(client, name, this.#users);
      return user && this.#vouch(client, undefined, user);
    });
  }

  /** The normalized DN of a user, by login name or DN; undefined if the user is not found. */
  userNamed(name: string): Promise<string | undefined> {
    return this.#ask(async (client) => {
      if (this.isUser(name)) return (await entryAt(client, name))?.name;
      const user = await this.#userCalled(client, name);
      return typeof user === 'string' ? undefined : user.name;
    });
  }

  /** The normalized DN of a group; undefined if the group is not found. */
  async groupNamed(name: string): Promise<string | undefined> {
    return this.isGroup(name) ? (await this.#ask((client) => entryAt(client, name)))?.name : undefined;
  }

  /** Whether the entry of a user still exists and matches the user filter. */
  hasUser(written: string): Promise<boolean> {
    return this.#ask(async (client) => (await entryAt(client, written, this.#users)) !== undefined);
  }

  /** The groups of a user, by login name and DN. */
  groupsOf(name: string, written: string): Promise<readonly string[]> {
    return this.#ask(async (client) =>
      this.#groupsOf(client, await loginNames(client, this.#users, written, name), written),
    );
  }

  /**
   * The login names of a user, the canonical one first; none if the user is no longer in the directory.
   *
   * @param typed the login name that is stored with the user's credentials
   */
  namesOf(typed: string | undefined, written: string): Promise<readonly string[]> {
    return this.#ask(async (client) =>
      (await entryAt(client, written)) ? loginNames(client, this.#users, written, typed) : [],
    );
  }

  isUser(name: string): boolean {
    return this.#users.bases.some((base) => isInSubtree(name, base));
  }

  isGroup(name: string): boolean {
    return this.#groups.bases.some((base) => isInSubtree(name, base));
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

  /** A group can list a member by any of their login names. */
  async #groupsOf(client: Client, names: readonly string[], written: string): Promise<readonly string[]> {
    const groups = new Set<string>();
    for (const name of this.#groups.filter.includes('%s') ? names : [''])
      for (const group of await search(client, this.#groups, { name, written })) groups.add(group.name);
    return [...groups];
  }

  async #vouch(client: Client, typed: string | undefined, user: Entry): Promise<ExternalIdentity> {
    const names = await loginNames(client, this.#users, user.written, typed);
    if (names.length === 0)
      refuseExternalUser(`The directory shows no unique login name for ${user.written}; specify the login name`);
    return {
      user: user.name,
      claims: {
        ldapUser: user.name,
        ldapActualUser: user.written,
        ...ldapNameClaims(names),
        ...Object.fromEntries(user.attributes.map(([key, values]) => [`ldapAttrib_${key}`, values])),
      },
      groups: await this.#groupsOf(client, names, user.written),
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

async function logIn(client: Client, user: Entry, password: string): Promise<void> {
  const { ResultCodeError } = await import('ldapts');
  try {
    await stillThere(client).bind(user.written, password);
  } catch (error) {
    if (error instanceof ResultCodeError) throw new WrongLogin(`the bind failed for ${user.written}: ${error.name}`);
    throw error;
  }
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
