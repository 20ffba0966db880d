/**
 * Finds the secret keys that a MinIO peer has replaced, and the access keys that it has narrowed, without delivering that.
 * MinIO does not repeat those changes, and shows them only in its export.
 */
import { randomInt } from 'node:crypto';
import { errorMessage } from '../../../shared/base/index.js';
import { canonicalPolicy } from '../../../shared/policy/index.js';
import {
  accountOf,
  newSecretKey,
  parseDocument,
  pathOf,
  putUser,
  sessionPolicyOf,
  SITE_ACCESS_KEY,
} from '../../iam/index.js';
import type { Account, Document, Draft } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { FORWARDED } from '../outbox.js';
import { policyFor, type Peer } from '../peer.js';
import { timeMs, type SiteState } from '../state.js';
import { agreementOf, isAgreement, type Aspect } from './agreements.js';
import { EXPIRATION, FOUND_SECRET, isNarrower, POLICY, revoking, SECRET, STATUS } from './grant-times.js';
import { accountContent, IDENTITY_QUERY, peerIdentity } from './heal.js';
import { disabled } from './merge.js';
import {
  expiresLater,
  hasFormerSecret,
  hasWiderPolicy,
  MinioExport,
  policyOf,
  seconds,
  type Limits,
  type PeerAccount,
} from './minio-export.js';
import { copyMissingKeys } from './missing-keys.js';
import { adoptUnnamedRevocations, resultOf, writeForAll } from './missed-revocations.js';
import { creationTimeMs, withCreationTime } from './precedence.js';
import {
  disableReplaced,
  hasLateGrants,
  hasUnsentIdentity,
  isEnabledOnEither,
  revokeSessions,
} from './replaced-users.js';
import { accessKeyChange } from './changes.js';

/** From an older MinIO, each comparison reads this many expirations, because each costs a key derivation. */
const EXPIRATIONS_READ = 3;

interface Comparison {
  readonly context: SiteContext;
  readonly state: SiteState;
  readonly peer: Peer;
  readonly kind: 'user' | 'accessKey';
  readonly own: Account;
  readonly remote: PeerAccount;
  readonly exported: MinioExport;
  /** The peer has had this site's value, so the difference is its change. */
  readonly isAgreed: boolean;
  /** The previous comparison found a difference too, and the account has not changed here since. */
  readonly isRepeated: boolean;
}

/** The accounts that differed in a comparison, with their times, and the keys that could not be copied. */
export type Findings = ReadonlySet<string>;

/** True if the access key allows less on the peer, or expires earlier there. */
export async function isNarrowedOn(peer: Peer, own: Account, remote: Limits): Promise<boolean> {
  if (seconds(timeMs(remote.expiration ?? undefined)) < seconds(own.expiresMs)) return true;
  const [policy, limit] = [sessionPolicyOf(own.sessionToken), policyOf(remote)];
  if (limit === undefined || canonicalPolicy(policy) === canonicalPolicy(limit)) return false;
  return !(await isNarrower((await policyFor(peer, policy)) as Document | undefined, limit));
}

export async function healAccounts(
  context: SiteContext,
  state: SiteState,
  peer: Peer,
  previous: Findings | undefined,
): Promise<Findings> {
  const { changes, outbox, known, recorder, clock, log, signal } = context;
  // Each is read before the export, so the peer had every agreed value before that.
  const agreed = new Set([...(await known.of(peer.site))].filter(isAgreement));
  const { users, accessKeys } = await changes.directory();
  const isShared = ({ accessKey, parent, expiresMs = Infinity }: Account): boolean =>
    accessKey !== SITE_ACCESS_KEY && parent !== changes.root && expiresMs > clock.now();
  const accounts = { user: [...users.values()], accessKey: [...accessKeys.values()].filter(isShared) };
  const hasSeveralMinios = context.clients.hasSeveralMinios(state.peers);
  if (users.size + accounts.accessKey.length + agreed.size === 0 && !hasSeveralMinios) return new Set();
  const pending = await outbox.pendingTest(peer.site, 'identities');
  const exported = await MinioExport.read(peer);
  await readSomeExpirations(exported, accounts.accessKey);
  const [siteSecret, outdated, findings] = [await recorder.secretKey(), new Set(agreed), new Set<string>()];
  for (const kind of ['user', 'accessKey'] as const)
    for (const own of accounts[kind]) {
      signal.throwIfAborted();
      const remote = pending({ kind, name: own.accessKey }) ? undefined : exported[kind].get(own.accessKey);
      for (const aspect of kind === 'user' ? (['secret'] as const) : (['limits', 'secret'] as const)) {
        const key = agreementOf(own, aspect, siteSecret);
        outdated.delete(key);
        if (!remote?.secretKey) continue;
        const finding = key + own.updatedAt;
        const isRepeated = previous?.has(finding) === true;
        const comparison = { context, state, peer, kind, own, remote, exported, isAgreed: agreed.has(key), isRepeated };
        try {
          const isEqual = await reconcile(comparison, ASPECTS[aspect]);
          if (!isEqual) findings.add(finding);
          else if (!agreed.has(key)) known.noteKey(peer.site, key, true);
        } catch (error) {
          if (signal.aborted) throw error;
          const reason = errorMessage(error);
          log.warn(`comparing ${own.accessKey} with site ${peer.site.name} failed; retrying`, { kind, reason });
        }
      }
    }
  for (const key of outdated) known.noteKey(peer.site, key, false);
  for (const name of hasSeveralMinios ? await copyMissingKeys(context, state, exported) : []) {
    if (previous?.has(name) !== true)
      log.warn(
        `the access key ${name} differs between the MinIO sites, so it is not copied; make it equal there, or remove it`,
      );
    findings.add(name);
  }
  return findings;
}

async function readSomeExpirations(exported: MinioExport, ownKeys: readonly Account[]): Promise<void> {
  const unread = ownKeys.map(({ accessKey }) => accessKey).filter((name) => exported.accessKey.has(name));
  for (let count = 0; count < EXPIRATIONS_READ && unread.length > 0; count++)
    await exported.complete(unread.splice(randomInt(unread.length), 1)[0] ?? '');
}

/** Returns true if there was nothing to do. */
async function reconcile(comparison: Comparison, rule: AspectRule): Promise<boolean> {
  const { context, state, peer, kind, own, isAgreed, isRepeated } = comparison;
  const differs = await rule.differs(comparison);
  if (isAgreed || !context.clients.hasSeveralMinios(state.peers)) {
    if (isAgreed && differs) await rule.adopt(comparison);
    return !differs;
  }
  const mayLack = await rule.mayLack(comparison);
  const change = { kind, name: own.accessKey, atMs: timeMs(own.updatedAt) };
  // The peer may have missed the change of another MinIO site. It drops the first attempt if it has a later time, which
  // any change of the account gives it. The order is then unknown, so the restrictions of both sites apply.
  const revoked = mayLack && isRepeated ? await rule.revokedGrants(comparison) : [];
  if (revoked.length > 0) {
    await context.outbox.queue([peer.site], { ...change, ...revoking(revoked, context.changeClock.now()) });
    return false;
  }
  if (mayLack) await context.outbox.queue([peer.site], { ...change, detail: FORWARDED });
  if (differs && isRepeated && (await rule.mayBeLater(comparison))) await rule.adopt(comparison);
  return !differs && !mayLack;
}

async function isUnchangedHere({ context, own }: Comparison): Promise<boolean> {
  const bytes = await context.identityDocuments.read(pathOf.accessKey(own.accessKey));
  const document = bytes && parseDocument(bytes);
  return document !== undefined && creationTimeMs(document) === timeMs(own.updatedAt);
}

const hasOtherParent = ({ kind, own, remote }: Comparison): boolean =>
  kind === 'accessKey' && remote.parent !== own.parent;

interface AspectRule {
  readonly differs: (comparison: Comparison) => boolean | Promise<boolean>;
  /** True if the peer grants what this site has revoked. */
  readonly mayLack: (comparison: Comparison) => boolean | Promise<boolean>;
  /** The grants that the peer must give up if it keeps its state. */
  readonly revokedGrants: (comparison: Comparison) => readonly string[] | Promise<readonly string[]>;
  /** False if a difference may only mean that the peer has missed a grant. */
  readonly mayBeLater: (comparison: Comparison) => boolean | Promise<boolean>;
  readonly adopt: (comparison: Comparison) => Promise<void>;
}

const ASPECTS: Readonly<Record<Aspect, AspectRule>> = {
  secret: {
    differs: (one) => one.remote.secretKey !== one.own.secretKey || hasOtherParent(one),
    // MinIO dates a user by its attachment, so this site's secret key could replace a later one.
    mayLack: async (one) =>
      one.remote.secretKey !== one.own.secretKey &&
      (one.kind === 'user' ? (await hasFormerSecret(one)) === true : !hasOtherParent(one)),
    revokedGrants: async (one) => ((await hasFormerSecret(one)) === true ? [SECRET] : []),
    mayBeLater: () => true,
    adopt: adoptSecret,
  },
  limits: {
    differs: ({ peer, own, remote }) => isNarrowedOn(peer, own, remote),
    mayLack: ({ peer, own, remote }) => expiresLater(remote, own) || hasWiderPolicy(peer, remote, own),
    revokedGrants: () => [POLICY, EXPIRATION],
    mayBeLater: isUnchangedHere,
    adopt: adoptLimits,
  },
};

const UNCHANGED = { secretKey: '', name: '', description: '', status: undefined };

function adoptLimits({ context, state, peer, own, remote }: Comparison): Promise<void> {
  const limits = { sessionPolicy: policyOf(remote), expiration: remote.expiration };
  const change = accessKeyChange({ crSvcAccUpdate: { ...UNCHANGED, ...limits, accessKey: own.accessKey } });
  const target = { outbox: context.outbox, peers: state.peers, subject: change, atMs: timeMs(own.updatedAt) };
  return context.changes.make((draft) => adoptUnnamedRevocations(draft, target, { peer, apply: change.apply }));
}

/**
 * False once the difference has outlasted a delivery from the peer, and every other mts site has this site's account.
 * Throws if one of them is offline, because it may have made the change.
 */
async function mayBeOnItsWay({ context, state, kind, own, isRepeated }: Comparison): Promise<boolean> {
  if (!isRepeated) return true;
  const { clients, recorder } = context;
  const [minios, content] = [clients.knownMinios(state.peers), accountContent(own, await recorder.secretKey())];
  for (const site of state.peers.filter((one) => !minios.includes(one))) {
    const { client, isMts } = await clients.connect(site);
    if (!isMts) continue;
    const listing = await client.info(site, IDENTITY_QUERY);
    if (peerIdentity(listing, { kind, name: own.accessKey })?.content !== content) return true;
  }
  return false;
}

const UNKNOWN_ORDER = 'has another secret key';

/** Why neither this site's secret key nor the peer's is safe. Undefined if the peer has replaced it with a new one. */
async function conflictOf(comparison: Comparison): Promise<string | undefined> {
  if (hasOtherParent(comparison)) return 'belongs to another user';
  // A former secret key may have been restored on purpose or by an outdated site.
  if ((await hasFormerSecret(comparison)) !== false) return 'has a former secret key';
  return comparison.isAgreed ? undefined : UNKNOWN_ORDER;
}

/** The user may have been removed and created again, so the SSH keys end as they do when MinIO delivers the change. */
function replaceSecret(draft: Draft, { kind, own }: Comparison, secretKey: string): Promise<unknown> {
  if (kind === 'user') return putUser(draft, own.accessKey, { secretKey, isEnabled: own.isEnabled, sshKeys: [] });
  const fields = { ...UNCHANGED, accessKey: own.accessKey, secretKey, sessionPolicy: undefined, expiration: undefined };
  return accessKeyChange({ crSvcAccUpdate: fields }).apply(draft);
}

async function hasUndeliveredGrants({ context, peer: { site }, own, remote, exported }: Comparison): Promise<boolean> {
  if (!isEnabledOnEither(own, remote)) return false;
  return (
    (await hasLateGrants(context, [site], own.accessKey)) || hasUnsentIdentity(context, site, exported, own.accessKey)
  );
}

/** Takes over the peer's secret key, or disables the account in a conflict. */
async function adoptSecret(comparison: Comparison): Promise<void> {
  const { context, state, peer, kind, own, remote } = comparison;
  const [name, conflict] = [own.accessKey, await conflictOf(comparison)];
  const mayBeAnotherUser = conflict === undefined && kind === 'user';
  // The delivery of those changes usually decides first. The next comparison takes over the secret key.
  if (mayBeAnotherUser && (await hasUndeliveredGrants(comparison)))
    return comparison.isRepeated ? disableReplaced(context, state, peer.site, name) : undefined;
  if (mayBeAnotherUser) await context.changes.prepareRemoval(name);
  // Either secret key may be the revoked one, so enabling the account must restore neither.
  const revokesBoth = conflict === UNKNOWN_ORDER;
  if (conflict !== undefined && (!(own.isEnabled || revokesBoth) || (await mayBeOnItsWay(comparison)))) return;
  await context.changes.make(async (draft) => {
    const before = await draft.read(pathOf[kind](name));
    const current = before && accountOf(before, name);
    if (before === undefined || current?.secretKey !== own.secretKey || current.updatedAt !== own.updatedAt) return;
    // The peer is left out if its state is the valid one, because it may have changed again.
    const isValidThere = conflict === undefined || hasOtherParent(comparison);
    const peers = state.peers.filter(({ deploymentID }) => !isValidThere || deploymentID !== peer.site.deploymentID);
    const atMs = timeMs(current.updatedAt);
    const target = { outbox: context.outbox, peers, subject: { kind, name }, atMs };
    const withSecret = async (secretKey: string): Promise<Document | undefined> => {
      const { document } = (await resultOf(draft, target, (some) => replaceSecret(some, comparison, secretKey))) ?? {};
      return document && withCreationTime({ ...document, updatedAt: current.updatedAt }, creationTimeMs(before));
    };
    const replaced = { [`-${SECRET}`]: atMs + 1 };
    if (conflict !== undefined) {
      const document = (revokesBoth ? await withSecret(newSecretKey()) : undefined) ?? before;
      const advice = revokesBoth ? 'set its secret key again and enable it' : 'check it before you enable it';
      context.log.error(`${name} ${conflict} on site ${peer.site.name}, so it is disabled; ${advice}`);
      return writeForAll(draft, target, disabled(kind, document), { [`-${STATUS}`]: atMs + 1, ...replaced });
    }
    const document = await withSecret(remote.secretKey ?? '');
    if (document === undefined) return;
    context.log.info(`the secret key of ${name} was replaced on site ${peer.site.name}; it is replaced here too`);
    if (mayBeAnotherUser) await revokeSessions(context, state, draft, name);
    await writeForAll(draft, target, document, { ...replaced, ...(mayBeAnotherUser && { [FOUND_SECRET]: atMs + 1 }) });
  });
}
