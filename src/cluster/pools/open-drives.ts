/** The drives of one pool as they were given: opened, asked what they are, and opened anew where another disk is in the place of one. */
import { assert, type Log } from '../../base/index.js';
import type { Drive } from '../../drive/index.js';
import { requestFormat, isEmptyDrive } from '../identity/drive-format.js';
import type { FormatResponse, PoolFormat } from '../identity/pool-format.js';
import type { DriveEndpoint } from '../layout/endpoints.js';
import type { NodeAddress } from '../layout/node-addresses.js';

export interface DriveAccess {
  /** Opens a drive, without an identity. A guest only looks at what is there, beside the one that serves. */
  readonly openDrive: (endpoint: DriveEndpoint, options: { readonly isGuest: boolean }) => Drive;
  /** Where drives are on several nodes: false for a node that does not answer. */
  readonly isReachable?: (node: NodeAddress) => boolean;
  readonly log: Log;
}

/** A drive that answers within this needs no words. */
const SILENT_MS = 3000;

export class OpenDrives {
  readonly #drives: Drive[];

  constructor(
    private readonly endpoints: readonly DriveEndpoint[],
    private readonly access: DriveAccess,
  ) {
    this.#drives = endpoints.map((endpoint) => access.openDrive(endpoint, { isGuest: false }));
  }

  /** By position in the arguments. */
  get all(): readonly Drive[] {
    return this.#drives;
  }

  /** What each drive is, by position. Never rejects, and waits for drives that are slow to answer. */
  async ask(): Promise<FormatResponse[]> {
    const answers = await Promise.all(
      this.#drives.map(async (drive, position) => this.#unreachable(position) ?? this.#askPatiently(drive, position)),
    );
    if (!answers.some((answer) => answer.kind === 'unformatted')) return answers;
    // Only drives without any bucket can be those of a first formatting that was interrupted, or is under way.
    return Promise.all(
      answers.map(async (answer, position) => {
        const drive = this.#drives[position];
        return answer.kind === 'formatted' && drive !== undefined
          ? { ...answer, isEmpty: await isEmptyDrive(drive) }
          : answer;
      }),
    );
  }

  /** The same while the pool is served: a drive that is well in its place is not opened anew. */
  askAgain(format: PoolFormat): Promise<FormatResponse[]> {
    return Promise.all(this.#drives.map((drive, position) => this.#askOneAgain(drive, position, format)));
  }

  /** A drive with an identity refuses whatever is mounted in its place; one opened anew can look. */
  async withFresh<T>(position: number, work: (drive: Drive) => Promise<T>): Promise<T> {
    const drive = this.#open(position, true);
    try {
      return await work(drive);
    } finally {
      await drive.close();
    }
  }

  /**
   * Another disk is in the place of a drive. Whoever has the drive in hand must neither get nor change what is there now, so it is closed;
   * what was being written to either disk is then as after a crash.
   */
  async replace(position: number): Promise<Drive> {
    await this.#drives[position]?.close();
    return (this.#drives[position] = this.#open(position, false));
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#drives.map((drive) => drive.close()));
  }

  #open(position: number, isGuest: boolean): Drive {
    const endpoint = this.endpoints[position];
    assert(endpoint !== undefined, 'a drive position is within the layout');
    return this.access.openDrive(endpoint, { isGuest });
  }

  /** A drive that hangs or spins up keeps the start waiting: somebody may be looking on. */
  async #askPatiently(drive: Drive, position: number): Promise<FormatResponse> {
    const timer = setTimeout(
      () => this.access.log.info(`waiting for drive ${drive.endpoint} to respond`, { drive: drive.endpoint }),
      SILENT_MS,
    );
    try {
      return await (drive.id === undefined ? requestFormat(drive) : this.withFresh(position, requestFormat));
    } finally {
      clearTimeout(timer);
    }
  }

  async #askOneAgain(drive: Drive, position: number, format: PoolFormat): Promise<FormatResponse> {
    const unreachable = this.#unreachable(position);
    if (unreachable !== undefined) return unreachable;
    if (drive.id === undefined) return requestFormat(drive);
    try {
      const { isRootDevice } = await drive.info();
      if (drive.state === 'online')
        return { kind: 'formatted', format, driveId: drive.id, isEmpty: false, isRootDevice };
    } catch (error) {
      // It may hang, and whatever looks at it anew would hang as well: it says itself when it is well again.
      if (drive.state === 'faulty')
        return { kind: 'offline', reason: error instanceof Error ? error.message : String(error) };
    }
    return this.withFresh(position, requestFormat);
  }

  /** The answer of a drive whose node does not answer. */
  #unreachable(position: number): FormatResponse | undefined {
    const node = this.endpoints[position]?.node;
    if (node === undefined || node.isThisNode || this.access.isReachable?.(node) !== false) return undefined;
    return { kind: 'offline', reason: `node ${node.name} is not responding` };
  }
}
