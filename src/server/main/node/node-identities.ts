/** Identities in a node's main process: loading, changes, cleanup, and their replication to peer sites. */
import { policyWarnings, type PolicyListener } from '../../../shared/policy/index.js';
import type { Log } from '../../../shared/base/index.js';
import { sourceSettings, type Authority, type RootUser } from '../../iam/index.js';
import type { Replication } from '../../replication/index.js';
import { Sites } from '../../sites/index.js';
import type { Store, Documents } from '../../../engine/store/index.js';
import { Closing } from '../closing.js';
import type { S3Settings } from '../endpoints/s3.js';
import type { OpenNode } from '../open-node.js';
import { regionIn } from '../settings/index.js';
import { startIdentityCleanup } from '../upkeep/identities.js';
import type { CacheSync } from './cache-sync.js';
import { adoptFormerRoot, adoptRootOnce, type AdoptedRoot } from './former-root.js';
import { openIdentities } from './identities.js';
import { RecentWrites } from './recent-writes.js';
import { shareIdentities, type SharedIdentities } from './shared-identities.js';

interface Tools extends Pick<OpenNode, 'served' | 'kms' | 'peers' | 'workers' | 'isReadOnly' | 'clock'> {
  readonly store: Store;
  readonly documents: Documents;
  readonly caches: CacheSync;
  readonly log: Log;
  readonly deploymentId: string;
  readonly replication: Replication;
}

export interface NodeIdentities extends SharedIdentities {
  readonly authority: Authority;
  readonly sites: Sites;
  /** The store for clients' requests. Changes to buckets that are made through it are replicated to other sites. */
  readonly clientStore: Store;
  readonly onPolicy: PolicyListener | undefined;
  readonly adoptRoot: (former: RootUser) => Promise<AdoptedRoot>;
  readonly close: () => Promise<void>;
}

export function openNodeIdentities(settings: S3Settings, tools: Tools): NodeIdentities {
  const { isReadOnly, log } = tools;
  const services = new Closing();
  const onPolicy = policyWarnings(log, settings);
  if (settings.policyRules === 'minio')
    log.warn('MTS_POLICY_EVALUATION=minio: policies can grant more than they say; unset it once they are corrected');
  const writes = new RecentWrites();
  const onIssued = (path: string): Promise<void> => Promise.resolve(writes.add([path]));
  const open = openIdentities(settings, { ...tools, onPolicy, onIssued, sites: () => sites });
  services.defer(open.close);
  const { changes, identitySync, workerWrote } = shareIdentities({ ...tools, open, writes, root: settings.accessKey });
  const sites: Sites = new Sites({
    ...tools,
    documents: tools.documents.plain,
    rootSecret: settings.secretKey,
    recorder: open.recorder,
    changes: changes.through(open.unrecorded),
    identityDocuments: open.unrecorded,
    sources: open.authority.sources,
    sourceSettings: () => sourceSettings(tools.served.atStart),
    region: () => regionIn(tools.served.atStart),
    authorities: settings.authorities,
    isIsolated: settings.isIsolated,
  });
  services.defer(() => sites.close());
  if (!isReadOnly) {
    sites.start();
    services.defer(startIdentityCleanup(open.authority, changes, changes.through(open.unrecorded), log));
    if (settings.former !== undefined) services.defer(adoptFormerRoot(settings.former, settings, changes, tools));
  }
  return {
    authority: open.authority,
    changes,
    identitySync,
    workerWrote,
    sites,
    clientStore: isReadOnly ? tools.store : open.recorder.store(tools.store),
    onPolicy,
    adoptRoot: (former) => adoptRootOnce(former, settings, changes, tools),
    close: () => services.close(),
  };
}
