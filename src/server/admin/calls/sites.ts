/** Site replication: the calls of `admin replicate`, and those that peer sites make. */
import { isolatedError } from '../../../shared/base/index.js';
import { SENDER_HEADER } from '../../../shared/bucket/index.js';
import { SITE_ACCESS_KEY } from '../../iam/index.js';
import { loadJoinCalls } from '../../join/index.js';
import { requireMemberSite } from '../../s3/index.js';
import type { SiteApi } from '../../sites/index.js';
import type { AdminCall, AdminRequest } from '../context.js';
import { invalidArgument } from '../errors.js';
import { jsonLines } from '../json-lines.js';
import { readLargeJson, readSealedText } from '../sealed.js';
import { authorizeAlignment, authorizePeerBucketOperation, authorizePeerChange } from './peer-actions.js';
import { metricsStream } from './streams.js';

/** Large enough for a group with about ten thousand members, or for the largest bucket setting in base64. */
const BODY_BYTES_MAX = 4 * 1024 * 1024;

type SiteCall = (sites: SiteApi, request: AdminRequest) => Promise<object | void> | object;

const queryOf = ({ query }: AdminRequest): Record<string, string> => Object.fromEntries(query.pairs);
const bodyOf = (request: AdminRequest): Promise<Buffer> => readLargeJson(request, BODY_BYTES_MAX);
const isSet = ({ query }: AdminRequest, name: string): boolean => query.get(name) === 'true';

/**
 * A peer site receives all secret keys and can create any user with any policy. So a requester who adds or changes a
 * peer needs the permissions to export and import IAM and to attach policies.
 */
function demandAllIdentities(request: AdminRequest): void {
  if (request.who.accessKey === SITE_ACCESS_KEY) return;
  for (const action of ['ExportIAM', 'ImportIAM']) request.demand([action]);
  request.demand(['AttachUserOrGroupPolicy', 'UpdatePolicyAssociation']);
}

const add: SiteCall = async (sites, request) => {
  demandAllIdentities(request);
  const options = {
    replicatesExpiry: isSet(request, 'replicateILMExpiry'),
    isForced: isSet(request, 'force'),
    allowsRemovals: isSet(request, 'allowRemovals'),
    limits: request.query.get('limits'),
    returning: request.query.get('returning')?.split('\n') ?? [],
  };
  const [body, { prepareJoin }] = await Promise.all([readSealedText(request), loadJoinCalls()]);
  return sites.admin.add(request.who, () => prepareJoin(sites.service.context, body, options));
};

const align: AdminCall = async ({ sites, store }, request) => {
  demandAllIdentities(request);
  for (const { name } of await store.listBuckets()) await authorizeAlignment(request, name);
  const [body, { context }, { alignSite }] = await Promise.all([
    readSealedText(request),
    sites.service(),
    loadJoinCalls(),
  ]);
  const options = {
    isDryRun: request.query.get('dryRun') !== 'false',
    isReturning: isSet(request, 'returning'),
    isDoubtful: isSet(request, 'doubtful'),
    limits: request.query.get('limits'),
    replicatesExpiry: isSet(request, 'replicateILMExpiry'),
  };
  if (options.isDryRun) request.note('unrecorded');
  return jsonLines((signal) => alignSite(context, body, { ...options, signal }));
};

const join: SiteCall = async (sites, request) => {
  demandAllIdentities(request);
  const [body, { admitUnaligned }] = await Promise.all([readSealedText(request), loadJoinCalls()]);
  await sites.peer.join(request.who, body, (peers, lock) =>
    admitUnaligned(sites.service.context, request.who, peers, lock),
  );
};

const edit: SiteCall = async (sites, request) => {
  demandAllIdentities(request);
  const [enables, disables] = [
    isSet(request, 'enableILMExpiryReplication'),
    isSet(request, 'disableILMExpiryReplication'),
  ];
  if (enables && disables) throw invalidArgument('Expiration rules cannot be both enabled and disabled.');
  return sites.admin.edit(await readSealedText(request), enables === disables ? undefined : enables);
};

/**
 * Makes this site the primary, whose identities and buckets the other sites copy. That needs all IAM permissions,
 * because this site's identities replace those of all sites.
 */
const promote: SiteCall = (sites, request) => {
  demandAllIdentities(request);
  if (isSet(request, 'dryRun')) request.note('unrecorded');
  return sites.admin.promote({ isForced: isSet(request, 'force'), isDryRun: isSet(request, 'dryRun') });
};

const snapshot: SiteCall = (sites, request) => {
  request.message.resume();
  return sites.peer.snapshot(request.who, Number(request.query.get('since') ?? -1));
};

const metainfo: SiteCall = async (sites, request) => {
  if (isSet(request, 'mts-history'))
    return { mtsHistory: await (await loadJoinCalls()).siteHistory(sites.service.context) };
  const isMinio = request.message.headers['user-agent']?.startsWith('MinIO') === true;
  // `requireMembers` checks that the sender is still one of the replicated sites. Skip it for the queries `peer-state`
  // and `mts-sender`: the check itself sends those queries, so two sites would check each other without end.
  const isProbe = !isMinio && (isSet(request, 'peer-state') || request.query.has('mts-sender'));
  if (request.who.accessKey === SITE_ACCESS_KEY && !isProbe)
    await sites.service.senders.requireMembers(String(request.message.headers[SENDER_HEADER] ?? ''));
  return sites.admin.metainfo({ 'minio-view': String(isMinio), ...queryOf(request) });
};

const receiving =
  (
    method: Exclude<keyof SiteApi['peer'], 'join' | 'snapshot' | 'receiveBucketOperation'>,
    authorize?: (request: AdminRequest, body: Uint8Array) => Promise<void>,
  ): SiteCall =>
  async (sites, request) => {
    const body = await bodyOf(request);
    await authorize?.(request, body);
    return sites.peer[method](request.who, body);
  };

/**
 * The value of the parameter `types` that selects the real-time metrics of a site's resync. Clients never combine it
 * with other types.
 */
const SITE_RESYNC = '16';
const PROGRESS_MS = 1000;

/** Adds the progress of a site's resync to the real-time metrics. */
export function withSiteResync(otherMetrics: AdminCall): AdminCall {
  return async (context, request) => {
    const { query } = request;
    if (query.get('types') !== SITE_RESYNC) return otherMetrics(context, request);
    const sites = await context.sites.api();
    return metricsStream(query, PROGRESS_MS, async (final) => {
      const siteResync = await sites.admin.resyncProgress(query.get('by-depID') ?? '');
      return { hosts: [], aggregated: { siteResync }, final };
    });
  };
}

function row(method: string, path: string, name: string, action: string, siteCall: SiteCall) {
  const call: AdminCall = async (context, request) => {
    if (context.isIsolated && !['info', 'status'].includes(path)) throw isolatedError('take part in site replication');
    // Accept `peer/edit` even if the sender cannot be reached at its known endpoint: a site that has moved uses this
    // call to announce its new endpoint.
    if (request.who.accessKey === SITE_ACCESS_KEY)
      await requireMemberSite(context.sites, request.message, {
        mayBeUnreachable: path === 'peer/edit',
        mayBeLeaving: path === 'peer/remove',
      });
    const json = await siteCall(await context.sites.api(), request);
    return json === undefined ? { empty: 200 } : { json };
  };
  return { method, path: `site-replication/${path}`, name, needs: [`SiteReplication${action}`], call };
}

export const SITE_CALLS = [
  row('PUT', 'add', 'SiteReplicationAdd', 'Add', add),
  row('PUT', 'edit', 'SiteReplicationEdit', 'Add', edit),
  row('PUT', 'remove', 'SiteReplicationRemove', 'Remove', async (sites, request) =>
    sites.admin.remove(await bodyOf(request)),
  ),
  row('PUT', 'promote', 'SiteReplicationPromote', 'Add', promote),
  row('PUT', 'clear-saved', 'SiteReplicationClearSaved', 'Add', (sites) => sites.admin.clearSaved()),
  row('GET', 'info', 'SiteReplicationInfo', 'Info', (sites) => sites.admin.info()),
  row('GET', 'status', 'SiteReplicationStatus', 'Info', (sites, request) => sites.admin.status(queryOf(request))),
  row('GET', 'metainfo', 'SiteReplicationMetaInfo', 'Info', metainfo),
  row('PUT', 'resync/op', 'SiteReplicationResyncOp', 'Resync', async (sites, request) =>
    sites.admin.resync(request.query.get('operation') ?? '', await bodyOf(request)),
  ),
  row('PUT', 'state/edit', 'SRStateEdit', 'Operation', receiving('receiveState')),
  row('GET', 'peer/idp-settings', 'SRPeerGetIDPSettings', 'Add', (sites) => sites.admin.idpSettings()),
  row('PUT', 'peer/join', 'SRPeerJoin', 'Add', join),
  {
    method: 'PUT',
    path: 'site-replication/peer/align',
    name: 'SRPeerAlign',
    needs: ['SiteReplicationAdd'],
    call: align,
  },
  row('PUT', 'peer/edit', 'SRPeerEdit', 'Add', receiving('receiveEdit')),
  row('PUT', 'peer/remove', 'SRPeerRemove', 'Remove', receiving('receiveRemoval')),
  row('PUT', 'peer/iam-item', 'SRPeerReplicateIAMItem', 'Operation', receiving('receiveIdentity')),
  row('PUT', 'peer/bucket-meta', 'SRPeerReplicateBucketItem', 'Operation', receiving('receiveSetting')),
  row('PUT', 'peer/hint', 'SRPeerHint', 'Operation', receiving('receiveHint')),
  row('PUT', 'peer/snapshot', 'SRPeerSnapshot', 'Operation', snapshot),
  row('PUT', 'peer/change', 'SRPeerChange', 'Operation', receiving('receiveChange', authorizePeerChange)),
  row('PUT', 'peer/handover', 'SRPeerHandover', 'Operation', receiving('receiveHandover')),
  row('PUT', 'peer/checkpoint', 'SRPeerCheckpoint', 'Operation', receiving('receiveCheckpoint')),
  row('PUT', 'peer/missing', 'SRPeerMissingVersions', 'Operation', receiving('receiveMissing')),
  row('PUT', 'peer/bucket-ops', 'SRPeerBucketOps', 'Operation', async (sites, request) => {
    await authorizePeerBucketOperation(request, queryOf(request));
    return sites.peer.receiveBucketOperation(request.who, queryOf(request));
  }),
];
