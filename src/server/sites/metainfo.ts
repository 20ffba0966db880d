/**
 * The admin call `metainfo`, in which this site lists its buckets and identities for its peers to compare. MinIO
 * force-deletes a bucket that is reported as deleted, so deletions are reported only in a JSON field that it does not
 * read.
 *
 * MinIO's healing is its periodic comparison of the sites, in which it copies what it takes for the latest state to the
 * others. If MinIO is a member, it is the primary: the site whose identities and buckets the mts sites copy.
 */
import { createHmac } from 'node:crypto';
import { bucketLifecycle, bucketSiteState, storedLifecycle, type BucketSettings } from '../../shared/bucket/index.js';
import { canonicalJson, isExternalGroup } from '../../shared/policy/index.js';
import { sessionPolicyOf, SITE_ACCESS_KEY, type Attachment, type Directory, type IdentityKind } from '../iam/index.js';
import { findBucket } from './buckets/identity.js';
import { encodeMember, expiryRules, settingsIn, sharedDocument, type Setting } from './buckets/settings.js';
import type { SiteContext } from './context.js';
import { readMessage, siteInfoSchema, type SiteInfo } from './messages.js';
import type { Published, Standing } from './primary/standing.js';
import { replicatesExpiry, timeMs, wireSites, wireTime, type SiteState } from './state.js';
import { quarantineNotice } from './waits.js';

export type InfoQuery = Readonly<Record<string, string>>;

/** Tells which names of one kind a query asks for: all with `flag`, or one with `entity`. Undefined for none. */
function selection(query: InfoQuery, flag: string, entity: string): ((name: string) => boolean) | undefined {
  if (query['entity'] === entity) return (name) => name === query['entityvalue'];
  return query[flag] === 'true' ? () => true : undefined;
}

export async function metainfo(context: SiteContext, state: SiteState | undefined, query: InfoQuery): Promise<object> {
  if (state === undefined) return { Enabled: false, DeploymentID: '', mts: true };
  const { self, sites, updatedMs } = state;
  return {
    Enabled: true,
    Name: self.name,
    DeploymentID: self.deploymentID,
    ...(await bucketInfo(context, state, query)),
    ...(await identityInfo(context, query)),
    ...(query['peer-state'] === 'true' && {
      State: { name: self.name, peers: wireSites(sites), updatedAt: wireTime(updatedMs) },
      mtsEpochs: await epochInfo(context, state),
      mtsStanding: publishedStanding(context, await context.standings.read()),
    }),
    ...(query['mts-accounts'] === 'true' && { mtsAccounts: await accountInfo(context) }),
    ...(query['mts-saved'] === 'true' && { mtsSaved: await context.standings.saved() }),
    ...(query['entity'] === 'bucket' && { mtsRemovals: await removalsOf(context, query['entityvalue'] ?? '') }),
    mtsHasSender: query['mts-sender'] && (await context.replication.hasSender(query['mts-sender'])),
    mtsQuarantine: query['mts-quarantine'] && (await quarantineNotice(context, self.name)),
    mts: true,
    // For the rolling upgrade: a site of release 0.6 expects these capabilities from its peers.
    mtsNamesSender: true,
    mtsGrantTimes: true,
    mtsTombstones: true,
  };
}

/** This site's response to `metainfo`, in the form in which the response of a peer is read. */
export const ownInfo = async (context: SiteContext, state: SiteState, query: InfoQuery): Promise<SiteInfo> =>
  readMessage(siteInfoSchema, JSON.stringify(await metainfo(context, state, query)));

/** What this site shows its peers about the primary that it follows, and about its progress in copying it. */
export function publishedStanding({ problems, clock }: SiteContext, standing: Standing): Published {
  const { term, copied, followed, doubt, isJoining, savedChanges, runs, held } = standing;
  const { copiedMs, copying } = problems;
  return {
    term,
    copied,
    followed,
    doubt,
    isJoining,
    savedChanges,
    position: runs.at(-1),
    heldAccounts: held.length,
    copiedSecondsAgo: copiedMs === undefined ? undefined : Math.floor((clock.monotonicMs() - copiedMs) / 1000),
    error: copying.term ?? copying.primary ?? copying.leader,
  };
}

async function removalsOf({ outbox }: SiteContext, name: string): Promise<object | undefined> {
  const tombstone = await outbox.tombstone({ kind: 'bucket-removal', name });
  return tombstone && (tombstone.removals ?? [{ atMs: tombstone.atMs, isForced: false, by: '' }]);
}

/** For each peer: the numbers by which the two sites detect a restore, and what the peer has yet to get. */
async function epochInfo({ epochs }: SiteContext, { peers, updatedMs }: SiteState): Promise<object> {
  const entries = peers.map(async (site) => {
    const { held, confirmed, steps, joinedMs = updatedMs, returnedMs } = await epochs.of(site);
    return [site.deploymentID, { held, confirmed, steps, joinedMs, returnedMs }] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}

/** Release 0.6 sends each account every 30 seconds unless it finds this digest of it here. */
async function accountInfo({ changes, recorder }: SiteContext): Promise<object> {
  const [{ users, accessKeys }, siteSecret] = [await changes.directory(), await recorder.secretKey()];
  const shared = [...users, ...accessKeys].filter(
    ([name, { parent }]) => name !== SITE_ACCESS_KEY && parent !== changes.root,
  );
  const entries = shared.map(
    ([name, { secretKey, isEnabled, parent, expiresMs = 0, sessionToken, sshKeys = [], updatedAt }]) => {
      const policy = canonicalJson(sessionPolicyOf(sessionToken));
      const text = JSON.stringify([name, secretKey, parent, Math.floor(expiresMs / 1000), policy, ...sshKeys]);
      const content = `${Number(isEnabled)}${createHmac('sha256', siteSecret).update(text).digest('base64url').slice(0, 22)}`;
      return [name, { kind: parent === '' ? 'user' : 'accessKey', atMs: timeMs(updatedAt), content }] as const;
    },
  );
  return Object.fromEntries(entries);
}

async function bucketInfo(context: SiteContext, state: SiteState, query: InfoQuery): Promise<object> {
  const { store } = context;
  const isForMinio = query['minio-view'] === 'true';
  // List no settings when MinIO's healing asks. It copies the settings of the site with the latest time, and keeps no
  // time for removed tags or encryption. It would restore those from this site until this site has copied the removal.
  const isForHealing = isForMinio && query['showDeleted'] === 'true';
  const isOne = query['entity'] === 'bucket';
  const wantsBucket = selection(query, 'buckets', 'bucket');
  const wantsRule =
    replicatesExpiry(state) && !isForHealing ? selection(query, 'ilm-expiry-rules', 'ilm-expiry-rule') : undefined;
  if (wantsBucket === undefined && wantsRule === undefined) return {};
  const names = isOne ? [query['entityvalue'] ?? ''] : (await store.listBuckets()).map(({ name }) => name);
  const listed = isForHealing ? [] : settingsIn(state, isForMinio ? 'shared' : 'all');
  const buckets = new Map<string, object>();
  const rules = new Map<string, object>();
  for (const bucket of names) {
    const settings = await findBucket(store, bucket);
    if (settings === undefined) continue;
    if (wantsBucket !== undefined) buckets.set(bucket, wireBucket(context, bucket, settings, listed));
    for (const rule of wantsRule === undefined ? [] : expiryRules(bucketLifecycle(settings)?.rules ?? [], isForMinio)) {
      const text = /<Rule>.*<\/Rule>/s.exec(storedLifecycle({ rules: [rule] }))?.[0];
      const updatedAt = wireTime(settings.updatedMs.get('LifecycleConfigXML'));
      if (wantsRule?.(rule.id) === true) rules.set(rule.id, { 'ilm-rule': text, bucket, updatedAt });
    }
  }
  return { Buckets: Object.fromEntries(buckets), ILMExpiryRules: Object.fromEntries(rules) };
}

function wireBucket(
  { problems }: SiteContext,
  bucket: string,
  settings: BucketSettings,
  listed: readonly Setting[],
): object {
  const { originMs, replacedMs, liveMs, awaited } = bucketSiteState(bucket, settings);
  const members = listed.flatMap((setting): [string, unknown][] => {
    const bytes = sharedDocument(setting, settings);
    const updatedMs = settings.updatedMs.get(setting.document) ?? 0;
    const isUnset = bytes === undefined && updatedMs <= originMs;
    return [
      [setting.listed, encodeMember(setting.listed, bytes)],
      [setting.time, wireTime(isUnset ? 0 : Math.max(updatedMs, originMs))],
    ];
  });
  const waits = awaited
    .flatMap((id) => problems.catchUps.get(`${id}/${bucket}`) ?? [])
    .map(({ reason, remedy }) => `${reason}; ${remedy}`);
  return {
    bucket,
    ...Object.fromEntries(members),
    replicationConfig: encodeMember('replicationConfig', settings.documents.get('ReplicationConfigXML')),
    replicationConfigTimestamp: wireTime(settings.updatedMs.get('ReplicationConfigXML')),
    bucketTimestamp: wireTime(liveMs),
    bucketDeletedTimestamp: wireTime(0),
    mts: { originMs, replacedMs, awaited, waits },
  };
}

async function identityInfo({ changes, clock }: SiteContext, query: InfoQuery): Promise<object> {
  const wantsPolicy = selection(query, 'policies', 'policy');
  const wantsUser = selection(query, 'users', 'user');
  const wantsGroup = selection(query, 'groups', 'group');
  if (!wantsPolicy && !wantsUser && !wantsGroup) return {};
  const directory = await changes.directory();
  const listed = (wants: (name: string) => boolean, all: Entries): object => {
    // List no times for MinIO. It spreads the identity of the site with the latest time, which must be the primary.
    const timeOf = (own: string | undefined): string =>
      (query['minio-view'] === 'true' ? undefined : own) ?? wireTime(0);
    const wanted = all.filter(([name]) => wants(name));
    return Object.fromEntries(
      wanted.map(([name, info, updatedAt]) => [name, { ...info, updatedAt: timeOf(updatedAt) }]),
    );
  };
  return {
    ...(wantsPolicy && { Policies: listed(wantsPolicy, wirePolicies(directory)) }),
    ...(wantsUser && {
      UserInfoMap: listed(wantsUser, wireUsers(directory, changes.root, clock.now())),
      UserPolicies: listed(wantsUser, [
        ...wireMappings(directory.externalAttachments, 'attachedToOutsider'),
        ...wireMappings(directory.userAttachments, 'attachedToUser'),
      ]),
    }),
    ...(wantsGroup && {
      GroupDescMap: listed(wantsGroup, wireGroups(directory)),
      GroupPolicies: listed(wantsGroup, wireMappings(directory.groupAttachments, 'attachedToGroup')),
    }),
  };
}

type Entries = readonly (readonly [name: string, info: object, updatedAt?: string | undefined])[];

const wirePolicies = (directory: Directory): Entries =>
  directory.policyNames.map((name) => {
    const { document, updatedAt } = directory.policy(name) ?? {};
    return [name, { policy: document }, updatedAt];
  });

/** Without times, as in MinIO. */
const wireUsers = ({ users, accessKeys, temporary }: Directory, root: string, nowMs: number): Entries =>
  [...users, ...accessKeys, ...temporary]
    .filter(([name, { parent }]) => name !== SITE_ACCESS_KEY && parent !== root)
    .filter(([, { expiresMs = Infinity }]) => expiresMs > nowMs)
    .map(([name, { isEnabled }]) => [name, { status: isEnabled ? 'on' : 'off' }]);

const wireMappings = (all: ReadonlyMap<string, Attachment>, kind: IdentityKind): Entries =>
  [...all].map(([name, { policies, updatedAt }]) => {
    const [userType, isGroup] = [kind === 'attachedToOutsider' ? 1 : 0, kind === 'attachedToGroup'];
    return [name, { userOrGroup: name, userType, isGroup, policy: policies.join(',') }, updatedAt];
  });

/** MinIO also lists each LDAP group that has policies, without a status or members. */
const wireGroups = ({ groups, groupAttachments }: Directory): Entries => [
  ...[...groupAttachments]
    .filter(([name, { policies }]) => isExternalGroup(name) && policies.length > 0)
    .map(
      ([name, { policies, updatedAt }]) => [name, { name, status: '', policy: policies.join(',') }, updatedAt] as const,
    ),
  ...[...groups].map(([name, { isEnabled, members, updatedAt }]) => {
    const policy = groupAttachments.get(name)?.policies.join(',') ?? '';
    return [name, { name, status: isEnabled ? 'enabled' : 'disabled', members, policy }, updatedAt] as const;
  }),
];
