/**
 * `metainfo`: this site's buckets and identities as its peers compare them. MinIO overwrites whatever has an older time
 * than the one reported here, and force-deletes a bucket that is reported as deleted, so deletions are never reported.
 */
import { bucketLifecycle, bucketSiteState, storedLifecycle, type BucketSettings } from '../../shared/bucket/index.js';
import { isExternalGroup } from '../../shared/policy/index.js';
import { SITE_ACCESS_KEY, type Attachment, type Directory, type IdentityKind } from '../iam/index.js';
import { findBucket, sentIdentity } from './buckets/identity.js';
import { encodeMember, expiryRules, sharedDocument, sharedSettings } from './buckets/settings.js';
import type { SiteContext } from './context.js';
import { ownIdentities } from './identities/heal.js';
import { guardedIdentities } from './identities/minio-repairs.js';
import { isCredential } from './identities/precedence.js';
import { replicatesExpiry, wireSites, wireTime, type SiteState } from './state.js';
import { quarantineNotice } from './waits.js';

export type InfoQuery = Readonly<Record<string, string>>;

/** The names that a query asks for, of one kind. */
export function selection(query: InfoQuery, flag: string, entity: string): ((name: string) => boolean) | undefined {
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
    ...(await identityInfo(context, state, query)),
    ...(query['peer-state'] === 'true' && {
      State: { name: self.name, peers: wireSites(sites), updatedAt: wireTime(updatedMs) },
      mtsEpochs: await epochInfo(context, state),
      mtsNowMs: context.clock.now(),
    }),
    ...(query['mts-accounts'] === 'true' && { mtsAccounts: await accountInfo(context) }),
    mtsHasSender: query['mts-sender'] && (await context.replication.hasSender(query['mts-sender'])),
    mtsQuarantine: query['mts-quarantine'] && (await quarantineNotice(context, self.name)),
    mts: true,
    mtsGrantTimes: true,
    mtsNamesSender: true,
    mtsTombstones: true,
  };
}

async function epochInfo({ epochs }: SiteContext, { peers, updatedMs }: SiteState): Promise<object> {
  const entries = peers.map(async (site) => {
    const { held, confirmed, steps, joinedMs = updatedMs, returnedMs } = await epochs.of(site);
    return [site.deploymentID, { held, confirmed, steps, joinedMs, returnedMs }] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}

async function accountInfo({ changes, clock, recorder }: SiteContext): Promise<object> {
  const all = [...ownIdentities(await changes.directory(), changes.root, clock.now(), await recorder.secretKey())];
  return Object.fromEntries(all.filter(({ kind }) => isCredential(kind)).map(({ name, ...info }) => [name, info]));
}

/**
 * How far this site's stored times can be ahead of MinIO's clock. Settings are listed that much earlier, because MinIO's
 * healing would otherwise take them over in spite of its own later change. It takes over no identities.
 */
async function aheadOfMinio({ clients, epochs }: SiteContext, { peers }: SiteState): Promise<number> {
  const shifts = clients
    .possibleMinios(peers)
    .map(async (site) => [(await epochs.of(site)).shiftMs ?? 0, clients.last(site)?.clock.shiftMs ?? 0]);
  return Math.max(0, ...(await Promise.all(shifts)).flat());
}

async function bucketInfo(context: SiteContext, state: SiteState, query: InfoQuery): Promise<object> {
  const { store } = context;
  const isForMinio = query['minio-view'] === 'true';
  const isOne = query['entity'] === 'bucket';
  const wantsBucket = selection(query, 'buckets', 'bucket');
  const wantsRule = replicatesExpiry(state) ? selection(query, 'ilm-expiry-rules', 'ilm-expiry-rule') : undefined;
  if (wantsBucket === undefined && wantsRule === undefined) return {};
  const names = isOne ? [query['entityvalue'] ?? ''] : (await store.listBuckets()).map(({ name }) => name);
  const aheadMs = isForMinio ? await aheadOfMinio(context, state) : 0;
  const buckets = new Map<string, object>();
  const rules = new Map<string, object>();
  for (const bucket of names) {
    const settings = await findBucket(store, bucket);
    if (settings === undefined) continue;
    if (wantsBucket !== undefined)
      buckets.set(bucket, wireBucket(context, state, { bucket, settings, isForMinio, aheadMs }));
    for (const rule of wantsRule === undefined ? [] : expiryRules(bucketLifecycle(settings)?.rules ?? [], isForMinio)) {
      const text = /<Rule>.*<\/Rule>/s.exec(storedLifecycle({ rules: [rule] }))?.[0];
      const updatedAt = wireTime(settings.updatedMs.get('LifecycleConfigXML'));
      if (wantsRule?.(rule.id) === true) rules.set(rule.id, { 'ilm-rule': text, bucket, updatedAt });
    }
  }
  return { Buckets: Object.fromEntries(buckets), ILMExpiryRules: Object.fromEntries(rules) };
}

interface ListedBucket {
  readonly bucket: string;
  readonly settings: BucketSettings;
  readonly isForMinio: boolean;
  readonly aheadMs: number;
}

function wireBucket(
  { problems }: SiteContext,
  state: SiteState,
  { bucket, settings, isForMinio, aheadMs }: ListedBucket,
): object {
  const siteState = bucketSiteState(bucket, settings);
  const { originMs, liveMs, awaited } = siteState;
  const members = sharedSettings(state, !isForMinio).flatMap((setting): [string, unknown][] => {
    const bytes = sharedDocument(setting, settings);
    const updatedMs = settings.updatedMs.get(setting.document) ?? 0;
    const isUnset = bytes === undefined && updatedMs <= originMs;
    return [
      [setting.listed, encodeMember(setting.listed, bytes)],
      [setting.time, wireTime(isUnset ? 0 : updatedMs > originMs ? updatedMs - aheadMs : originMs)],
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
    mts: { ...sentIdentity(siteState), awaited, waits },
  };
}

async function identityInfo(context: SiteContext, state: SiteState, query: InfoQuery): Promise<object> {
  const { changes, clock } = context;
  const [policies, users, groups] = [
    selection(query, 'policies', 'policy'),
    selection(query, 'users', 'user'),
    selection(query, 'groups', 'group'),
  ];
  if (!policies && !users && !groups) return {};
  const directory = await changes.directory();
  const isGuarded = query['minio-view'] === 'true' ? await guardedIdentities(context, state) : undefined;
  const timeOf: ListedTime = (kind, name, otherwise) => (isGuarded?.(kind, name) ? wireTime(clock.now()) : otherwise);
  const chosen = (wants: (name: string) => boolean, all: readonly (readonly [string, object])[]): object =>
    Object.fromEntries(all.filter(([name]) => wants(name)));
  return {
    ...(policies && { Policies: chosen(policies, wirePolicies(directory)) }),
    ...(users && {
      UserInfoMap: chosen(users, wireUsers(directory, changes.root, clock.now(), timeOf)),
      UserPolicies: chosen(users, [
        ...wireMappings(directory.externalAttachments, 'attachedToOutsider', timeOf),
        ...wireMappings(directory.userAttachments, 'attachedToUser', timeOf),
      ]),
    }),
    ...(groups && {
      GroupDescMap: chosen(groups, wireGroups(directory)),
      GroupPolicies: chosen(groups, wireMappings(directory.groupAttachments, 'attachedToGroup', timeOf)),
    }),
  };
}

type Entries = readonly (readonly [name: string, info: object])[];

const wirePolicies = (directory: Directory): Entries =>
  directory.policyNames.map((name) => {
    const { document, updatedAt = wireTime(0) } = directory.policy(name) ?? {};
    return [name, { policy: document, updatedAt }];
  });

/** MinIO repairs an identity only from the site that lists the latest time, so the present time prevents that. */
type ListedTime = (kind: IdentityKind, name: string, otherwise: string) => string;

/** Without times, as in MinIO, which then repairs a user towards this site. */
const wireUsers = (
  { users, accessKeys, temporary }: Directory,
  root: string,
  nowMs: number,
  timeOf: ListedTime,
): Entries =>
  [...users, ...accessKeys, ...temporary]
    .filter(
      ([name, { parent, expiresMs = Infinity }]) => name !== SITE_ACCESS_KEY && parent !== root && expiresMs > nowMs,
    )
    .map(([name, { isEnabled }]) => [
      name,
      {
        status: isEnabled ? 'on' : 'off',
        updatedAt: timeOf(users.has(name) ? 'user' : 'accessKey', name, wireTime(0)),
      },
    ]);

const wireMappings = (all: ReadonlyMap<string, Attachment>, kind: IdentityKind, timeOf: ListedTime): Entries =>
  [...all].map(([name, { policies, updatedAt }]) => [
    name,
    {
      userOrGroup: name,
      userType: kind === 'attachedToOutsider' ? 1 : 0,
      isGroup: kind === 'attachedToGroup',
      policy: policies.join(','),
      updatedAt: timeOf(kind, name, updatedAt),
    },
  ]);

/** MinIO also lists each LDAP group that has policies, without a status or members. */
const wireGroups = ({ groups, groupAttachments }: Directory): Entries => [
  ...[...groupAttachments]
    .filter(([name, { policies }]) => isExternalGroup(name) && policies.length > 0)
    .map(
      ([name, { policies, updatedAt }]) => [name, { name, status: '', policy: policies.join(','), updatedAt }] as const,
    ),
  ...[...groups].map(([name, { isEnabled, members, updatedAt }]) => {
    const policy = groupAttachments.get(name)?.policies.join(',') ?? '';
    return [name, { name, status: isEnabled ? 'enabled' : 'disabled', members, policy, updatedAt }] as const;
  }),
];
