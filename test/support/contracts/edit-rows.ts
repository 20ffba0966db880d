/**
 * The test cases for `edits.ts`. In the commands, `t` is the alias of the server under test and `r` that of a second
 * server. `$NAME` stands for a value that the test setup provides.
 */
export type StateName = 'iam' | 'bucket' | 'settings' | 'sites';

export interface EditGroup {
  readonly state: StateName;
  readonly usesLdap?: boolean;
  /** Commands that give every field a value other than its default. */
  readonly fill: readonly string[];
  /** A command, and the pattern of the fields that it may change. They run in this order. */
  readonly rows: readonly (readonly [line: string, fields: string, only?: 'mts'])[];
}

const keyRows = (command: string, key: string): EditGroup['rows'] => [
  [`${command} disable t ${key}`, `${key}.status`],
  [`${command} edit t ${key} --secret-key second-secret`, `${key}.secretKey`],
  [`${command} edit t ${key} --name second`, `${key}.name`],
  [`${command} edit t ${key} --description second`, `${key}.description`],
  [`${command} edit t ${key} --expiry-duration 20d`, `${key}.expiration`],
  [`${command} edit t ${key} --policy $WRITING`, `${key}.sessionPolicy`],
  [`${command} enable t ${key}`, `${key}.status`],
];
const KEY_FIELDS = '--secret-key first-secret --name first --description first --expiry-duration 10d --policy $READING';
const TARGET_FIELDS = '--sync --disable-proxy --bandwidth 1G --healthcheck-seconds 70 --path on';
const HOOK = 'arn:minio:sqs::hook:webhook';
const ADA = 'uid=ada,ou=people,dc=example,dc=org';

const flagRows = (command: string, fields: Record<string, string>): EditGroup['rows'] =>
  Object.entries(fields).map(([flags, field]) => [`${command} ${flags}`, field]);

export const EDIT_GROUPS: Readonly<Record<string, EditGroup>> = {
  'access keys': {
    state: 'iam',
    fill: [`admin accesskey create t --access-key one ${KEY_FIELDS}`],
    rows: keyRows('admin accesskey', 'one'),
  },
  'users, groups and keys': {
    state: 'iam',
    fill: [
      'admin user add t ada first-secret',
      'admin user add t bob first-secret',
      'admin group add t staff ada',
      'admin policy create t own $READING',
      'admin policy attach t own --user ada',
      'admin policy attach t own --group staff',
      `admin accesskey create t ada --access-key one ${KEY_FIELDS}`,
      `admin user svcacct add t ada --access-key two ${KEY_FIELDS}`,
      'admin accesskey create t ada --access-key inheriting --secret-key first-secret',
    ],
    rows: [
      ...keyRows('admin user svcacct', 'two'),
      ['admin accesskey disable t inheriting', 'inheriting.status'],
      ['admin accesskey disable t one', 'one.status'],
      ['admin user sshkey add t ada $SSH_KEY', 'ada.sshKeys', 'mts'],
      ['admin policy create t own $WRITING', 'policies.own'],
      ['admin policy attach t readonly --user ada', 'ada.policy.readonly'],
      ['admin policy detach t readonly --user ada', 'ada.policy.readonly'],
      ['admin policy attach t readonly --group staff', 'staff.policy.readonly'],
      ['admin user disable t ada', 'ada.status'],
      ['admin user add t ada second-secret', 'ada.secretKey'],
      ['admin group disable t staff', 'staff.status'],
      ['admin group add t staff bob', 'staff.members.bob'],
      ['admin group remove t staff bob', 'staff.members.bob'],
      ['admin cluster iam export t --output $ARCHIVE', ''],
      ['admin user add t bob second-secret', 'bob.secretKey'],
      ['admin cluster iam import t $ARCHIVE', 'bob.secretKey'],
      ['admin user sshkey remove t ada $FINGERPRINT', 'ada.sshKeys', 'mts'],
      ['admin group enable t staff', 'staff.status'],
      ['admin user enable t ada', 'ada.status'],
    ],
  },
  'policies of LDAP users': {
    state: 'iam',
    usesLdap: true,
    fill: [`idp ldap policy attach t diagnostics --user ${ADA}`],
    rows: [
      [`idp ldap policy attach t readonly --user ${ADA}`, 'policy.readonly'],
      [`idp ldap policy detach t readonly --user ${ADA}`, 'policy.readonly'],
    ],
  },
  'rules, targets and tiers': {
    state: 'bucket',
    fill: [
      'mb --with-versioning t/docs r/docs',
      'mb r/warm',
      'admin accesskey create r --access-key second --secret-key second-secret',
      'ilm tier add s3 t WARM --endpoint $REMOTE $ROOT_FLAGS --bucket warm --prefix old/ --region us-east-1 --storage-class STANDARD',
      `replicate add t/docs/a --id full --priority 3 --tags a=b&c=d --storage-class STANDARD --replicate existing-objects,metadata-sync --remote-bucket r/docs ${TARGET_FIELDS}`,
      `event add t/docs ${HOOK} --event put,get --prefix a --suffix b`,
      'anonymous set download t/docs/public/',
      'mb --with-versioning r/more',
    ],
    rows: [
      ['ilm tier update t WARM --access-key second --secret-key second-secret', 'AccessKey'],
      ...flagRows('ilm rule edit t/docs --id full', {
        '--disable': 'full.Status',
        '--prefix b': 'full.Filter.And.Prefix',
        '--tags e=f&g=h': 'full.Filter.And.Tag',
        '--size-gt 20': 'ObjectSizeGreaterThan',
        '--size-lt 2000': 'ObjectSizeLessThan',
        '--expire-days 91': 'full.Expiration.Days',
        '--transition-days 31': 'full.Transition.Days',
        '--noncurrent-expire-days 81': 'NoncurrentVersionExpiration.NoncurrentDays',
        '--noncurrent-expire-newer 4': 'NoncurrentVersionExpiration.NewerNoncurrentVersions',
        '--noncurrent-transition-days 21': 'NoncurrentVersionTransition.NoncurrentDays',
      }),
      ['ilm rule edit t/docs --id other --expire-days 8', 'other.Expiration.Days'],
      ['ilm rule add t/docs --expire-days 5', 'lifecycle.\\w{20}'],
      ['ilm rule remove t/docs --id other', 'lifecycle.other'],
      ...flagRows('replicate update t/docs --id full', {
        '--state disable': 'full.Status',
        '--priority 4': 'full.Priority',
        '--tags e=f&g=h': 'full.Filter.And.Tag',
        '--storage-class REDUCED_REDUNDANCY': 'Destination.StorageClass',
        '--remote-bucket $SECOND_KEY/docs': 'credentials.accessKey',
        '--bandwidth 2G': 'bandwidthlimit',
        '--healthcheck-seconds 80': 'healthCheckDuration',
        '--path auto': 'path',
        '--sync disable': 'replicationSync',
        '--proxy enable': 'disableProxy',
        '--replicate metadata-sync': 'ExistingObjectReplication',
      }),
      ['replicate add t/docs/b --id more --remote-bucket $SECOND_HOST/more', 'more'],
      ['replicate remove t/docs --id more', 'more'],
      ['replicate add t/docs/b --id same --remote-bucket $SECOND_KEY/docs', 'replication.same'],
      ['replicate remove t/docs --id same', 'replication.same'],
      [`event add t/docs ${HOOK} --event delete`, 'QueueConfiguration1'],
      [`event remove t/docs ${HOOK} --event delete`, 'QueueConfiguration1'],
      ['anonymous set download t/docs/more/', 'more'],
      ['anonymous set private t/docs/more/', 'more'],
    ],
  },
  'settings and identity providers': {
    state: 'settings',
    fill: [
      'admin config set t api stale_uploads_expiry=12h cors_allow_origin=https://example.com',
      'admin config set t notify_webhook:spare $WEBHOOK queue_limit=7',
      'admin config set t notify_webhook $WEBHOOK enable=off',
      'idp openid add t dex config_url=$OPENID client_id=app client_secret=app-secret role_policy=readonly scopes=openid display_name=Dex',
      'idp ldap add t $LDAP',
    ],
    rows: [
      ['admin config set t api stale_uploads_expiry=13h', 'api.stale_uploads_expiry'],
      ['admin config reset t api stale_uploads_expiry', 'api.stale_uploads_expiry'],
      ['admin config set t notify_webhook:spare queue_limit=8', 'spare.queue_limit'],
      ['admin config set t notify_webhook:spare enable=off', 'spare.enable'],
      ['admin config set t notify_webhook:spare queue_limit=9', 'spare.queue_limit'],
      ['admin config set t notify_webhook queue_limit=9', 'notify_webhook.queue_limit'],
      ['idp openid disable t dex', 'dex.enable'],
      ['idp openid update t dex scopes=openid,groups', 'dex.scopes'],
      ['idp openid enable t dex', 'dex.enable'],
      ['idp ldap disable t', 'identity_ldap.enable'],
      ['idp ldap update t user_dn_attributes=cn', 'identity_ldap.user_dn_attributes'],
      ['idp ldap enable t', 'identity_ldap.enable'],
    ],
  },
  sites: {
    state: 'sites',
    fill: ['admin replicate add t r --replicate-ilm-expiry'],
    rows: flagRows('admin replicate update t', {
      '--deployment-id $SITE --mode sync': 'r.sync',
      '--deployment-id $SITE --bucket-bandwidth 2G': 'r.defaultbandwidth',
      '--deployment-id $SITE --endpoint $REMOTE_BY_NAME': 'r.endpoint',
      '--disable-ilm-expiry-replication': 'replicate-ilm-expiry',
      '--deployment-id $SITE --mode async': 'r.sync',
    }),
  },
};

/** Commands that end in one of these words only read. */
export const READING_VERBS =
  /:(?:info|list|get|get-json|status|export|entities|history|generate|describe|verify|check)$/;

/** All other commands that have no test case, grouped by the reason. `TOPIC:*` stands for all commands of a topic. */
export const WITHOUT_ROW: Readonly<Record<string, string>> = {
  'replaces a whole document': `admin:cluster:bucket:import admin:config:import admin:config:restore alias:import alias:set
    anonymous:set-json cors:set encrypt:set ilm:rule:import legalhold:set quota:set replicate:import retention:set tag:set
    version:enable version:suspend website:set`,
  'has a model test that leaves fields out': 'apply',
  'only creates': `admin:accesskey:create admin:kms:key:create admin:replicate:add admin:user:svcacct:add idp:ldap:add
    idp:ldap:accesskey:create idp:ldap:accesskey:create-with-login idp:openid:add ilm:tier:add`,
  'only removes': `admin:accesskey:remove admin:accesskey:sts-revoke admin:policy:remove admin:replicate:remove
    admin:user:remove admin:user:svcacct:remove alias:remove cors:remove encrypt:clear idp:ldap:accesskey:sts-revoke
    idp:ldap:remove idp:openid:remove ilm:tier:remove legalhold:clear quota:clear retention:clear tag:remove website:remove`,
  'reads, or acts on data, jobs or processes': `admin:decommission:* admin:heal admin:jobs:* admin:logs admin:policy:simulate
    admin:profile admin:prometheus:* admin:quarantine:* admin:rebalance:* admin:replicate:promote admin:replicate:resync:* admin:root:adopt
    admin:service:* admin:support-bundle admin:top:* admin:trace admin:user:policy anonymous:links autocomplete:* batch:*
    cluster:* config:convert drive:* event:dead-letter:* format:* node:* ilm:restore ilm:tier:recall replicate:backlog
    replicate:resync:* rescue:* share:* autocomplete cat convert cp dashboard diff doctor du export find get head inspect ls mb
    mirror mv perf ping pipe put rb ready rm server sql stat tree undo verify watch`,
};
