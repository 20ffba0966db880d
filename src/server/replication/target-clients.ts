/**
 * S3 clients for the remote targets of replication. They share one connection pool. The S3 client module is imported
 * only when the first client is needed.
 */
import { SENDER_HEADER } from '../../shared/bucket/index.js';
import { isolatedError } from '../../shared/base/index.js';
import type { S3, Transport } from '../../shared/client/index.js';
import { SITE_ACCESS_KEY } from '../iam/index.js';
import { targetUrl, type RemoteTarget } from './targets.js';

/**
 * The name by which this server identifies itself to its peers in site replication. The instance ID is new with each
 * start, so a server that runs on a copy of the drives has a different name, although its deployment ID is the same.
 */
export const senderName = (ids: { readonly deploymentId: string; readonly instanceId: string }): string =>
  `${ids.deploymentId}/${ids.instanceId}`;

export class TargetClients {
  readonly #clients = new WeakMap<RemoteTarget, S3>();
  #transport: Transport | undefined;

  /** @param authorities PEM certificates that are trusted in addition to the system's */
  constructor(
    private readonly authorities: readonly string[],
    private readonly sender: string,
    private readonly isIsolated: boolean = false,
  ) {}

  async of(target: RemoteTarget): Promise<S3> {
    if (this.isIsolated) throw isolatedError('contact replication targets');
    const known = this.#clients.get(target);
    if (known !== undefined) return known;
    const client = await import('../../shared/client/index.js');
    this.#transport ??= new client.Transport({ authorities: this.authorities });
    const { accessKey, secretKey, sessionToken } = target.credentials;
    const path = target.path === 'on' || target.path === 'off' ? target.path : 'auto';
    const s3 = new client.S3(
      {
        name: target.endpoint,
        url: targetUrl(target),
        accessKey,
        secretKey,
        sessionToken: sessionToken || undefined,
        api: 's3v4',
        path,
        source: 'remote target',
      },
      accessKey === SITE_ACCESS_KEY ? { headers: { [SENDER_HEADER]: this.sender } } : {},
      this.#transport,
    );
    if (target.region) s3.setRegion(target.targetbucket, target.region);
    this.#clients.set(target, s3);
    return s3;
  }

  close(): void {
    this.#transport?.close();
  }
}
