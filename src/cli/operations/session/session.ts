/** One run of a command: its aliases, one connection pool, and the S3 clients made so far. */
import { realpathSync } from 'node:fs';
import { getOrInsert } from '../../../shared/base/index.js';
import { S3, Transport, type Alias, type S3Options } from '../../../shared/client/index.js';
import { IS_WINDOWS, resolve, typedPath, withSlashes } from '../../../shared/platform/index.js';
import { AliasConfig, settingsFolders } from './alias-config.js';
import type { LocalService } from './local-service.js';
import { refuseForeignSyntax, refuseUnsafeTarget, type LocationUse } from './location-guard.js';
import type { Location } from '../transfer/location.js';

export interface SessionOptions extends S3Options {
  readonly configDir: string;
}

export class Session {
  readonly aliases: AliasConfig;
  readonly #options: SessionOptions;
  readonly #transport: Transport;
  readonly #clients = new Map<string, S3>();
  #service: { readonly found: LocalService; readonly transport: Transport } | undefined;

  constructor(options: SessionOptions) {
    this.#options = { ...options, settingsFolders: settingsFolders(options.configDir) };
    this.aliases = new AliasConfig(options.configDir);
    this.#transport = new Transport(this.#options);
  }

  /** The client of an alias; the same one for the same alias. */
  s3(alias: Alias): S3 {
    return getOrInsert(this.#clients, alias.name, () => this.s3Of(alias));
  }

  /** A client for credentials that are not stored as an alias. */
  s3Of(alias: Alias, transport?: Transport): S3 {
    const shared = (this.serviceOf(alias) && this.#service?.transport) ?? this.#transport;
    return new S3(alias, this.#options, transport ?? shared);
  }

  /** Creates a separate connection pool with the settings for this alias. The caller closes it. */
  newTransport(alias: Alias): Transport {
    return this.#transportFor(this.serviceOf(alias));
  }

  /** Creates a transport. If `service` (this machine's mts or MinIO service) is given, its CAs are trusted too. */
  #transportFor(service: LocalService | undefined): Transport {
    return new Transport({ ...this.#options, ...(service && { authorities: service.authorities }) });
  }

  /** Sends the later requests for an alias to another node. */
  useNode(alias: Alias, url: string): void {
    this.#clients.set(alias.name, this.s3Of({ ...alias, url }));
  }

  /**
   * Reads the environment file of this machine's mts or MinIO service, and defines the alias `@here` from it. Undefined
   * if there is no such file; throws a UsageError if it is invalid.
   */
  async loadService(): Promise<LocalService | undefined> {
    const found = this.#service?.found ?? (await (await import('./local-service.js')).findLocalService());
    if (found === undefined) return undefined;
    this.#service ??= { found, transport: this.#transportFor(found) };
    this.aliases.service = this.#service.found.alias;
    return this.#service.found;
  }

  /** This machine's mts or MinIO service if the alias is `@here` (see `loadService`), and otherwise undefined. */
  serviceOf({ name }: Alias): LocalService | undefined {
    return name === this.aliases.service?.name ? this.#service?.found : undefined;
  }

  /**
   * `ALIAS/BUCKET/PREFIX` when the first element is a known alias, a local path otherwise. On Windows `\` is a slash too.
   * Throws UsageError if the path is unsafe for `use`.
   */
  location(text: string, use: LocationUse, isDangerous = false): Location {
    const location = this.#parse(text, use);
    if (location.kind === 'local') refuseForeignSyntax(text, use, (name) => this.aliases.find(name) !== undefined);
    refuseUnsafeTarget(location, use, isDangerous);
    return location;
  }

  #parse(text: string, use: LocationUse): Location {
    const slashed = withSlashes(text);
    const [name = '', ...rest] = slashed.split('/');
    const alias = this.aliases.find(name);
    if (alias === undefined) return { kind: 'local', text: withRealParents(typedPath(text)) };
    // With S=s/, `$S/b` becomes `s//b`, which mc treats as `s/b`. Do the same for read-only commands.
    if (use === 'look' && rest[0] === '' && rest.length > 1)
      return this.#parse([name, ...rest.slice(1)].join('/'), use);
    const [bucket = '', ...key] = rest;
    return { kind: 'remote', text: slashed, alias: name, s3: this.s3(alias), bucket, key: key.join('/') };
  }

  close(): void {
    this.#transport.close();
    this.#service?.transport.close();
  }
}

/**
 * Resolves the path up to its last `..`. For the operating system, `link/..` is the parent of the link's destination,
 * but `path.join` would shorten it to the directory that contains the link.
 */
function withRealParents(text: string): string {
  const [, head, rest = ''] = /^(.+\/\.\.)(\/.*)?$/s.exec(text) ?? [];
  if (head === undefined || IS_WINDOWS) return text;
  const real = realpathSync.native(head);
  return real === resolve(head) ? text : real + rest;
}
