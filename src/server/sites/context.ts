/** What the parts of site replication share in a node's main process. */
import type { Clock, Log } from '../../shared/base/index.js';
import type { Kms } from '../../engine/content/index.js';
import type { Changes, IamDocuments, Sources, SourceSettings } from '../iam/index.js';
import type { Replication } from '../replication/index.js';
import type { Store, Documents, GuardedChanges } from '../../engine/store/index.js';
import type { DeletionLog } from './deletion-log.js';
import type { Epochs } from './epochs.js';
import type { MinioExport } from './identities/minio-export.js';
import type { Outbox } from './outbox.js';
import type { PeerClients } from './peer.js';
import type { Standings } from './primary/standings.js';
import type { Problems } from './problems.js';
import type { SiteRecorder } from './recorder.js';

export interface SiteOptions {
  readonly deploymentId: string;
  /**
   * The root user's secret key. Until February 2024, MinIO signed session tokens with it instead of the sites' shared
   * key.
   */
  readonly rootSecret: string;
  readonly region: () => string;
  readonly recorder: SiteRecorder;
  /** Stores documents unencrypted, because MinIO reads `state.json` without decrypting it. */
  readonly documents: Documents;
  /** Changes through `store` and `changes` apply only to this site: they are not passed on to other sites. */
  readonly store: Omit<Store, keyof GuardedChanges>;
  readonly changes: Changes;
  readonly identityDocuments: Pick<IamDocuments, 'read'>;
  readonly replication: Replication;
  readonly sources: () => Sources;
  readonly sourceSettings: () => SourceSettings;
  readonly kms: Kms | undefined;
  /** CA certificates in PEM, trusted in addition to the usual ones. */
  readonly authorities: readonly string[];
  readonly isIsolated?: boolean | undefined;
  readonly clock: Clock;
  readonly log: Log;
}

export interface SiteContext extends SiteOptions {
  readonly outbox: Outbox;
  readonly clients: PeerClients;
  readonly standings: Standings;
  readonly epochs: Epochs;
  readonly deletions: DeletionLog;
  readonly problems: Problems;
  readonly minioExport: MinioExport;
  /** Throws unless this site may send changes to the peer, for example because one of the two was removed. */
  readonly requireAcceptable: (deploymentId: string) => Promise<void>;
  /** Throws while this site, after a join or a restore from a backup, may hold versions that a peer has deleted. */
  readonly requireCurrent: (deploymentId: string) => Promise<void>;
  /** Starts sending this site's queued changes, and the check that new buckets have received the peers' versions. */
  readonly changed: () => void;
  /** Aborts when the server closes. */
  readonly signal: AbortSignal;
}
