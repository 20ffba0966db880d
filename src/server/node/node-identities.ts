/** All that a node's own process does about identities: it knows them, changes them, and keeps them tidy. */
import type { IdentitySync } from '../../admin/index.js';
import type { Clock, Log } from '../../base/index.js';
import type { Locker } from '../../cluster/index.js';
import type { Kms } from '../../content/index.js';
import { sourceIpWarning, type Authority, type Changes, type PolicyListener, type RootUser } from '../../iam/index.js';
import type { Store } from '../../store/index.js';
import { Closing } from '../closing.js';
import { startIdentityCleanup } from '../upkeep/identities.js';
import type { RequestWorkers } from '../workers/request-workers.js';
import { adoptFormerRoot, adoptRootOnce, type AdoptedRoot } from './former-root.js';
import { openIdentities, type IdentitySettings } from './identities.js';
import type { Peers } from './peers.js';
import type { ServedSettings } from './served-settings.js';
import { shareIdentities } from './shared-identities.js';
import type { SystemDocuments } from './system-documents.js';

interface Tools {
  readonly store: Store;
  readonly documents: SystemDocuments;
  readonly served: ServedSettings;
  readonly kms: Kms | undefined;
  readonly peers: Peers | undefined;
  readonly workers: RequestWorkers | undefined;
  readonly locker: Locker;
  readonly isReadOnly: boolean;
  readonly clock: Clock;
  readonly log: Log;
}

export interface NodeIdentities {
  readonly authority: Authority;
  readonly changes: Changes;
  readonly identitySync: () => IdentitySync;
  readonly onPolicy: PolicyListener | undefined;
  readonly adoptRoot: (former: RootUser) => Promise<AdoptedRoot>;
  readonly close: () => Promise<void>;
}

export function openNodeIdentities(settings: IdentitySettings, tools: Tools): NodeIdentities {
  const { isReadOnly, log } = tools;
  const services = new Closing();
  const onPolicy = settings.trustedProxies === undefined ? sourceIpWarning(log) : undefined;
  const open = openIdentities(settings, { ...tools, onPolicy });
  services.defer(open.close);
  const { changes, identitySync, close } = shareIdentities({ ...tools, open, root: settings.accessKey });
  services.defer(close);
  if (!isReadOnly) {
    services.defer(startIdentityCleanup(open.authority, changes, log));
    if (settings.former !== undefined) services.defer(adoptFormerRoot(settings.former, settings, changes, tools));
  }
  return {
    authority: open.authority,
    changes,
    identitySync,
    onPolicy,
    adoptRoot: (former) => adoptRootOnce(former, settings, changes, tools),
    close: () => services.close(),
  };
}
