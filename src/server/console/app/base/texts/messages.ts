/** Hints, confirmations and errors: the English text is the key of the Chinese one. */
export const MESSAGES = {
  '"Action" is missing.': '缺少 "Action"。',
  '"Effect" must be "Allow" or "Deny".': '"Effect" 必须是 "Allow" 或 "Deny"。',
  '"Statement" must be a statement or a non-empty array of statements.': '"Statement" 必须是一条语句或非空的语句数组。',
  '3 to 63 lowercase letters, digits, dots and hyphens.': '3 到 63 个小写字母、数字、点或连字符。',
  'A prefix cannot contain wildcards or variables. Use a custom policy.':
    '前缀不能包含通配符或变量。请使用自定义策略。',
  'A prefix cannot start with a slash, or start or end with a space.': '前缀不能以斜杠开头，也不能以空格开头或结尾。',
  'A zip download is limited to {count|object|objects}. Use `mts cp -r` instead.':
    'ZIP 下载最多包含 {count} 个对象。请改用 `mts cp -r`。',
  'Add this lifecycle rule?': '添加此生命周期规则？',
  'Adding a rule here requires the admin:ServerInfo permission, to list the targets.':
    '在此添加规则需要 admin:ServerInfo 权限，以便列出目标。',
  'All objects, all versions and the bucket settings are permanently deleted. This cannot be undone.':
    '所有对象、所有版本以及存储桶设置都将被永久删除，无法撤销。',
  'All requests are redirected to {name}.': '所有请求都将重定向到 {name}。',
  'All requests of its {count|member|members} are denied until you enable the group again, even those that other policies allow.':
    '在重新启用该用户组之前，其 {count} 名成员的所有请求都将被拒绝，即使其他策略允许也是如此。',
  'Allow anonymous access to part of the bucket. This edits the bucket policy.':
    '允许匿名访问存储桶的一部分。此操作会修改存储桶策略。',
  'Allows retention periods and legal holds. Requires versioning and cannot be disabled later.':
    '支持保留期限和依法保留。需要版本控制，启用后无法关闭。',
  'Another {size} is file system metadata, files outside the drives, or files that could not be read.':
    '另有 {size} 是文件系统元数据、磁盘目录之外的文件或无法读取的文件。',
  'Anyone can list and download all objects without credentials.': '任何人无需凭证即可列出和下载所有对象。',
  'Anyone can list and download these objects.': '任何人都可以列出和下载这些对象。',
  'Anyone can list, download, upload, overwrite and delete objects without credentials.':
    '任何人无需凭证即可列出、下载、上传、覆盖和删除对象。',
  'Anyone can list, download, upload, overwrite and delete these objects.':
    '任何人都可以列出、下载、上传、覆盖和删除这些对象。',
  'Anyone can upload, overwrite and delete objects without credentials.': '任何人无需凭证即可上传、覆盖和删除对象。',
  'Anyone can upload, overwrite and delete these objects.': '任何人都可以上传、覆盖和删除这些对象。',
  'Anyone with this URL can download the object until {time}.': '在 {time} 之前，任何获得此 URL 的人都可以下载该对象。',
  'Applications that use this access key lose access immediately. This cannot be undone.':
    '使用此访问密钥的应用将立即失去访问权限，无法撤销。',
  'Applications that use this access key lose access until you enable it again.':
    '在重新启用之前，使用此访问密钥的应用程序将无法访问。',
  'Apply server-side encryption to new objects by default. Requires a KMS.':
    '默认对新对象进行服务器端加密。需要配置 KMS。',
  'Ask an administrator to create a bucket or grant you access to one.': '请联系管理员创建存储桶或授予访问权限。',
  'At least 8 characters.': '至少 8 个字符。',
  'At most {days} days. Leave empty for a key that never expires.': '最多 {days} 天。留空表示永不过期。',
  'Behind a proxy, the protocol and port can differ.': '使用代理时，协议和端口可能不同。',
  'BUCKET, BUCKET/KEY or its ARN; empty for an action on the server.':
    'BUCKET、BUCKET/KEY 或其 ARN；针对服务器的操作请留空。',
  'Buckets whose policy you are not allowed to read are not marked as public.':
    '您无权读取其策略的存储桶不会被标记为公开。',
  'Can be stopped now.': '现在可以停止。',
  'Cancel this job?': '取消此任务？',
  'Canceled, but its parts remain: {reason}': '已取消，但已上传的分段仍然保留：{reason}',
  'Cannot be stopped now.': '现在不能停止。',
  'Change access to {bucket}?': '更改 {bucket} 的访问权限？',
  'Change the default retention?': '更改默认保留设置？',
  'Change the retention of this version?': '更改该版本的保留设置？',
  'Change the settings for {name}?': '更改 {name} 的设置？',
  'Changes apply immediately to every user and group that has this policy.':
    '更改将立即应用于附加了此策略的所有用户和用户组。',
  'Cluster status: {status}.': '集群状态：{status}。',
  'Compliance mode: for {period}, no user, including root, can delete a new object version or shorten its retention.':
    '合规模式：在 {period}内，任何用户（包括 root）都无法删除新的对象版本或缩短其保留期限。',
  'Compliance mode: until {time}, no user, including root, can delete this version or shorten its retention.':
    '合规模式：在 {time} 之前，任何用户（包括 root）都不能删除该版本或缩短其保留期限。',
  'Copy the secret key now. It cannot be shown again.': '请立即复制私有密钥，之后将无法再次查看。',
  'Counted {age} ago, on {counted} of {drives|drive|drives}. For details, run mts cluster space.':
    '统计于 {age} 前，涵盖 {drives} 个磁盘中的 {counted} 个。运行 mts cluster space 查看详情。',
  'Create a bucket to start storing objects.': '创建存储桶后即可存储对象。',
  'Create a user for each person, so that access can be revoked individually.':
    '请为每个人创建单独的用户，以便分别撤销访问权限。',
  'Create an access key (service account) for each application. It inherits the permissions of its user.':
    '请为每个应用创建访问密钥（服务账号），它继承所属用户的权限。',
  'Dangling versions, which have too few shards to be read, are kept here until you restore or delete them.':
    '因分片不足而无法读取的悬空版本会保留在此，直到您将其恢复或删除。',
  'Delete access key {name}?': '删除访问密钥 {name}？',
  'Delete all versions?': '删除所有版本？',
  'Delete bucket {name}?': '删除存储桶 {name}？',
  'Delete group {name}?': '删除用户组 {name}？',
  'Delete objects, or add a lifecycle rule.': '删除对象，或添加生命周期规则。',
  'Delete objects, or transition them to a remote tier, at a given age.':
    '对象达到指定天数后将其删除或转换到远程存储层。',
  'Delete policy {name}?': '删除策略 {name}？',
  'Delete the selected items?': '删除所选项目？',
  'Delete this version?': '删除此版本？',
  'Delete user {name}?': '删除用户 {name}？',
  'Delete {name}?': '删除 {name}？',
  'Deleted bucket {name}.': '已删除存储桶 {name}。',
  'Deleting a version is permanent and cannot be undone.': '删除版本是永久性的，无法撤销。',
  'Disable access key {name}?': '禁用访问密钥 {name}？',
  'Disable default encryption?': '禁用默认加密？',
  'Disable group {name}?': '禁用用户组 {name}？',
  'Disable the website?': '要停用网站吗？',
  'Disable user {name}?': '禁用用户 {name}？',
  'Drag files or folders here to upload them.': '将文件或文件夹拖到此处即可上传。',
  'Empty the quarantine?': '清空隔离区？',
  'Every line must start with {name}.': '每一行都必须以 {name} 开头。',
  'Except the newest {count|noncurrent version|noncurrent versions}': '最新的 {count} 个非当前版本除外',
  'Existing object versions keep their retention.': '现有对象版本的保留设置不变。',
  'Existing versions are kept. Objects written from now on are lost permanently when overwritten or deleted.':
    '现有版本将保留。此后写入的对象一旦被覆盖或删除，将永久丢失。',
  'Filter by prefix; Enter searches subfolders': '按前缀筛选，或按回车键搜索子文件夹',
  'Finished work is not undone. The job can be resumed later.': '已完成的工作不会撤销。之后可以继续此任务。',
  'Finished.': '已完成。',
  'Folder objects are excluded from versioning.': '文件夹对象不受版本控制。',
  'Freed with its versions.': '随所属版本一起释放。',
  'Governance mode: for {period}, only users with s3:BypassGovernanceRetention can delete a new object version or shorten its retention.':
    '监管模式：在 {period}内，只有具备 s3:BypassGovernanceRetention 权限的用户才能删除新的对象版本或缩短其保留期限。',
  'Governance mode: until {time}, only users with s3:BypassGovernanceRetention can delete this version or shorten its retention.':
    '监管模式：在 {time} 之前，只有具备 s3:BypassGovernanceRetention 权限的用户才能删除该版本或缩短其保留期限。',
  'Healing is not available on a single drive, which has no parity.': '单磁盘部署没有校验数据，无法修复。',
  'must be an object.': '必须是对象。',
  'No matching events.': '没有匹配的事件。',
  'Older events are left out. Use a filter, or run mts cluster events.':
    '较早的事件未显示。请使用筛选，或运行 mts cluster events。',
  'Rebuilt {time}: {count|version|versions} ({size}), {failed} failed.':
    '已于 {time} 重建完成：{count} 个版本（{size}），{failed} 个失败。',
  'Removed by the server.': '由服务器自动清除。',
  'The cluster could not store a session, so only the status and the history are available. Log in again when it accepts writes.':
    '集群无法保存会话，因此只能查看状态和历史记录。请在集群恢复写入后重新登录。',
  'New objects have no parity in this storage class. The failure of one drive destroys them.':
    '此存储类别的新对象将没有校验数据。任何一个磁盘故障都会使其丢失。',
  'The bucket {bucket} has a rule that sends {events} to this target. These events will be lost.':
    '存储桶 {bucket} 有一条规则将 {events} 发送到此目标。这些事件将会丢失。',
  'The disk space has not been counted.': '尚未统计磁盘空间。',
  'In your time zone, between 15 minutes and 365 days from now.': '使用您所在的时区，须在 15 分钟至 365 天之后。',
  'LDAP users and groups are listed only while a policy is attached to them.': '仅列出已附加策略的 LDAP 用户和用户组。',
  'Limited access depends on the object or on a condition. The policy simulator decides a single request.':
    '受限的访问权限取决于对象或条件。可使用策略模拟器判断单个请求。',
  'No attached policy gives access to this bucket.': '没有任何已附加的策略允许访问此存储桶。',
  'No tags.': '没有标签。',
  'Not shown: the root user, access keys, and policies named by OpenID claims or certificates. The rows of LDAP users omit their groups.':
    '未显示：root 用户、访问密钥，以及由 OpenID 声明或证书指定的策略。LDAP 用户所在行不包含其用户组的策略。',
  'One for each line, such as aws:SourceIp=10.0.0.7.': '每行一个，例如 aws:SourceIp=10.0.0.7。',
  'The new passwords do not match.': '两次输入的新密码不一致。',
  'The root user and its access keys are locked out, also from this console. Make sure that another user is an administrator.':
    'root 用户及其访问密钥将无法访问，也无法登录此控制台。请确保另有用户具备管理员权限。',
  'The URL stops working earlier if you log out.': '如果您退出登录，此 URL 将提前失效。',
  'The users and groups whose policies apply to this bucket.': '其策略适用于此存储桶的用户和用户组。',
  'These may be the objects of another deployment. mts leaves them alone.': '可能是其他部署的对象，mts 不会改动。',
  'This data is {age} old.': '当前数据来自 {age} 前。',
  'This has changed since it was shown, so nothing was applied. Review and confirm again.':
    '该内容在显示之后已发生变化，因此未应用任何更改。请核对后再次确认。',
  'This server does not serve websites.': '此服务器未提供网站服务。',
  'While the hold is on, no user can delete this version, whatever its retention.':
    '依法保留期间，无论保留设置如何，任何用户都无法删除此版本。',
  'Healing…': '正在修复…',
  'in {objects|object|objects} across {buckets|bucket|buckets}': '共 {objects} 个对象，{buckets} 个存储桶',
  'Invalid JSON on line {line}.': '第 {line} 行的 JSON 无效。',
  'Invalid JSON.': 'JSON 无效。',
  'It also applies to existing objects. Those that are already due are deleted during the next scan.':
    '该规则同样适用于现有对象。已到期的对象将在下次扫描时删除。',
  'Its actions are no longer applied to any object.': '其操作将不再应用于任何对象。',
  'Keep previous versions of overwritten and deleted objects.': '保留被覆盖和删除的对象的历史版本。',
  'Key-value pairs for organizing buckets.': '用于分类管理存储桶的键值对。',
  'Leave empty to keep the current secret key. A new one invalidates it and ends the console sessions of this user.':
    '留空则保留当前私有密钥。设置新密钥后，旧密钥立即失效，该用户的控制台会话也将结束。',
  'Letters, digits, hyphens and underscores. Bucket rules refer to the target by this name.':
    '可使用字母、数字、连字符和下划线。存储桶规则通过此名称引用目标。',
  'Lifecycle rules and policy conditions that refer to this tag will no longer match.':
    '引用此标签的生命周期规则和策略条件将不再匹配。',
  'New object versions are not locked by default.': '新的对象版本默认不锁定。',
  'New objects are no longer encrypted by default. Existing objects stay encrypted.':
    '新对象将不再默认加密。现有对象保持加密。',
  'No access keys.': '暂无访问密钥。',
  'No buckets.': '暂无存储桶。',
  'No changes.': '没有更改。',
  'No groups.': '暂无用户组。',
  'No log entries.': '暂无日志。',
  'No matching objects.': '没有匹配的对象。',
  'No notification target is configured. Add one under Cluster, Configuration.':
    '尚未配置通知目标。请在“集群”的“配置”中添加。',
  'No prefix rules. The bucket policy above applies.': '暂无前缀规则。以上方的存储桶策略为准。',
  'No rules.': '暂无规则。',
  'No syntax errors. The server validates the policy when you save it.': '没有语法错误。保存时服务器会验证策略。',
  'No users other than root.': '除 root 外暂无其他用户。',
  'None. Replaced and reconnected drives are healed automatically.': '无。更换或重新连接的磁盘会自动修复。',
  'Object Lock protects new object versions from deletion for this period.':
    '对象锁定可在此期限内防止新的对象版本被删除。',
  'Objects matching {prefixes} are excluded from versioning. Their deletion is permanent.':
    '匹配 {prefixes} 的对象不受版本控制保护，删除后无法恢复。',
  'Once enabled, versioning can only be suspended.': '版本控制启用后只能暂停，无法关闭。',
  'One line per target: {example}. Delete a line to remove its target. Stored secrets are not shown.':
    '每个目标一行：{example}。删除某一行即可移除对应目标。已保存的密钥不会显示。',
  'Optional. For a single-page application, use the index document.': '可选。单页应用请使用索引文档。',
  'Optional. Identifies the application that uses the key.': '可选，用于标识使用该密钥的应用。',
  'Overwrite the unversioned copy?': '覆盖未受版本控制的副本？',
  'Overwrite {count|object|objects}?': '覆盖 {count} 个对象？',
  'Overwriting is permanent unless versioning is enabled for the object.':
    '除非对象已启用版本控制，否则覆盖后无法恢复。',
  'Permanently delete all versions of deleted objects {when}': '{when}永久删除已删除对象的所有版本',
  'Permanently delete the bucket and its contents.': '永久删除存储桶及其内容。',
  'Policies attached to a group apply to all of its members.': '附加到用户组的策略适用于其所有成员。',
  'Remove tag {name}?': '移除标签 {name}？',
  'Remove the legal hold?': '解除依法保留？',
  'Remove the policy of {name}?': '移除 {name} 的策略？',
  'Remove the quota?': '移除配额？',
  'Remove this rule?': '移除此规则？',
  'Remove {count|target|targets}?': '移除 {count} 个目标？',
  'Requests from this user and their service accounts are denied until you enable the user again.':
    '在重新启用之前，该用户及其服务账号的请求都将被拒绝。',
  'Restored.': '已恢复。',
  'Saved, but mts does not use these settings: {names}': '已保存，但 mts 不使用以下设置：{names}',
  'Saved.': '已保存。',
  'Saved. Restart the servers to apply the change.': '已保存。请重启服务器以应用更改。',
  'Saved. The change is in effect.': '已保存，更改已生效。',
  'Select a page from the menu.': '请从菜单中选择页面。',
  'Copy new versions to a bucket on another server.': '将新版本复制到另一台服务器上的存储桶。',
  'Not replicated. Add a rule with mts replicate add.': '未配置复制。可使用 mts replicate add 添加规则。',
  'Serve the objects that anonymous users may read. The server must be started with --website-address.':
    '提供匿名用户可读取的对象。服务器必须使用 --website-address 启动。',
  'Some of the files cannot be read. Nothing was uploaded.': '部分文件无法读取，未上传任何内容。',
  'Some versions were not deleted: {reason}': '部分版本未被删除：{reason}',
  'The cluster status is unknown: {reason}': '集群状态未知：{reason}',
  'The key can then do only what both this policy and its user allow.':
    '该密钥只能执行此策略及其所属用户都允许的操作。',
  'The key then has all permissions of its user.': '此后该密钥将拥有其所属用户的全部权限。',
  'Stored parity': '已存储数据的校验级别',
  'EC:{parity}: {versions|version|versions}, {size}': 'EC:{parity}：{versions} 个版本，{size}',
  'Reduced redundancy is outside the tolerance.': '低冗余存储不计入容错能力。',
  '{counted} of {sets|erasure set|erasure sets} counted {age} ago.': '{age}前已统计 {sets} 个纠删集中的 {counted} 个。',
  'The other statements of the bucket policy still apply.': '存储桶策略中的其他语句仍然有效。',
  'The retention ended on {time}.': '保留期已于 {time} 结束。',
  'The site has {count|routing rule|routing rules}. Edit rules with mts website set.':
    '此网站有 {count} 条路由规则。请使用 mts website set 编辑规则。',
  'The target is offline.': '目标已离线。',
  '{count|change|changes} pending ({size}), lag {age}': '{count} 项变更待复制（{size}），延迟 {age}',
  'Send object events to a webhook, message queue or database.': '将对象事件发送到 Webhook、消息队列或数据库。',
  'Session expires: {time}. Server version: {version}.': '会话过期时间：{time}。服务器版本：{version}。',
  'Set the quota to {size}?': '将配额设为 {size}？',
  'Stop only one server at a time.': '每次只能停止一台服务器。',
  'Stopped.': '已停止。',
  'Suspend versioning?': '暂停版本控制？',
  'The bucket already holds {size}, so all uploads will be rejected.': '存储桶已使用 {size}，因此所有上传都将被拒绝。',
  'The bucket can then grow without limit.': '存储桶的容量将不再受限。',
  'The bucket has no policy. Anonymous requests are denied.': '存储桶没有策略，匿名请求将被拒绝。',
  'The bucket is empty.': '存储桶是空的。',
  'The bucket policy controls what clients can do without credentials.':
    '存储桶策略决定没有凭证的客户端可以执行哪些操作。',
  'The bucket policy determines access, including access without credentials.':
    '访问权限（包括匿名访问）由存储桶策略决定。',
  'The bucket {name} does not exist, or you do not have access to it.': '存储桶 {name} 不存在，或您无权访问。',
  'The bucket {name} was created, but versioning is not enabled: {reason}':
    '存储桶 {name} 已创建，但未启用版本控制：{reason}',
  'The connection was lost before the server responded. Check whether the change was applied.':
    '服务器响应前连接已断开。请检查更改是否已生效。',
  'The current custom policy is discarded, including its Deny statements.':
    '当前的自定义策略（包括其中的 Deny 语句）将被清除。',
  'The file cannot be read. Select it again.': '无法读取该文件。请重新选择。',
  'The folder is empty.': '文件夹是空的。',
  'The folder {name} already exists.': '文件夹 {name} 已存在。',
  'The group is disabled. Deleting it restores the access of its members.':
    '该用户组已禁用。删除后，其成员将恢复访问权限。',
  'The identity provider did not complete the login.': '身份提供商未完成登录。',
  'The list of excluded prefixes is discarded.': '排除的前缀列表将被清除。',
  'The maximum size of the bucket. Uploads that would exceed it are rejected.':
    '存储桶的容量上限。超出上限的上传将被拒绝。',
  'The policies of this group no longer apply to its {count|member|members}. The users are kept.':
    '该用户组的策略将不再适用于其 {count} 名成员。用户本身会保留。',
  'The policy is permanently deleted. OpenID users whose claims or role name it lose its permissions.':
    '该策略将被永久删除。通过声明或角色引用它的 OpenID 用户将失去相应权限。',
  'The preview could not be loaded. Download the object to view it.': '无法加载预览。请下载对象后查看。',
  'The preview is truncated.': '预览内容已截断。',
  'The previous version becomes the current version.': '上一个版本将成为当前版本。',
  'The quarantine is empty.': '隔离区为空。',
  'The request failed with HTTP status {status}.': '请求失败，HTTP 状态码 {status}。',
  'The rule has no prefix, so it applies to every object in {bucket}.':
    '该规则没有前缀，因此适用于 {bucket} 中的所有对象。',
  'The scanner heals objects in the background. Start healing here to check all objects now.':
    '扫描器会在后台修复对象。也可以在此立即检查所有对象。',
  'The selection contains no objects.': '所选项目中没有对象。',
  'The server is unreachable. Reconnecting…': '无法连接服务器，正在重新连接…',
  'The settings of each target, including its secrets, are permanently deleted.':
    '每个目标的设置（包括密钥）都将被永久删除。',
  'The tag {name} already exists. Remove it first to change its value.':
    '标签 {name} 已存在。如需修改其值，请先移除该标签。',
  'The target no longer receives these events, and they cannot be sent later.':
    '目标将不再收到这些事件，之后也无法补发。',
  'The target {name} already exists.': '目标 {name} 已存在。',
  'The user name, at least 3 characters.': '即用户名，至少 3 个字符。',
  'The user, their service accounts and their sessions are permanently deleted. Their objects are kept.':
    '该用户及其服务账号和会话将被永久删除，其对象会保留。',
  'The value of {name} cannot contain a double quote followed by a space.': '{name} 的值不能包含后跟空格的双引号。',
  'The version can then be deleted, unless it has a legal hold.': '此后，除非该版本处于依法保留状态，否则可以被删除。',
  'The objects have changed since they were counted ({deleted}). Review and confirm again.':
    '对象在统计之后已发生变化（{deleted}）。请检查后再次确认。',
  'The website configuration and its routing rules are deleted. Public objects stay public.':
    '网站配置及其路由规则将被删除。公开的对象仍保持公开。',
  'These environment variables override the values below:': '以下环境变量会覆盖下方的值：',
  'These totals lack {count|result|results} that went to another client or to a lost connection. Heal again for complete totals.':
    '这些统计缺少 {count} 条结果，它们被发送给了其他客户端或因连接中断而丢失。请再次修复以获得完整的统计。',
  'This applies to every key that starts with the prefix. No credentials are needed.':
    '这适用于以该前缀开头的所有对象键，且无需凭证。',
  'This bucket has Object Lock, so it can only be deleted when it is empty.':
    '此存储桶启用了对象锁定，只有为空时才能删除。',
  'This bypasses the current governance retention and requires s3:BypassGovernanceRetention.':
    '此操作会绕过当前的监管模式保留，需要 s3:BypassGovernanceRetention 权限。',
  'This deletes {count|object|objects} ({size}).': '将删除 {count} 个对象（{size}）。',
  'This deletes {count|version|versions} ({size}).': '将删除 {count} 个版本（{size}）。',
  'This form adds expiration rules. Add transitions with mts ilm rule add.':
    '此表单用于添加过期规则。转换规则请使用 mts ilm rule add 添加。',
  'This object has no current version.': '该对象没有当前版本。',
  'This object or version does not exist.': '该对象或版本不存在。',
  'This page failed to load. Reload to try again.': '页面加载失败，请刷新后重试。',
  'This permanently deletes {count|entry|entries} and cannot be undone.': '将永久删除 {count} 个条目，无法撤销。',
  'This version has no retention.': '该版本未设置保留期限。',
  'This was changed after the page loaded, so nothing was applied. Reload the page and try again.':
    '该内容在页面加载后已被修改，因此未应用任何更改。请刷新页面后重试。',
  'Transition current versions to tier {tier} {when}': '{when}将当前版本转换到存储层 {tier}',
  'Transition noncurrent versions to tier {tier} {when}': '{when}将非当前版本转换到存储层 {tier}',
  'unknown field "{name}".': '未知字段 "{name}"。',
  'Unless versioning is enabled for this object, restoring permanently overwrites this copy.':
    '除非该对象已启用版本控制，否则恢复操作将永久覆盖此副本。',
  'Users and lifecycle rules can then delete this version, unless it is under retention.':
    '此后，除非该版本仍在保留期内，用户和生命周期规则都可以删除它。',
  'Versioning cannot be suspended on a bucket with Object Lock.': '启用了对象锁定的存储桶无法暂停版本控制。',
  'Versioning is enabled. A delete marker is added, and the data can be restored until its version is deleted or expires.':
    '已启用版本控制。系统将添加删除标记；在相应版本被删除或过期之前，数据可以恢复。',
  'Versioning is not enabled. Deletion is permanent and cannot be undone.':
    '未启用版本控制。删除是永久性的，无法撤销。',
  'Versioning is suspended. Data written while versioning was not enabled is permanently deleted. This cannot be undone.':
    '版本控制已暂停。在未启用版本控制期间写入的数据将被永久删除，无法撤销。',
  'Versioning is suspended. Existing versions are kept.': '版本控制已暂停。现有版本仍会保留。',
  'Versions that Object Lock protects are kept, and the newest of them becomes the current version.':
    '受对象锁定保护的版本会被保留，其中最新的版本将成为当前版本。',
  'Waiting for requests…': '正在等待请求…',
  'Without s3:ForceDeleteBucket and s3:ListBucketVersions, you can delete this bucket only when it is empty.':
    '没有 s3:ForceDeleteBucket 和 s3:ListBucketVersions 权限时，只能删除空存储桶。',
  'Write each condition value as KEY=VALUE.': '每个条件值的格式应为 KEY=VALUE。',
  'You are a member of a disabled group, so all your requests are denied. Contact an administrator.':
    '您所在的用户组已被禁用，因此您的所有请求都会被拒绝。请联系管理员。',
  'You are a member, so you cannot enable it again yourself.': '您是该用户组的成员，因此无法自行重新启用它。',
  'You are not allowed to change this.': '您无权更改此项。',
  'You are not allowed to list this folder.': '您无权列出此文件夹。',
  'You are not allowed to read these objects, so their sizes and changes to them cannot be checked.':
    '您无权读取这些对象，因此无法核对其大小以及是否已更改。',
  'You are not allowed to view this.': '您无权查看此项。',
  'You have access to these folders:': '您可以访问以下文件夹：',
  'You are not allowed to read the versioning configuration. Deletion may be permanent.':
    '您无权读取版本控制配置。删除可能是永久性的。',
  '{action} is not a valid action. Use a name such as s3:GetObject or admin:*.':
    '{action} 不是有效的操作。请使用 s3:GetObject 或 admin:* 等名称。',
  '{count|match|matches} in this folder and its subfolders': '此文件夹及其子文件夹中有 {count} 个匹配项',
  '{count|object already exists|objects already exist}.': '已存在 {count} 个同名对象。',
  '{count|version|versions} ({size}) done, {failed} failed': '已完成 {count} 个版本（{size}），{failed} 个失败',
  '{count|version|versions} healed, {failed} failed': '已修复 {count} 个版本，{failed} 个失败',
  '{count} counted…': '已统计 {count} 个…',
  '{count} found, {looked|object|objects} searched…': '已找到 {count} 项，已搜索 {looked} 个对象…',
  '{data} data + {parity} parity. Drive failures tolerated: {reads} for reads, {writes} for writes':
    '{data} 数据 + {parity} 校验。可容忍的磁盘故障数：读取 {reads}，写入 {writes}',
  '{items|object|objects} ({size}) healed since server start, {queued} queued, {failed} failed.':
    '服务器启动以来已修复 {items} 个对象（{size}），{queued} 个排队中，{failed} 个失败。',
  '{looked} checked, {healed} healed, {failed} still degraded.':
    '已检查 {looked} 项，已修复 {healed} 项，{failed} 项仍处于降级状态。',
  '{name} is still defined by environment variables. Remove it there.':
    '{name} 仍由环境变量定义。请在环境变量中将其移除。',
  'Your password is your secret key. Clients that use it, your other sessions and your shared URLs stop working. Your access keys are not affected.':
    '密码即您的私有密钥。使用它的客户端、您的其他会话以及您分享的 URL 都将失效。您创建的访问密钥不受影响。',
  'Your password was changed.': '密码已修改。',
  'Rules that you are not allowed to read may also use this target.': '您无权读取的规则也可能在使用此目标。',
  'Users who log in through this provider can be locked out.': '通过此提供商登录的用户可能会无法访问。',
} as const;
