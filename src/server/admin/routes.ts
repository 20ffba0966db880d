/** Every admin call: method, path below `/minio/admin/v3/`, MinIO's handler name, and the handler. */
import { PROVISIONING_CALLS } from './calls/provisioning.js';
import { LOSS_CALLS } from './calls/losses.js';
import { MAINTENANCE_CALLS } from './calls/maintenance.js';
import type { AdminCall } from './context.js';
import {
  accessKeyInfo,
  createAccessKey,
  deleteAccessKey,
  editAccessKey,
  listAccessKeys,
  listServiceAccounts,
  revokeTokens,
  serviceAccountInfo,
  temporaryInfo,
} from './calls/access-keys.js';
import { accountInfo } from './calls/account-info.js';
import { oneImportAtATime } from './calls/archive-body.js';
import { exportBuckets, importBuckets } from './calls/bucket-archive.js';
import {
  clearHistory,
  describeSettings,
  exportSettings,
  importSettings,
  listHistory,
  resetSettings,
  restoreFromHistory,
  setSettings,
  showSettings,
} from './calls/configuration.js';
import { listDeadLetters, removeDeadLetters, replayDeadLetters } from './calls/dead-letters.js';
import { driveSpeedTest, networkSpeedTest, profile, topLocks } from './calls/diagnostics.js';
import { adoptFormerRoot } from './calls/former-root.js';
import { backgroundHealStatus, heal } from './calls/heal.js';
import { listHistoryEvents } from './calls/history.js';
import * as jobs from './calls/jobs.js';
import { createKey, keyStatus, kmsStatus, listKeys } from './calls/kms.js';
import { dataUsageInfo, serverInfo, storageInfo } from './calls/info.js';
import { IAM_ARCHIVE_CALLS } from './calls/iam-archive.js';
import { addProvider, editProvider, removeProvider, showProviders } from './calls/identity-providers.js';
import { inspectData } from './calls/inspect.js';
import {
  addPolicy,
  attachPolicy,
  deletePolicy,
  detachPolicy,
  listPolicies,
  policyEntities,
  policyInfo,
  replacePolicies,
} from './calls/policies.js';
import {
  attachToExternalUser,
  createExternalUserKey,
  detachFromExternalUser,
  listExternalUserKeys,
  listKeysOfExternalUser,
  externalEntities,
} from './calls/ldap.js';
import { listNarrowedPolicies } from './calls/narrowed-policies.js';
import { listProvidersKeys } from './calls/openid.js';
import { ownFolders, ownPermissions } from './calls/own-permissions.js';
import { bucketAccess } from './calls/bucket-access.js';
import { simulatePolicy } from './calls/simulate-policy.js';
import {
  batchJobStatus,
  cancelBatchJob,
  describeBatchJob,
  dryRunBatchJob,
  listBatchJobs,
  startBatchJob,
} from './calls/batch.js';
import { POOL_CALLS } from './calls/pools.js';
import { BUCKET_CALLS } from './calls/bucket-calls.js';
import { replicationDiff, replicationFailures, replicationStatusCall, verifyReplication } from './calls/replication.js';
import { restartNode, service } from './calls/service.js';
import { SITE_CALLS, withSiteResync } from './calls/sites.js';
import { QUARANTINE_CALLS } from './calls/quarantine.js';
import { SPACE_CALLS } from './calls/space.js';
import { consoleLog, realtimeMetrics, trace } from './calls/streams.js';
import {
  addTier,
  editTier,
  listTiers,
  recallTier,
  removeTier,
  tierStats,
  unavailableTiers,
  verifyTier,
} from './calls/tiers.js';
import { traffic } from './calls/traffic.js';
import { listOpenDirectories } from './calls/open-directories.js';
import { listUndecryptable } from './calls/undecryptable.js';
import { groupInfo, listGroups, setStatusOfGroup, updateMembers } from './calls/groups.js';
import { SSH_KEY_CALLS } from './calls/ssh-keys.js';
import { addUser, deleteUser, listUsers, setStatusOfUser, userInfo } from './calls/users.js';

interface Row {
  readonly method: string;
  /** A path that ends in a slash matches as a prefix. */
  readonly path: string;
  readonly name: string;
  /**
   * One of these policy actions must be allowed. If the list is empty, `call` does its own authorization, because the
   * required action depends on the request.
   */
  readonly needs: readonly string[];
  readonly call: AdminCall;
  /** `needs` is checked against the KMS key that the request names, or else against the default key. */
  readonly isAboutKey?: true;
  /** `needs` is checked against the bucket that the request names, so a policy for that bucket alone suffices. */
  readonly isAboutBucket?: true;
}

const ATTACHING = ['UpdatePolicyAssociation', 'AttachUserOrGroupPolicy'];

export const ADMIN_CALLS: readonly Row[] = [
  { method: 'GET', path: 'info', name: 'ServerInfo', needs: ['ServerInfo'], call: serverInfo },
  { method: 'GET', path: 'storageinfo', name: 'StorageInfo', needs: ['StorageInfo'], call: storageInfo },
  { method: 'GET', path: 'datausageinfo', name: 'DataUsageInfo', needs: ['DataUsageInfo'], call: dataUsageInfo },
  { method: 'GET', path: 'accountinfo', name: 'AccountInfo', needs: [], call: accountInfo },
  { method: 'POST', path: 'service', name: 'Service', needs: [], call: service },
  { method: 'POST', path: 'heal/', name: 'Heal', needs: ['Heal'], call: heal },
  {
    method: 'POST',
    path: 'background-heal/status',
    name: 'BackgroundHealStatus',
    needs: ['Heal'],
    call: backgroundHealStatus,
  },
  { method: 'GET', path: 'metrics', name: 'Metrics', needs: ['ServerInfo'], call: withSiteResync(realtimeMetrics) },
  { method: 'GET', path: 'trace', name: 'Trace', needs: ['ServerTrace'], call: trace },
  { method: 'GET', path: 'log', name: 'ConsoleLog', needs: ['ConsoleLog'], call: consoleLog },
  { method: 'GET', path: 'top/locks', name: 'TopLocks', needs: ['TopLocksInfo'], call: topLocks },
  { method: 'POST', path: 'speedtest/drive', name: 'DriveSpeedtest', needs: ['OBDInfo'], call: driveSpeedTest },
  { method: 'POST', path: 'speedtest/net', name: 'Netperf', needs: ['OBDInfo'], call: networkSpeedTest },
  { method: 'POST', path: 'profile', name: 'Profile', needs: ['Profiling'], call: profile },
  { method: 'GET', path: 'inspect-data', name: 'InspectData', needs: ['InspectData'], call: inspectData },
  { method: 'POST', path: 'inspect-data', name: 'InspectData', needs: ['InspectData'], call: inspectData },
  { method: 'GET', path: 'help-config-kv', name: 'HelpConfigKV', needs: ['ConfigUpdate'], call: describeSettings },
  { method: 'GET', path: 'get-config-kv', name: 'GetConfigKV', needs: ['ConfigUpdate'], call: showSettings },
  { method: 'PUT', path: 'set-config-kv', name: 'SetConfigKV', needs: ['ConfigUpdate'], call: setSettings },
  { method: 'DELETE', path: 'del-config-kv', name: 'DelConfigKV', needs: ['ConfigUpdate'], call: resetSettings },
  {
    method: 'GET',
    path: 'list-config-history-kv',
    name: 'ListConfigHistoryKV',
    needs: ['ConfigUpdate'],
    call: listHistory,
  },
  {
    method: 'PUT',
    path: 'restore-config-history-kv',
    name: 'RestoreConfigHistoryKV',
    needs: ['ConfigUpdate'],
    call: restoreFromHistory,
  },
  {
    method: 'DELETE',
    path: 'clear-config-history-kv',
    name: 'ClearConfigHistoryKV',
    needs: ['ConfigUpdate'],
    call: clearHistory,
  },
  { method: 'GET', path: 'config', name: 'GetConfig', needs: ['ConfigUpdate'], call: exportSettings },
  { method: 'PUT', path: 'config', name: 'SetConfig', needs: ['ConfigUpdate'], call: importSettings },
  { method: 'GET', path: 'list-users', name: 'ListUsers', needs: ['ListUsers'], call: listUsers },
  { method: 'GET', path: 'user-info', name: 'GetUserInfo', needs: [], call: userInfo },
  { method: 'PUT', path: 'add-user', name: 'AddUser', needs: [], call: addUser },
  {
    method: 'PUT',
    path: 'set-user-status',
    name: 'SetUserStatus',
    needs: ['EnableUser', 'DisableUser'],
    call: setStatusOfUser,
  },
  { method: 'DELETE', path: 'remove-user', name: 'RemoveUser', needs: ['DeleteUser'], call: deleteUser },
  { method: 'GET', path: 'groups', name: 'ListGroups', needs: ['ListGroups'], call: listGroups },
  { method: 'GET', path: 'group', name: 'GetGroup', needs: ['GetGroup'], call: groupInfo },
  {
    method: 'PUT',
    path: 'update-group-members',
    name: 'UpdateGroupMembers',
    needs: ['AddUserToGroup', 'RemoveUserFromGroup'],
    call: updateMembers,
  },
  {
    method: 'PUT',
    path: 'set-group-status',
    name: 'SetGroupStatus',
    needs: ['EnableGroup', 'DisableGroup'],
    call: setStatusOfGroup,
  },
  {
    method: 'GET',
    path: 'list-canned-policies',
    name: 'ListCannedPolicies',
    needs: ['ListUserPolicies'],
    call: listPolicies,
  },
  { method: 'GET', path: 'info-canned-policy', name: 'InfoCannedPolicy', needs: ['GetPolicy'], call: policyInfo },
  { method: 'PUT', path: 'add-canned-policy', name: 'AddCannedPolicy', needs: ['CreatePolicy'], call: addPolicy },
  {
    method: 'DELETE',
    path: 'remove-canned-policy',
    name: 'RemoveCannedPolicy',
    needs: ['DeletePolicy'],
    call: deletePolicy,
  },
  {
    method: 'PUT',
    path: 'set-user-or-group-policy',
    name: 'SetPolicyForUserOrGroup',
    needs: ['AttachUserOrGroupPolicy'],
    call: replacePolicies,
  },
  { method: 'POST', path: 'idp/builtin/policy/attach', name: 'AttachPolicy', needs: ATTACHING, call: attachPolicy },
  { method: 'POST', path: 'idp/builtin/policy/detach', name: 'DetachPolicy', needs: ATTACHING, call: detachPolicy },
  {
    method: 'GET',
    path: 'idp/builtin/policy-entities',
    name: 'ListPolicyMappingEntities',
    needs: ['ListGroups', 'ListUsers', 'ListUserPolicies'],
    call: policyEntities,
  },
  { method: 'GET', path: 'idp-config/', name: 'ListIdentityProviderCfg', needs: ['ConfigUpdate'], call: showProviders },
  { method: 'PUT', path: 'idp-config/', name: 'AddIdentityProviderCfg', needs: ['ConfigUpdate'], call: addProvider },
  {
    method: 'POST',
    path: 'idp-config/',
    name: 'UpdateIdentityProviderCfg',
    needs: ['ConfigUpdate'],
    call: editProvider,
  },
  {
    method: 'DELETE',
    path: 'idp-config/',
    name: 'DeleteIdentityProviderCfg',
    needs: ['ConfigUpdate'],
    call: removeProvider,
  },
  {
    method: 'POST',
    path: 'idp/ldap/policy/attach',
    name: 'AttachPolicyLDAP',
    needs: ATTACHING,
    call: attachToExternalUser,
  },
  {
    method: 'POST',
    path: 'idp/ldap/policy/detach',
    name: 'DetachPolicyLDAP',
    needs: ATTACHING,
    call: detachFromExternalUser,
  },
  {
    method: 'GET',
    path: 'idp/ldap/policy-entities',
    name: 'ListLDAPPolicyMappingEntities',
    needs: ['ListGroups', 'ListUsers', 'ListUserPolicies'],
    call: externalEntities,
  },
  {
    method: 'PUT',
    path: 'idp/ldap/add-service-account',
    name: 'AddServiceAccountLDAP',
    needs: [],
    call: createExternalUserKey,
  },
  {
    method: 'GET',
    path: 'idp/ldap/list-access-keys',
    name: 'ListAccessKeysLDAP',
    needs: [],
    call: listKeysOfExternalUser,
  },
  {
    method: 'GET',
    path: 'idp/ldap/list-access-keys-bulk',
    name: 'ListAccessKeysLDAPBulk',
    needs: [],
    call: listExternalUserKeys,
  },
  {
    method: 'GET',
    path: 'idp/openid/list-access-keys-bulk',
    name: 'ListAccessKeysOpenIDBulk',
    needs: [],
    call: listProvidersKeys,
  },
  { method: 'PUT', path: 'add-service-account', name: 'AddServiceAccount', needs: [], call: createAccessKey },
  { method: 'POST', path: 'update-service-account', name: 'UpdateServiceAccount', needs: [], call: editAccessKey },
  { method: 'GET', path: 'info-service-account', name: 'InfoServiceAccount', needs: [], call: serviceAccountInfo },
  { method: 'GET', path: 'list-service-accounts', name: 'ListServiceAccounts', needs: [], call: listServiceAccounts },
  { method: 'DELETE', path: 'delete-service-account', name: 'DeleteServiceAccount', needs: [], call: deleteAccessKey },
  { method: 'GET', path: 'list-access-keys-bulk', name: 'ListAccessKeysBulk', needs: [], call: listAccessKeys },
  { method: 'GET', path: 'info-access-key', name: 'InfoAccessKey', needs: [], call: accessKeyInfo },
  {
    method: 'GET',
    path: 'temporary-account-info',
    name: 'TemporaryAccountInfo',
    needs: ['ListTemporaryAccounts'],
    call: temporaryInfo,
  },
  { method: 'POST', path: 'revoke-tokens/', name: 'RevokeTokens', needs: [], call: revokeTokens },
  ...IAM_ARCHIVE_CALLS,
  {
    method: 'GET',
    path: 'export-bucket-metadata',
    name: 'ExportBucketMetadata',
    needs: ['ExportBucketMetadata'],
    call: exportBuckets,
  },
  {
    method: 'PUT',
    path: 'import-bucket-metadata',
    name: 'ImportBucketMetadata',
    needs: ['ImportBucketMetadata'],
    call: oneImportAtATime(importBuckets),
  },
  { method: 'POST', path: 'start-job', name: 'StartBatchJob', needs: ['StartBatchJob'], call: startBatchJob },
  { method: 'GET', path: 'list-jobs', name: 'ListBatchJobs', needs: ['ListBatchJobs'], call: listBatchJobs },
  { method: 'GET', path: 'status-job', name: 'BatchJobStatus', needs: ['ListBatchJobs'], call: batchJobStatus },
  {
    method: 'GET',
    path: 'describe-job',
    name: 'DescribeBatchJob',
    needs: ['DescribeBatchJob'],
    call: describeBatchJob,
  },
  { method: 'DELETE', path: 'cancel-job', name: 'CancelBatchJob', needs: ['CancelBatchJob'], call: cancelBatchJob },
  { method: 'PUT', path: 'tier', name: 'AddTier', needs: ['SetTier'], call: addTier },
  { method: 'GET', path: 'tier', name: 'ListTier', needs: ['ListTier'], call: listTiers },
  { method: 'POST', path: 'tier/', name: 'EditTier', needs: ['SetTier'], call: editTier },
  { method: 'GET', path: 'tier/', name: 'VerifyTier', needs: ['ListTier'], call: verifyTier },
  { method: 'DELETE', path: 'tier/', name: 'RemoveTier', needs: ['SetTier'], call: removeTier },
  { method: 'GET', path: 'tier-stats', name: 'TierStats', needs: ['ListTier'], call: tierStats },
  ...BUCKET_CALLS,
  {
    method: 'POST',
    path: 'replication/diff',
    name: 'ReplicationDiff',
    needs: ['ReplicationDiff'],
    call: replicationDiff,
  },
  {
    method: 'GET',
    path: 'replication/mrf',
    name: 'ReplicationMRF',
    needs: ['ReplicationDiff'],
    call: replicationFailures,
  },
  { method: 'POST', path: 'kms/status', name: 'KMSStatus', needs: ['KMSKeyStatus'], call: kmsStatus },
  { method: 'POST', path: 'kms/key/create', name: 'KMSCreateKey', needs: ['KMSCreateKey'], call: createKey },
  { method: 'GET', path: 'kms/key/status', name: 'KMSKeyStatus', needs: ['KMSKeyStatus'], call: keyStatus },
  ...SITE_CALLS,
  // mts extensions.
  {
    method: 'GET',
    path: 'mts/replication/status',
    name: 'ReplicationStatus',
    needs: ['ServerInfo', 'GetBucketTarget'],
    call: replicationStatusCall,
  },
  {
    method: 'POST',
    path: 'mts/replication/verify',
    name: 'VerifyReplication',
    needs: ['ReplicationDiff'],
    call: verifyReplication,
  },
  ...POOL_CALLS,
  ...LOSS_CALLS,
  ...MAINTENANCE_CALLS,
  ...SPACE_CALLS,
  {
    method: 'GET',
    path: 'mts/narrowed-policies',
    name: 'ListNarrowedPolicies',
    needs: ['ServerInfo'],
    call: listNarrowedPolicies,
  },
  {
    method: 'GET',
    path: 'mts/undecryptable',
    name: 'ListUndecryptable',
    needs: ['ServerInfo'],
    call: listUndecryptable,
  },
  {
    method: 'GET',
    path: 'mts/open-directories',
    name: 'ListOpenDirectories',
    needs: ['ServerInfo'],
    call: listOpenDirectories,
  },
  { method: 'POST', path: 'mts/simulate-policy', name: 'SimulatePolicy', needs: ['GetPolicy'], call: simulatePolicy },
  { method: 'GET', path: 'mts/bucket-access', name: 'BucketAccess', needs: ['GetPolicy'], call: bucketAccess },
  { method: 'POST', path: 'mts/permissions', name: 'OwnPermissions', needs: [], call: ownPermissions },
  { method: 'GET', path: 'mts/folders', name: 'OwnFolders', needs: [], call: ownFolders },
  ...SSH_KEY_CALLS,
  { method: 'POST', path: 'mts/restart-node', name: 'RestartNode', needs: ['ServiceRestart'], call: restartNode },
  { method: 'GET', path: 'mts/history', name: 'ListHistory', needs: ['ConsoleLog'], call: listHistoryEvents },
  { method: 'GET', path: 'mts/traffic', name: 'Traffic', needs: ['ServerInfo'], call: traffic },
  { method: 'POST', path: 'mts/former-root', name: 'AdoptFormerRoot', needs: ['ConfigUpdate'], call: adoptFormerRoot },
  ...PROVISIONING_CALLS,
  { method: 'POST', path: 'mts/batch-dry-run', name: 'DryRunBatchJob', needs: ['StartBatchJob'], call: dryRunBatchJob },
  { method: 'POST', path: 'mts/tier-recall', name: 'RecallTier', needs: ['SetTier'], call: recallTier },
  {
    method: 'GET',
    path: 'mts/unavailable-tiers',
    name: 'ListUnavailableTiers',
    needs: ['ServerInfo', 'ListTier'],
    call: unavailableTiers,
  },
  { method: 'GET', path: 'mts/jobs', name: 'ListJobs', needs: jobs.VIEW_ACTIONS, call: jobs.listJobs },
  { method: 'GET', path: 'mts/jobs/status', name: 'JobStatus', needs: jobs.VIEW_ACTIONS, call: jobs.describeJob },
  { method: 'POST', path: 'mts/jobs/cancel', name: 'CancelJob', needs: jobs.CANCEL_ACTIONS, call: jobs.cancelJob },
  { method: 'POST', path: 'mts/jobs/resume', name: 'ResumeJob', needs: jobs.RESUME_ACTIONS, call: jobs.resumeJob },
  ...QUARANTINE_CALLS,
  { method: 'GET', path: 'mts/dead-letters', name: 'ListDeadLetters', needs: ['ConfigUpdate'], call: listDeadLetters },
  {
    method: 'POST',
    path: 'mts/dead-letters/replay',
    name: 'ReplayDeadLetters',
    needs: ['ConfigUpdate'],
    call: replayDeadLetters,
  },
  {
    method: 'POST',
    path: 'mts/dead-letters/remove',
    name: 'RemoveDeadLetters',
    needs: ['ConfigUpdate'],
    call: removeDeadLetters,
  },
];

/**
 * The calls below `/minio/kms/v1/`. Their policy actions start with `kms:` instead of `admin:`, as in `kms:CreateKey`.
 */
export const KMS_CALLS: readonly Row[] = [
  { method: 'GET', path: 'status', name: 'KMSStatus', needs: ['Status'], call: kmsStatus },
  { method: 'GET', path: 'key/list', name: 'KMSListKeys', needs: ['ListKeys'], call: listKeys },
  {
    method: 'POST',
    path: 'key/create',
    name: 'KMSCreateKey',
    needs: ['CreateKey'],
    call: createKey,
    isAboutKey: true,
  },
  { method: 'GET', path: 'key/status', name: 'KMSKeyStatus', needs: ['KeyStatus'], call: keyStatus, isAboutKey: true },
];

interface Route {
  readonly row: Row;
  readonly rest: string;
}

/** @param path the decoded URL path after the API version, without a leading slash, such as `heal/bucket` */
export function routeCall(rows: readonly Row[], method: string, path: string): Route | undefined {
  for (const row of rows) {
    if (row.method !== method) continue;
    if (row.path === path) return { row, rest: '' };
    if (row.path.endsWith('/') && `${path}/`.startsWith(row.path)) return { row, rest: path.slice(row.path.length) };
  }
  return undefined;
}
