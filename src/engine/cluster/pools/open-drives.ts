/** Opens the drives of one pool, reads their formats, and reopens a drive whose disk was replaced. */
import { assert, errorMessage, type Log } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import { requestFormat, isEmptyDrive } from '../identity/drive-format.js';
import type { FormatResponse, PoolFormat } from '../identity/pool-format.js';
import type { DriveEndpoint } from '../layout/endpoints.js';
import type { NodeAddress } from '../layout/node-addresses.js';

export interface DriveAccess {
  /**
   * Opens a `Drive` that is not yet bound to a drive ID from format.json. With `isGuest`, the instance is temporary and
   * exists in addition to the one that serves requests.
   */
  readonly openDrive: (endpoint: DriveEndpoint, options: { readonly isGuest: boolean }) => Drive;
  /** In a cluster: false for a node that does not respond. */
  readonly isReachable?: (node: NodeAddress) => boolean;
  /**
   * If an operator has taken the drive offline, returns the reason for use in messages. The drive's path must not be
   * accessed then. Returns undefined for any other drive.
   */
  readonly offlineReason?: (endpoint: DriveEndpoint) => string | undefined;
  readonly log: Log;
}

/** Nothing is logged for a drive that responds within this time. */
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

  /** Reads each drive's format, by position. Never rejects, and waits for slow drives. */
  async readFormats(): Promise<FormatResponse[]> {
    const answers = await Promise.all(
      this.#drives.map((drive, position) => this.#ask(position, () => this.#askPatiently(drive, position))),
    );
    if (!answers.some((answer) => answer.kind === 'unformatted')) return answers;
    // Some drives are unformatted, so find out whether the formatted ones are empty. If they all are, the pool's first
    // formatting was interrupted or is still in progress, and the unformatted drives are not replacements.
    return Promise.all(
      answers.map(async (answer, position) => {
        const drive = this.#drives[position];
        return answer.kind === 'formatted' && drive !== undefined
          ? { ...answer, isEmpty: await isEmptyDrive(drive) }
          : answer;
      }),
    );
  }

  /** Like `readFormats`, for a running pool. The format.json of a drive that is online is not read again. */
  rereadFormats(format: PoolFormat): Promise<FormatResponse[]> {
    return Promise.all(
      this.#drives.map((drive, position) => this.#ask(position, () => this.#askOneAgain(drive, position, format))),
    );
  }

  /**
   * Runs `work` on a temporary `Drive` instance for the same path. The regular instance, once bound to a drive ID,
   * rejects calls if another disk is mounted at its path, so it cannot be used to inspect or format that disk.
   */
  async withFresh<T>(position: number, work: (drive: Drive) => Promise<T>): Promise<T> {
    const drive = this.#open(position, true);
    try {
      return await work(drive);
    } finally {
      await drive.close();
    }
  }

  /**
   * Reopens a drive whose disk was replaced. The old instance is closed so that its users cannot read or change the new
   * disk. Writes in progress on either disk end as in a crash.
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

  /** Logs when a drive that hangs or is spinning up delays startup, since an operator may be watching. */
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
    if (drive.id === undefined) return requestFormat(drive);
    try {
      const { isRootDevice } = await drive.info();
      if (drive.state === 'online')
        return { kind: 'formatted', format, driveId: drive.id, isEmpty: false, isRootDevice };
    } catch (error) {
      // The drive may be hung, and reopening it would hang too. Its `state` changes by itself once it recovers.
      if (drive.state === 'faulty') return { kind: 'offline', reason: errorMessage(error) };
    }
    return this.withFresh(position, requestFormat);
  }

  async #ask(position: number, ask: () => Promise<FormatResponse>): Promise<FormatResponse> {
    const response = this.#takenOffline(position) ?? this.#unreachable(position) ?? (await ask());
    // Check again: a drive that was taken offline during the request would look like a missing directory.
    return this.#takenOffline(position) ?? response;
  }

  #takenOffline(position: number): FormatResponse | undefined {
    const endpoint = this.endpoints[position];
    const reason = endpoint && this.access.offlineReason?.(endpoint);
    return reason === undefined ? undefined : { kind: 'offline', reason };
  }

  isTakenOffline(position: number): boolean {
    return this.#takenOffline(position) !== undefined;
  }

  /** The response for a drive whose node is unreachable. */
  #unreachable(position: number): FormatResponse | undefined {
    const node = this.endpoints[position]?.node;
    if (node === undefined || node.isThisNode || this.access.isReachable?.(node) !== false) return undefined;
    return { kind: 'offline', reason: `node ${node.name} is not responding` };
  }
}
