/** S3 clients for remote targets, over one pool of connections. The client code is loaded with the first of them. */
import { isolatedError } from '../../shared/base/index.js';
import type { S3, Transport } from '../../shared/client/index.js';
import { targetUrl, type RemoteTarget } from './targets.js';

export class TargetClients {
  readonly #clients = new WeakMap<RemoteTarget, S3>();
  #transport: Transport | undefined;

  /** @param authorities PEM certificates that are trusted in addition to the system's */
  constructor(
    private readonly authorities: readonly string[],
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
      {},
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
