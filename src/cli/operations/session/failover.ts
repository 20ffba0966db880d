/**
 * Chooses the node that a reporting command, such as `cluster status`, sends its requests to: that of the alias or, if
 * that is down, another node of the same deployment.
 */
import { errorMessage } from '../../../shared/base/index.js';
import { ConnectionError, isNodeDown, loadAdmin, type Alias } from '../../../shared/client/index.js';
import { knownNodes, NODES_MAX } from './known-nodes.js';
import type { Session } from './session.js';

/** A frozen node accepts connections, so only a time limit shows that it is down. */
const PROBE_MS = 3000;
/** The time limit for the server info request, which takes MinIO 10 s if it has no quorum. */
const INFO_MS = 15_000;
const FAILURES_SHOWN = 3;

export interface OtherNode {
  /** The node to use instead. Undefined if none of the other nodes is usable either. */
  readonly url?: string;
  readonly notice: string;
}

interface Probed {
  readonly url: string;
  /** Undefined if the node answered. */
  readonly failure?: Error;
  readonly isStarting?: boolean;
}

/**
 * Looks for another node if the alias's node is down. Returns undefined if that node is not down. If no other node is
 * known, returns undefined without sending a request.
 */
export async function findOtherNode(
  session: Session,
  alias: Alias,
  signal: AbortSignal,
): Promise<OtherNode | undefined> {
  const own = new URL(session.s3(alias).alias.url).origin;
  // If the alias stands for the server that is configured on this machine, the other nodes come from its service file,
  // such as /etc/default/mts, and are trusted without a check. For any other alias, they were remembered from earlier
  // server info responses, and their deployment ID is checked below.
  const service = session.serviceOf(alias);
  const known = service === undefined ? knownNodes(session.aliases.dir, alias) : undefined;
  const others = ((service ?? known)?.nodes ?? [])
    .filter((url) => new URL(url).origin !== own && (url.startsWith('https:') || own.startsWith('http:')))
    .slice(0, NODES_MAX);
  if (others.length === 0) return undefined;
  // Probe with a separate transport, so that the session's transport stays unused. `mts doctor` can read the server's
  // certificate only from the first connection of that transport, because later connections resume the TLS session.
  const transport = session.newTransport(alias);
  const probe = async (url: string): Promise<Probed> => {
    const origin = new URL(url);
    const target = { origin, path: '/minio/health/live' };
    try {
      const { status, headers, body } = await within(PROBE_MS, signal, (stop) =>
        transport.send({ method: 'GET', target, headers: { host: origin.host }, signal: stop }),
      );
      body.destroy();
      // A proxy in front of the node responds with 502 or above if the node is down.
      if (status >= 502) return { url, failure: new ConnectionError(`HTTP ${status}`, 'EHOSTUNREACH', undefined) };
      return { url, isStarting: headers['x-minio-server-status'] !== undefined };
    } catch (error) {
      signal.throwIfAborted();
      return { url, failure: error as Error };
    }
  };
  try {
    const { failure } = await probe(own);
    // Switch only if the node is down. For another fault, such as an expired certificate, the user must see the error.
    if (!isNodeDown(failure)) return undefined;
    const down = `${own} did not answer (${reasonOf(failure)}).`;
    const probed = await Promise.all(others.map(probe));
    const failures: string[] = [];
    for (const node of probed.sort((a, b) => Number(a.isStarting ?? true) - Number(b.isStarting ?? true))) {
      const { url } = node;
      const refusal = node.failure ?? (known && (await verify(session, { ...alias, url }, known.deploymentId, signal)));
      if (refusal === undefined) return { url, notice: `${down} This report is from ${url}.` };
      failures.push(`${url} (${reasonOf(refusal)})`);
    }
    const more = failures.length > FAILURES_SHOWN ? ` and ${failures.length - FAILURES_SHOWN} more` : '';
    return {
      notice: `${down} No other node can report: ${failures.slice(0, FAILURES_SHOWN).join(', ')}${more}.`,
    };
  } finally {
    transport.close();
  }
}

/**
 * Returns undefined if the node belongs to the deployment, and otherwise the reason not to use it. The check is needed
 * because a remembered address may since have been given to another cluster.
 */
async function verify(session: Session, node: Alias, deploymentId: string, signal: AbortSignal): Promise<unknown> {
  const { Admin } = await loadAdmin();
  const transport = session.newTransport(node);
  try {
    const { deploymentID } = await within(INFO_MS, signal, (stop) =>
      new Admin(session.s3Of(node, transport)).info(stop),
    );
    if (deploymentID === deploymentId) return undefined;
    return new Error(deploymentID ? 'it belongs to another deployment' : 'it reports no deployment ID');
  } catch (error) {
    signal.throwIfAborted();
    return error;
  } finally {
    transport.close();
  }
}

async function within<T>(limitMs: number, signal: AbortSignal, work: (stop: AbortSignal) => Promise<T>): Promise<T> {
  const limit = AbortSignal.timeout(limitMs);
  return work(AbortSignal.any([signal, limit])).catch((error: unknown) => {
    throw limit.aborted ? new ConnectionError(`no response within ${limitMs / 1000} s`, 'ETIMEDOUT', error) : error;
  });
}

/** The error's message, without the `Get "URL": ` with which the message of a ConnectionError starts. */
const reasonOf = (error: unknown): string => errorMessage(error).replace(/^Get "[^"]*": /, '');
