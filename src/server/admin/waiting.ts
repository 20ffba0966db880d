/**
 * The admin API of a node that cannot start yet, because it waits for other nodes or drives. It serves `info`, and
 * `inspect-data` for format.json and object metadata, which the command `mts format rebuild` compares across drives.
 * Both calls use the drives that the last attempt to start found, and change nothing. It also serves `mts drive
 * online`, because an operator may have taken offline the drive that the node waits for.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { StorageError, type Clock, type Random } from '../../shared/base/index.js';
import type { ClusterLayout, WaitingDrive, WaitingState } from '../../engine/cluster/index.js';
import { SYSTEM_VOLUME } from '../../shared/format/index.js';
import { Authority, type RootSettings } from '../iam/index.js';
import type { Peer } from '../../shared/net/index.js';
import { createAuthenticator } from '../s3/index.js';
import { inspectDrives } from './calls/inspect.js';
import { endMaintenance } from './calls/maintenance.js';
import { describeError, invalidArgument } from './errors.js';
import { withTakenOffline, type MaintenanceNodes } from './maintenance-nodes.js';
import { DRIVE_STATES, type DriveReport } from './node-report.js';
import { nanoseconds, wireDrive, wireTime } from './drive-json.js';

export interface WaitingApiOptions {
  readonly root: RootSettings;
  readonly layout: ClusterLayout;
  readonly peers: readonly Pick<Peer, 'node' | 'state'>[];
  readonly maintenance: MaintenanceNodes;
  readonly version: string;
  readonly certificateExpiresMs?: number | undefined;
  readonly clock: Clock;
  readonly random: Random;
}

const FORMAT_FILE = 'format.json';
const OBJECT_METADATA = /\/xl\.(?:meta|json)$/;

export class WaitingApi {
  readonly #authenticate: ReturnType<typeof createAuthenticator>;

  constructor(private readonly options: WaitingApiOptions) {
    const { root, clock } = options;
    // Users and access keys are stored on the drives, so only the root user is known.
    const identities = { directory: unread, ready: unread, look: unread, learn: unread, keep: unread };
    this.#authenticate = createAuthenticator(new Authority(root, identities, clock, unread), clock);
  }

  /**
   * Serves the request and returns true. Returns false, with the request untouched, for a call that only a started
   * server can serve.
   */
  handle(message: IncomingMessage, response: ServerResponse, state: WaitingState): boolean {
    const call = callOf(message);
    if (call !== undefined) void this.#respond(call, message, response, state);
    return call !== undefined;
  }

  /** Never rejects. */
  async #respond(call: Call, message: IncomingMessage, response: ServerResponse, state: WaitingState): Promise<void> {
    const send = (status: number, contentType: string, body: Uint8Array | string): void => {
      message.resume();
      response.setHeader('Connection', 'close');
      response.writeHead(status, { 'Content-Type': contentType, 'Content-Length': Buffer.byteLength(body) }).end(body);
    };
    try {
      await this.#authenticate(message, response);
      if (call === 'info') return send(200, 'application/json', JSON.stringify(this.#info(state)));
      if ('online' in call) return send(200, 'application/json', JSON.stringify(await this.#bringOnline(call)));
      const drives = state.drives.map(({ drive, endpoint }) => drive ?? { endpoint: endpoint.name, readFile: offline });
      const { bytes, contentType } = await inspectDrives(drives, call.volume, call.file, this.options.random);
      send(200, contentType, bytes);
    } catch (error) {
      const { code, status, text } = describeError(error, message.method);
      send(status, 'application/json', JSON.stringify({ Code: code, Message: text }));
    }
  }

  #bringOnline({ online: name, isDryRun }: OnlineCall): Promise<object> {
    const { maintenance } = this.options;
    if (!maintenance.drives.includes(name)) throw invalidArgument(`The cluster has no drive "${name.slice(0, 300)}".`);
    return endMaintenance(maintenance, { kind: 'drive', name }, isDryRun);
  }

  #info({ drives, parity, obstacles, waitedMs }: WaitingState): object {
    const { layout, peers, version, certificateExpiresMs } = this.options;
    const { view } = this.options.maintenance;
    const missing = new Map(
      peers.flatMap(({ node, state }) => (state.kind === 'connected' ? [] : [[node, state] as const])),
    );
    const usable = drives.filter(({ condition }) => condition === 'ok');
    const uncounted = { count: 0, error: 'the server has not started yet' };
    return {
      mode: 'initializing',
      deploymentID: usable[0]?.deploymentId,
      objects: uncounted,
      backend: {
        backendType: 'Erasure',
        onlineDisks: usable.length,
        offlineDisks: drives.length - usable.length,
        standardSCParity: parity,
        totalSets: layout.pools.map((pool) => pool.drives.length / pool.setSize),
        totalDrivesPerSet: layout.pools.map(({ setSize }) => setSize),
      },
      servers: layout.nodes.map(({ name, isThisNode }) => {
        const own = drives.filter(({ endpoint }) => endpoint.node?.name === name);
        const { reason, clockOffsetMs } = missing.get(name) ?? {};
        return {
          endpoint: name,
          state: isThisNode ? 'initializing' : missing.has(name) ? 'offline' : 'online',
          ...(isThisNode && { version, uptime: Math.floor(waitedMs / 1000) }),
          drives: own.map((drive) => wireDrive(withTakenOffline(waitingReport(drive), view), { withMetrics: false })),
          poolNumbers: [...new Set(own.map(({ poolIndex }) => poolIndex + 1))],
          mts: {
            reason,
            ...(clockOffsetMs !== undefined && { clockOffset: nanoseconds(clockOffsetMs) }),
            ...(isThisNode &&
              certificateExpiresMs !== undefined && { certificateExpires: wireTime(certificateExpiresMs) }),
          },
        };
      }),
      mts: { warnings: obstacles, waitingFor: [...missing.keys()] },
    };
  }
}

interface OnlineCall {
  readonly online: string;
  readonly isDryRun: boolean;
}

type Call = 'info' | OnlineCall | { readonly volume: string; readonly file: string };

function callOf({ method, url = '' }: IncomingMessage): Call | undefined {
  const [path, search] = url.split('?');
  const query = new URLSearchParams(search);
  if (method === 'POST' && path === '/minio/admin/v3/mts/drive/online')
    return { online: query.get('drive') ?? '', isDryRun: query.get('dry-run') === 'true' };
  if (method !== 'GET') return undefined;
  if (path === '/minio/admin/v3/info') return 'info';
  if (path !== '/minio/admin/v3/inspect-data') return undefined;
  const [volume, file] = [query.get('volume') ?? '', query.get('file') ?? ''];
  const isServed = (volume === SYSTEM_VOLUME && file === FORMAT_FILE) || (volume !== '' && OBJECT_METADATA.test(file));
  return isServed ? { volume, file } : undefined;
}

function waitingReport({ endpoint, poolIndex, slotPosition, condition, remark, driveId }: WaitingDrive): DriveReport {
  return {
    endpoint: endpoint.name,
    path: endpoint.path,
    poolIndex,
    setIndex: slotPosition?.setIndex ?? -1,
    slot: slotPosition?.slot ?? -1,
    state: DRIVE_STATES[condition],
    condition,
    remark,
    id: driveId,
    isHealing: false,
    isMisplaced: false,
    space: undefined,
    calls: undefined,
  };
}

function unread(): never {
  throw new StorageError(
    'not-initialized',
    'The server is waiting for other nodes or drives. Until it has started, only the root user can query it.',
  );
}

const offline = (): Promise<never> => Promise.reject(new StorageError('drive-not-found', 'The drive is offline'));
