/** The base of commands that call a server's admin API. */
import type { Command } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import {
  loadAdmin,
  loadBatchCalls,
  loadConfiguration,
  loadIdentities,
  loadTiers,
  type Admin,
  type BatchCalls,
  type Configuration,
  type Diagnostics,
  type Identities,
  type JobsClient,
  type PeerWait,
  type S3,
  type ServerInfo,
  type TierCalls,
} from '../../../shared/client/index.js';
import { loadFailover, loadKnownNodes, type LocationUse, type RemoteLocation } from '../../operations/index.js';
import { MtsCommand } from '../command/command.js';
import { Failure } from '../command/failure.js';
import { unknownAlias } from '../command/unknown-alias.js';

export interface AdminTarget {
  readonly admin: Admin;
  readonly alias: string;
  /** What follows the alias: `bucket/prefix`, empty for none. */
  readonly path: string;
}

interface RevokingOptions {
  /** Says whether this run takes access away, for a command that does so only sometimes. */
  readonly only?: (identities: Identities) => boolean | Promise<boolean>;
  readonly isDisabling?: boolean;
}

export abstract class AdminCommand<T extends typeof Command = typeof Command> extends MtsCommand<T> {
  readonly noteDisabled = (target: string): void =>
    this.note({ status: 'success', disabled: target }, `${target} stays disabled; add enable=on to enable it.`);

  /**
   * True if a read-only command may switch to another node when the alias's node is down. False for a command whose
   * output is specific to the alias's node, such as that node's metrics.
   */
  protected readonly failsOver: boolean = true;

  /**
   * Returns the positional arguments, as in the base class. If the command is read-only, its only argument is an alias,
   * and the alias's node is down, this also switches to another node of the cluster. `admin heal ALIAS/BUCKET`, for
   * example, changes data and never switches.
   */
  override async given(...limits: [least?: number, most?: number]): Promise<string[]> {
    const given = await super.given(...limits);
    const [first = '', ...more] = given;
    if (this.isReport && this.failsOver && more.length === 0) await this.chooseNode(first.replace(/\/$/, ''));
    return given;
  }

  /**
   * If the alias's current node is down, sends its requests to another node of the cluster and prints a notice. Use
   * this only in read-only commands. Returns true if the node has changed. Does nothing if `name` is not a bare alias.
   */
  protected async chooseNode(name: string): Promise<boolean> {
    const alias = this.session.aliases.find(name);
    const chosen = alias && (await (await loadFailover()).findOtherNode(this.session, alias, this.signal));
    if (alias === undefined || chosen === undefined) return false;
    if (chosen.url !== undefined) this.session.useNode(alias, chosen.url);
    this.sayChoice('node', { alias: name, node: chosen.url }, chosen.notice);
    return chosen.url !== undefined;
  }

  /**
   * The options for a call that waits until MinIO's site replication has delivered a change to the peer sites. They let
   * Ctrl-C end the wait, and print the call's notices.
   */
  protected get peerWait(): PeerWait {
    return { signal: this.signal, notify: (message) => this.note({ type: 'warning', message }, `mts: ${message}`) };
  }

  /** The server of `ALIAS[/BUCKET/PREFIX]`. Throws a Failure for an unknown alias. */
  async target(text: string, use: LocationUse = 'look'): Promise<AdminTarget> {
    const { s3, alias, bucket, key } = this.server(text, use);
    const { Admin: AdminClient } = await loadAdmin();
    const { aliases } = this.session;
    const configured = aliases.find(alias);
    const { rememberNodes } = await loadKnownNodes();
    const onInfo = (info: ServerInfo): void => {
      if (configured !== undefined && configured !== aliases.service) rememberNodes(aliases.dir, configured, info);
    };
    return { admin: new AdminClient(s3, onInfo), alias, path: key === '' ? bucket : `${bucket}/${key}` };
  }

  /** The IAM client for the server that `text` names. */
  async identities(text: string): Promise<Identities> {
    const { s3 } = this.server(text);
    const { Identities: IdentitiesClient } = await loadIdentities();
    return new IdentitiesClient(s3);
  }

  /**
   * Runs a change that takes access away. With MinIO's site replication, a peer site that misses the change would keep
   * granting the access, so the command fails if that may happen.
   */
  protected async revoking(
    text: string,
    change: (identities: Identities) => Promise<void>,
    { only, isDisabling = false }: RevokingOptions = {},
  ): Promise<void> {
    const identities = await this.identities(text);
    const isRevoking = async (): Promise<boolean> => (await only?.(identities)) ?? true;
    await identities.sites.revoking(() => change(identities), { ...this.peerWait, isRevoking, isDisabling });
  }

  /** Tells the user to repeat the command on the peer sites. For changes that MinIO's site replication never sends. */
  protected async warnOfPeers({ sites }: Identities): Promise<void> {
    const { peers } = await sites.reach({ signal: this.signal });
    if (peers.length > 0)
      this.warnOf(`MinIO does not send this change to its peer sites. Repeat the command on ${peers.join(', ')}.`);
  }

  /** The configuration client for the server that `text` names. */
  async configuration(text: string): Promise<Configuration> {
    const { s3 } = this.server(text);
    const { Configuration: ConfigurationClient } = await loadConfiguration();
    return new ConfigurationClient(s3);
  }

  protected async batch(target: string): Promise<BatchCalls> {
    const { BatchCalls: Calls } = await loadBatchCalls();
    return new Calls(this.server(target).s3);
  }

  async jobs(alias: string): Promise<JobsClient> {
    const { admin } = await this.target(alias);
    return new (await loadAdmin()).JobsClient(admin.s3);
  }

  protected async tiers(target: string): Promise<TierCalls> {
    const { TierCalls: Calls } = await loadTiers();
    return new Calls(this.server(target).s3);
  }

  protected async diagnostics(target: string): Promise<Diagnostics> {
    const [{ admin }, { Diagnostics: Client }] = await Promise.all([this.target(target), loadAdmin()]);
    return new Client(admin.s3, this.signal);
  }

  /**
   * The S3 client for `ALIAS`. Refuses `ALIAS/BUCKET`, because the user would expect the command to affect only that
   * bucket.
   */
  protected wholeServer(text: string): S3 {
    const { s3, alias, bucket } = this.server(text);
    if (bucket !== '')
      throw new UsageError(`mts ${this.words} applies to a whole server.`, `Specify only the alias: ${alias}.`);
    return s3;
  }

  protected server(text: string, use: LocationUse = 'look'): RemoteLocation {
    const location = this.location(text, use);
    if (location.kind === 'remote') return location;
    const { message } = unknownAlias(text.split('/')[0] ?? '');
    throw new Failure('Unable to initialize admin connection.', new Error(message));
  }
}
