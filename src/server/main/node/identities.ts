/** Sets up IAM from the identities on the drives and from the root user, whose credentials are not stored there. */
import { StorageError, type Clock, type Log } from '../../../shared/base/index.js';
import type { Held } from '../../../engine/cluster/index.js';
import type { DocumentKeys, Kms, KmsSettings } from '../../../engine/content/index.js';
import type { Environment } from '../../../shared/config/index.js';
import type { PolicyListener, Rules } from '../../../shared/policy/index.js';
import {
  Authority,
  Identities,
  isRestricting,
  openSources,
  RetiredSecrets,
  sourceSettings,
  type IamDocuments,
  type RootUser,
  type Sources,
} from '../../iam/index.js';
import { SiteRecorder, type SiteCalls } from '../../sites/index.js';
import { isRootDisabled, regionIn } from '../settings/index.js';
import { guardLocalPolicies } from './authorization-guard.js';
import { followingRootName } from './root-keys.js';
import type { ServedSettings } from './served-settings.js';
import type { Documents, LostDocuments, Store } from '../../../engine/store/index.js';

/** The prefix of IAM documents. */
export const IDENTITIES = 'config/iam/';
export const IDENTITIES_LOCK = 'config/iam';
const LOCK_TIMEOUT_MS = 10_000;

export interface IdentitySettings extends RootUser {
  /** The previous root credentials. */
  readonly former: RootUser | undefined;
  /** No root credentials were configured, so the default ones work only for clients on this machine. */
  readonly isRootLocalOnly: boolean;
  /** Variables that override stored settings. */
  readonly environment: Environment;
  /** Additional CA certificates for verifying other servers and clients, PEM. */
  readonly authorities: readonly string[];
  readonly kms: KmsSettings;
  readonly policyRules: Rules;
  /** undefined if MTS_TRUSTED_PROXIES is not set. */
  readonly trustedProxies: readonly string[] | undefined;
}

interface Tools {
  readonly documents: Documents;
  readonly store: Pick<Store, 'healing'>;
  readonly served: ServedSettings;
  readonly clock: Clock;
  readonly log: Log;
  readonly onPolicy?: PolicyListener | undefined;
  readonly deploymentId: string;
  readonly sites: () => SiteCalls;
  readonly onIssued: NonNullable<IamDocuments['issued']>;
}

export interface OpenIdentities {
  /**
   * Access to the IAM documents. Writes through `documents` are replicated to the other sites, if site replication is
   * set up. Writes through `unrecorded` stay on this site.
   */
  readonly documents: IamDocuments;
  readonly unrecorded: IamDocuments;
  readonly exclusively: <T>(work: (lock: Held) => Promise<T>) => Promise<T>;
  readonly recorder: SiteRecorder;
  readonly identities: Identities;
  readonly authority: Authority;
  readonly close: () => Promise<void>;
}

export function openIdentities(
  settings: IdentitySettings,
  { documents: all, store, served, clock, log, onPolicy, deploymentId, sites, onIssued }: Tools,
): OpenIdentities {
  const cachedSecret = (name: string): string | undefined => identities.directory().account(name)?.secretKey;
  const stored = new RetiredSecrets(all).following(
    identityDocuments(all, store.healing.losses.documents),
    cachedSecret,
    log,
  );
  const unrecorded = followingRootName(stored, {
    current: settings.accessKey,
    former: settings.former?.accessKey,
    hasNamesake: () => identities.directory().users.has(settings.accessKey),
  });
  const recorder = new SiteRecorder({
    documents: all.plain,
    clock,
    deploymentId,
    root: settings.accessKey,
    identities: () => identities,
    sites,
  });
  const documents: IamDocuments = { ...recorder.identityDocuments(unrecorded), issued: onIssued };
  const identities: Identities = new Identities(documents, log, onPolicy);
  let sources: Sources | undefined;
  const openAll = async (): Promise<void> => {
    await served.load(all);
    const { atStart } = served;
    const { authorities } = settings;
    sources = openSources(sourceSettings(atStart), { region: regionIn(atStart), authorities, clock, log });
  };
  let isDisabled = false;
  served.follow((latest) => (isDisabled = isRootDisabled(latest)));
  const checkNonRoot = guardLocalPolicies(served, log);
  // Not awaited here: the root user can be served before the other identities are loaded.
  const loaded = Promise.all([identities.load(), openAll()]);
  return {
    documents,
    unrecorded,
    exclusively: (work) => all.locked(IDENTITIES_LOCK, work, LOCK_TIMEOUT_MS),
    recorder,
    identities,
    authority: new Authority({ ...settings, isDisabled: () => isDisabled, checkNonRoot }, identities, clock, () => {
      if (sources !== undefined) return sources;
      throw new StorageError('not-initialized', 'The settings have not been read from the drives yet');
    }),
    close: async () => {
      identities.close();
      served.close();
      await loaded;
    },
  };
}

/** The keys that decrypt a server's documents. */
export const keysOf = (
  { former, ...root }: Pick<IdentitySettings, 'former' | keyof RootUser>,
  kms: Kms | undefined,
): DocumentKeys => ({
  kms,
  rootCredential: credentialOf(root),
  formerRootCredential: former && credentialOf(former),
});

export const credentialOf = ({ accessKey, secretKey }: RootUser): string => `${accessKey}:${secretKey}`;

/**
 * Gives access to the documents below `IDENTITIES`, by paths relative to that prefix. `lost` tracks the policies,
 * policy attachments and groups that have become unreadable through drive failures. Treating such a document as deleted
 * could remove a Deny, and so grant more permissions.
 */
export function identityDocuments(documents: Documents, lost: LostDocuments | undefined): IamDocuments {
  const whole = (path: string): string => IDENTITIES + path;
  const own = (path: string): string => path.slice(IDENTITIES.length);
  const following = (path: string): LostDocuments | undefined => (isRestricting(path) ? lost : undefined);
  const undecryptable = new Set<string>();
  return {
    losses: lost && {
      scan: (matters) => lost.scan((path, isDeleted) => path.startsWith(IDENTITIES) && matters(own(path), isDeleted)),
      list: async (prefix, isRefresh) =>
        [...(await lost.list(whole(prefix), { isRefresh }))].map(([path, tag]) => ({ path: own(path), tag })),
      of: (path) => lost.lossOf(whole(path)),
      isUndecryptable: (path) => undecryptable.has(path),
    },
    async *list(prefix) {
      for await (const { path, tag } of documents.list(whole(prefix))) yield { path: own(path), tag };
    },
    async read(path) {
      let isFound = false;
      const bytes = await documents.read(whole(path), (modTimeNs) => {
        isFound = true;
        following(path)?.noteRead(whole(path), modTimeNs);
      });
      if (isFound && bytes === undefined) undecryptable.add(path);
      else undecryptable.delete(path);
      return bytes;
    },
    write(path, bytes, lock) {
      const write = (): Promise<void> => documents.write(whole(path), bytes, lock);
      return following(path)?.restoring(whole(path), write) ?? write();
    },
    remove(path, lock) {
      const remove = (): Promise<void> => documents.remove(whole(path), lock);
      return following(path)?.deleting(whole(path), remove) ?? remove();
    },
  };
}
