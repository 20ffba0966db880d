/**
 * A drive of another node, as a request worker of this node uses it. A request worker is an additional process that
 * serves S3 requests. Object reads and writes use the worker's own (direct) connection to the drive's node. The drive's
 * state and all other calls go through this node's main process. So do reads and writes while the direct connection is
 * down, so that a worker can use every drive that its node reports as online.
 */
import type { CommitOptions, DataReader, ShardWriter, StageResult, WalkEntry, WalkOptions } from './drive.js';
import { RemoteDrive, type RemoteDriveOptions } from './remote/remote-drive.js';

interface PeerDriveOptions extends RemoteDriveOptions {
  /** The worker's own connection to the drive's node, and the drive's path there. `peer` can change. */
  readonly direct: Pick<RemoteDriveOptions, 'peer' | 'path'>;
}

/** Interval at which a drive that is unavailable over the direct connection is attached again. */
const REATTACH_MS = 1000;

export class PeerDrive extends RemoteDrive {
  readonly #options: PeerDriveOptions;
  #direct: RemoteDrive;
  #directPeer: RemoteDriveOptions['peer'];
  /**
   * For each transaction (write) that has part files, the direct drive that wrote them, or undefined if they went
   * through the main process. The entry stays until `settle` ends the transaction.
   */
  readonly #routes = new Map<string, RemoteDrive | undefined>();
  #attachedMs = 0;

  constructor(options: PeerDriveOptions) {
    super(options);
    this.#options = options;
    this.#directPeer = options.direct.peer;
    this.#direct = new RemoteDrive({ ...options, ...options.direct });
  }

  override attach(id: string): void {
    super.attach(id);
    this.#attachDirect(id);
  }

  override async close(): Promise<void> {
    await Promise.all([super.close(), this.#direct.close()]);
  }

  override readXlMeta(...args: Parameters<RemoteDrive['readXlMeta']>): Promise<Uint8Array> {
    return this.#route()?.readXlMeta(...args) ?? super.readXlMeta(...args);
  }

  override walk(volume: string, options: WalkOptions): AsyncIterable<WalkEntry[]> {
    return this.#route()?.walk(volume, options) ?? super.walk(volume, options);
  }

  override openData(...args: Parameters<RemoteDrive['openData']>): DataReader {
    return this.#route()?.openData(...args) ?? super.openData(...args);
  }

  override createPart(transaction: string, dataDir: string, partNumber: number): ShardWriter {
    const route = this.#routeOf(transaction);
    this.#routes.set(transaction, route);
    return route?.createPart(transaction, dataDir, partNumber) ?? super.createPart(transaction, dataDir, partNumber);
  }

  override stage(...args: Parameters<RemoteDrive['stage']>): Promise<StageResult> {
    return this.#routeOf(args[0])?.stage(...args) ?? super.stage(...args);
  }

  override commitPart(...args: Parameters<RemoteDrive['commitPart']>): Promise<void> {
    return this.#routeOf(args[0])?.commitPart(...args) ?? super.commitPart(...args);
  }

  /**
   * Commits over whichever connection is available. After `stage`, the drive's node keeps the transaction even if the
   * connection that wrote it closes.
   */
  override commit(transaction: string, options?: CommitOptions): Promise<void> {
    return this.#route()?.commit(transaction, options) ?? super.commit(transaction, options);
  }

  override settle(transaction: string): Promise<void> {
    const route = this.#routeOf(transaction);
    this.#routes.delete(transaction);
    return route?.settle(transaction).catch(() => super.settle(transaction)) ?? super.settle(transaction);
  }

  #routeOf(transaction: string): RemoteDrive | undefined {
    return this.#routes.has(transaction) ? this.#routes.get(transaction) : this.#route();
  }

  /** The direct drive, if it can be used. */
  #route(): RemoteDrive | undefined {
    const { id } = this;
    if (id === undefined) return undefined;
    if (this.#options.direct.peer !== this.#directPeer) this.#replaceDirect(id);
    if (this.#direct.state === 'online') return this.#direct;
    if (performance.now() - this.#attachedMs >= REATTACH_MS) this.#attachDirect(id);
    return undefined;
  }

  /** Transactions and readers keep the previous connection until they end. */
  #replaceDirect(id: string): void {
    const previous = this.#direct;
    if (this.#directPeer.state.kind === 'closed') void previous.close();
    else this.#directPeer.onChange(({ kind }) => kind === 'closed' && void previous.close());
    this.#directPeer = this.#options.direct.peer;
    this.#direct = new RemoteDrive({ ...this.#options, ...this.#options.direct });
    this.#attachDirect(id);
  }

  #attachDirect(id: string): void {
    this.#attachedMs = performance.now();
    this.#direct.attach(id);
  }
}
