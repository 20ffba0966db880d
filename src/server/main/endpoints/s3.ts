/** Assembles the S3 API. A node's main process and its worker processes both use this. */
import type { Recorder } from '../../../shared/history/index.js';
import type { Clock, Log, Random, Tracer } from '../../../shared/base/index.js';
import { loadSnappy, type CompressionRules, type Kms } from '../../../engine/content/index.js';
import { useDirectIo } from '../../../engine/drive/index.js';
import { policyWarnings, type PolicyListener } from '../../../shared/policy/index.js';
import type { EventDispatcher } from '../../events/index.js';
import type { Authority } from '../../iam/index.js';
import type { TargetProxy, Replication } from '../../replication/index.js';
import {
  createS3Handler,
  type Admission,
  type S3RequestHandler,
  type SiteChecks,
  type Traffic,
} from '../../s3/index.js';
import type { Store } from '../../../engine/store/index.js';
import type { CacheSync } from '../node/cache-sync.js';
import type { IdentitySettings } from '../node/identities.js';
import type { ServedSettings } from '../node/served-settings.js';
import { compressionIn, originsIn, regionIn, usesDirectIo } from '../settings/index.js';
import { SERVER_NAME } from '../version.js';

export interface S3Settings extends IdentitySettings {
  /** Encrypts all new objects, even if the client does not request it. */
  readonly encryptsAll: boolean;
  /** The domains whose subdomains name buckets, from MINIO_DOMAIN. */
  readonly domains: readonly string[];
  /** A random ID, new at each start of the node, which it sends to replication targets to identify itself. */
  readonly instanceId: string;
  readonly hasConsole: boolean;
  /** The console has no port of its own. */
  readonly isBesideConsole: boolean;
  /** The server changes nothing outside its drives, and applies no lifecycle rules. */
  readonly isIsolated: boolean;
}

interface Tools {
  readonly served: ServedSettings;
  readonly caches: Pick<CacheSync, 'overdue'>;
  readonly store: Store;
  readonly kms: Kms | undefined;
  readonly authority: Authority;
  /**
   * Logs warnings about policies. Pass the listener that the node already uses, so that each policy is reported only
   * once. If absent, a new listener is created.
   */
  readonly onPolicy?: PolicyListener | undefined;
  readonly events: EventDispatcher;
  readonly recorder: Recorder;
  readonly replication?: Replication;
  /** Limits concurrent requests. Absent in the handler for requests that the server makes to itself. */
  readonly admission?: Admission;
  readonly sites?: SiteChecks;
  readonly proxy?: TargetProxy;
  readonly deploymentId: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly tracer: Tracer;
  readonly traffic: Traffic;
  readonly defer: (close: () => Promise<void>) => void;
}

export function openS3(
  { encryptsAll, domains, isBesideConsole, isIsolated, trustedProxies, policyRules }: S3Settings,
  { served, caches, proxy, ...tools }: Tools,
): S3RequestHandler {
  let compression: CompressionRules | undefined;
  served.follow((latest) => {
    useDirectIo(usesDirectIo(latest));
    const wasEnabled = compression !== undefined;
    compression = compressionIn(latest);
    if (compression !== undefined && !wasEnabled) void warnWithoutCompressor(tools.log);
  });
  const handler = createS3Handler({
    region: regionIn(served.atStart),
    encryptsAll,
    compression: () => compression,
    domains,
    origins: () => originsIn(served.latest),
    isBesideConsole,
    onPolicy: policyWarnings(tools.log, { policyRules, trustedProxies }),
    serverName: SERVER_NAME,
    ...(proxy !== undefined && !isIsolated && { proxy }),
    ...tools,
  });
  return (request, response, websiteDomains) => {
    const check = caches.overdue();
    if (check === undefined) handler(request, response, websiteDomains);
    else void check.then(() => response.destroyed || handler(request, response, websiteDomains));
  };
}

async function warnWithoutCompressor(log: Log): Promise<void> {
  if ((await loadSnappy()) !== undefined) return;
  // Reinstalling does not help the single executable: it contains the module, and has logged why loading failed.
  const advice = process.getBuiltinModule('node:sea').isSea() ? '' : '; reinstall mts without --omit=optional';
  log.warn(
    `compression is enabled, but the native Snappy module cannot be loaded, so new objects are stored uncompressed${advice}`,
  );
}
