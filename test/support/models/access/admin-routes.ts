/**
 * The admin and KMS routes by the actions that allow them: any one of a line's actions suffices. MinIO's routes have the
 * actions that MinIO checks. It is not derived from the server's tables.
 */
const TABLE = `
  ServerInfo: GET info, GET metrics, GET mts/narrowed-policies, GET mts/provisioning, GET mts/traffic, GET mts/undecryptable, GET mts/open-directories
  StorageInfo: GET storageinfo
  DataUsageInfo: GET datausageinfo, GET mts/space
  Heal: POST mts/space/reclaim, POST mts/space/reclaim-shown
  ServiceRestart: POST service?action=restart&dry-run=true, POST mts/restart-node
  ServiceStop: POST service?action=stop&dry-run=true, POST mts/drive/offline, POST mts/drive/online, POST mts/node/cordon, POST mts/node/uncordon
  ServiceFreeze: POST service?action=unfreeze&dry-run=true
  Heal: POST heal/, POST mts/upgrade-parity, POST background-heal/status, GET mts/losses, POST mts/losses/acknowledge, GET mts/quarantine, POST mts/quarantine/restore, POST mts/quarantine/delete, POST mts/quarantine/empty
  ServerTrace: GET trace
  ConsoleLog: GET log, GET mts/history
  TopLocksInfo: GET top/locks
  OBDInfo: POST speedtest/drive, POST speedtest/net
  Profiling: POST profile
  InspectData: GET inspect-data, POST inspect-data
  ConfigUpdate: GET help-config-kv, GET get-config-kv, PUT set-config-kv, DELETE del-config-kv, GET config, PUT config
  ConfigUpdate: GET list-config-history-kv, PUT restore-config-history-kv, DELETE clear-config-history-kv
  ConfigUpdate: GET idp-config/, PUT idp-config/, POST idp-config/, DELETE idp-config/, POST mts/former-root
  ConfigUpdate: GET mts/dead-letters, POST mts/dead-letters/replay, POST mts/dead-letters/remove
  ListUsers: GET list-users
  GetUser: GET user-info?accessKey=bob, GET mts/ssh-keys
  CreateUser: PUT add-user?accessKey=bob, PUT mts/ssh-keys, DELETE mts/ssh-keys
  EnableUser: PUT set-user-status?accessKey=bob&status=enabled
  DisableUser: PUT set-user-status?accessKey=bob&status=disabled
  DeleteUser: DELETE remove-user
  ListGroups: GET groups
  GetGroup: GET group
  AddUserToGroup RemoveUserFromGroup: PUT update-group-members
  EnableGroup: PUT set-group-status?group=staff&status=enabled
  DisableGroup: PUT set-group-status?group=staff&status=disabled
  ListUserPolicies: GET list-canned-policies
  GetPolicy: GET info-canned-policy, POST mts/simulate-policy, GET mts/bucket-access
  CreatePolicy: PUT add-canned-policy
  DeletePolicy: DELETE remove-canned-policy
  AttachUserOrGroupPolicy: PUT set-user-or-group-policy
  UpdatePolicyAssociation AttachUserOrGroupPolicy: POST idp/builtin/policy/attach, POST idp/builtin/policy/detach
  UpdatePolicyAssociation AttachUserOrGroupPolicy: POST idp/ldap/policy/attach, POST idp/ldap/policy/detach
  ListGroups ListUsers ListUserPolicies: GET idp/builtin/policy-entities, GET idp/ldap/policy-entities
  ListServiceAccounts: GET list-service-accounts?user=bob
  ListTemporaryAccounts: GET temporary-account-info
  ExportIAM: GET export-iam
  ExportIAM: PUT site-replication/peer/startup, PUT mts/retired-secrets
  ImportIAM: PUT import-iam, PUT import-iam-v2
  ExportBucketMetadata: GET export-bucket-metadata
  ImportBucketMetadata: PUT import-bucket-metadata
  StartBatchJob: POST start-job, POST mts/batch-dry-run
  ListBatchJobs: GET list-jobs, GET status-job
  DescribeBatchJob: GET describe-job
  CancelBatchJob: DELETE cancel-job
  SetTier: PUT tier, POST tier/, DELETE tier/, POST mts/tier-recall
  ListTier: GET tier, GET tier/, GET tier-stats
  ServerInfo ListTier: GET mts/unavailable-tiers
  GetBucketQuota: GET get-bucket-quota
  SetBucketQuota: PUT set-bucket-quota
  SetBucketTarget: PUT set-remote-target, DELETE remove-remote-target
  GetBucketTarget: GET list-remote-targets
  ServerInfo GetBucketTarget: GET mts/replication/status
  ReplicationDiff: POST replication/diff, GET replication/mrf, POST mts/replication/verify
  KMSKeyStatus: POST kms/status, GET kms/key/status
  KMSCreateKey: POST kms/key/create
  SiteReplicationAdd: PUT site-replication/add, PUT site-replication/edit, GET site-replication/peer/idp-settings
  SiteReplicationAdd: PUT site-replication/peer/join, PUT site-replication/peer/edit, PUT site-replication/peer/align
  SiteReplicationAdd: PUT site-replication/promote, PUT site-replication/clear-saved
  SiteReplicationRemove: PUT site-replication/remove, PUT site-replication/peer/remove
  SiteReplicationInfo: GET site-replication/info, GET site-replication/status, GET site-replication/metainfo
  SiteReplicationResync: PUT site-replication/resync/op
  SiteReplicationOperation: PUT site-replication/state/edit, PUT site-replication/peer/iam-item
  SiteReplicationOperation: PUT site-replication/peer/bucket-meta, PUT site-replication/peer/bucket-ops
  SiteReplicationOperation: PUT site-replication/peer/checkpoint, PUT site-replication/peer/missing
  SiteReplicationOperation: PUT site-replication/peer/hint, PUT site-replication/peer/snapshot
  SiteReplicationOperation: PUT site-replication/peer/change, PUT site-replication/peer/handover
  ServerInfo Decommission: GET pools/list, GET pools/status
  Decommission: POST pools/decommission, POST pools/cancel, GET mts/decommission-plan, POST mts/resize-plan, POST mts/resize
  Rebalance: POST rebalance/start, GET rebalance/status, POST rebalance/stop, GET mts/rebalance-plan
  kms:Status: GET status
  kms:ListKeys: GET key/list
  kms:CreateKey: POST key/create
  kms:KeyStatus: GET key/status`;

export const ADMIN_ROUTES = TABLE.trim()
  .split('\n')
  .map((line) => {
    const [names = '', routes = ''] = line.trim().split(': ');
    const isKms = names.startsWith('kms:');
    return {
      actions: isKms ? [names] : names.split(' ').map((name) => `admin:${name}`),
      requests: routes.split(', ').map((route) => {
        const [method = '', path = ''] = route.split(' ');
        return { method, target: `/minio/${isKms ? 'kms/v1' : 'admin/v3'}/${path}` };
      }),
    };
  });

/**
 * Routes whose required actions depend on whose credentials or which job the request concerns. The tests of those calls
 * cover them.
 */
export const DEPENDENT_ROUTES =
  /^(?:accountinfo|mts\/(?:permissions|folders|jobs.*)|revoke-tokens\/|.*(?:service-account|access-key).*)$/;
