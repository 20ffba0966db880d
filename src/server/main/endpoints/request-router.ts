/** Routes requests in the node's main process: health probes immediately, all others once the server has started. */
import { isAdminPath, type WaitingApi } from '../../admin/index.js';
import type { WaitingState } from '../../../engine/cluster/index.js';
import type { Listener, RequestHandler } from '../../../shared/net/index.js';
import { isForConsole } from '../../console/index.js';
import type { OpenAdmin } from './admin.js';
import { FreezeGate } from './gate.js';
import { handleHealth, type HealthOptions } from './health.js';
import { StartupHandler } from './starting.js';

/**
 * After a starting node has waited this long for other nodes, it serves the few admin calls that help to diagnose the
 * wait. Nodes that start together find each other sooner, so their clients get the usual responses of a started server.
 */
const USUAL_WAIT_MS = 2000;
const PEER_SITE_CALL =
  /^\/minio\/admin\/v3\/site-replication\/(?:metainfo|peer\/(?:startup|checkpoint|iam-item|bucket-meta|bucket-ops))(?:\?|$)/;

interface Endpoints {
  /** True if no storage class is configured. */
  readonly hasDefaultClasses: () => boolean;
  readonly s3: RequestHandler;
  readonly admin: OpenAdmin;
  /** undefined if the console is disabled. */
  readonly web: RequestHandler | undefined;
}

export class RequestRouter {
  /** Holds S3 requests while an operator has frozen the S3 API, and until the provisioning file is applied. */
  readonly gate = new FreezeGate();
  isCordoned: () => boolean = () => false;
  readonly #starting = new StartupHandler();
  readonly #provisions: boolean;
  #health: HealthOptions;
  #admin: OpenAdmin | undefined;
  readonly #listeners: Pick<Listener, 'close'>[] = [];

  /**
   * @param provisions true if the server applies a provisioning file (MTS_APPLY_FILE) before it serves. The gate stays
   * shut until the file is applied. `#starting` alone would not suffice, because only the gate also holds the requests
   * that worker processes receive.
   */
  constructor({ provisions = false } = {}) {
    this.#provisions = provisions;
    this.#health = { node: undefined, hasDefaultClasses: () => true, isUnready: provisions };
    if (provisions) this.gate.shut();
  }

  /**
   * Reports the server as not ready until it has started. Used if it has a second port, such as SFTP: the main port
   * holds requests during startup, but the other would refuse connections.
   */
  delayReadiness(): void {
    this.#health = { ...this.#health, isUnready: true };
  }

  /**
   * Serves the site replication calls of peer sites during startup. The provisioning file is applied only after those
   * sites have delivered their changes, so holding their calls would stall the start.
   */
  servePeerSites(admin: RequestHandler): void {
    this.#starting.offerTo((request, response) => {
      const isOfPeer = PEER_SITE_CALL.test(request.url ?? '');
      if (isOfPeer) admin(request, response);
      return isOfPeer;
    });
  }

  readonly answer: RequestHandler = (request, response) => {
    if (!handleHealth(request, response, this.#health, this.isCordoned)) this.#starting.answer(request, response);
  };

  open({ hasDefaultClasses, s3, admin, web }: Endpoints): void {
    const { gate } = this;
    if (this.#provisions) gate.open();
    this.#health = { node: admin.health, hasDefaultClasses };
    this.#admin = admin;
    this.#starting.open((request, response) => {
      if (isAdminPath(request.url ?? '')) admin.handler(request, response);
      else if (web !== undefined && isForConsole(request)) web(request, response);
      else if (gate.isOpen) s3(request, response);
      else gate.pass(() => s3(request, response));
    });
  }

  /** Serves the admin calls of `api` while the node waits for others; `state` is undefined when the wait is over. */
  showWaiting(api: WaitingApi, state: WaitingState | undefined): void {
    const isShown = state !== undefined && state.waitedMs >= USUAL_WAIT_MS;
    this.#starting.offerTo(isShown ? (request, response) => api.handle(request, response, state) : undefined);
  }

  /** Registers a network listener, so that `close` closes it. */
  follow(listener: Pick<Listener, 'close'>): void {
    this.#listeners.push(listener);
  }

  /** Waits up to `limitMs` for requests in flight. Calling it again with a lower limit shortens the wait. */
  async close(limitMs: number): Promise<void> {
    this.#starting.giveUp();
    this.#admin?.health.leave();
    this.#admin?.endStreams();
    this.gate.open();
    await Promise.all(this.#listeners.map((listener) => listener.close(limitMs)));
  }
}
