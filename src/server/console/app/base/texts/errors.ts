/** The texts of the server's error codes. */
type Texts = readonly [english: string, chinese: string];
type Table = Readonly<Partial<Record<string, Texts>>>;

const shared = (codes: readonly string[], texts: Texts): Table =>
  Object.fromEntries(codes.map((code) => [code, texts]));

/** These texts replace the server's message. */
export const ERRORS: Table = {
  ...shared(
    ['BucketAlreadyExists', 'BucketAlreadyOwnedByYou'],
    ['A bucket with this name already exists. Choose another name.', '已存在同名存储桶。请使用其他名称。'],
  ),
  BucketNotEmpty: [
    'The bucket still contains objects or versions. Delete them first.',
    '存储桶中仍有对象或版本。请先将其删除。',
  ],
  CredentialsInvalid: ['Invalid access key or secret key.', '访问密钥或私有密钥无效。'],
  EntityTooLarge: ['The file exceeds the maximum size of an object.', '文件超过了对象的大小上限。'],
  ...shared(
    ['InvalidAccessKeyId', 'InvalidTokenId', 'SessionEnded'],
    ['Your session has ended. Log in again.', '会话已结束。请重新登录。'],
  ),
  InvalidBucketName: [
    'A bucket name has 3 to 63 lowercase letters, digits, dots and hyphens.',
    '存储桶名称须由 3 到 63 个小写字母、数字、点或连字符组成。',
  ],
  InvalidObjectState: [
    'The data of this object is in a remote tier. Restore it first.',
    '该对象的数据位于远程存储层。请先恢复。',
  ],
  KeyTooLongError: [
    'The name is too long. Use a shorter name or fewer folders.',
    '名称过长。请缩短名称或减少文件夹层级。',
  ],
  MaxVersionsExceeded: [
    'The object has too many versions. Delete old versions first.',
    '该对象的版本过多。请先删除旧版本。',
  ],
  NoSuchBucket: ['The bucket does not exist.', '存储桶不存在。'],
  ...shared(['NoSuchKey', 'NoSuchVersion'], ['This object or version does not exist.', '该对象或版本不存在。']),
  NoSuchUpload: [
    'The upload was canceled or has expired. Upload the file again.',
    '上传已取消或已过期。请重新上传文件。',
  ],
  OriginRefused: [
    'Cross-origin request rejected. Behind a reverse proxy, forward the Host header or set MINIO_BROWSER_REDIRECT_URL.',
    '跨源请求被拒绝。使用反向代理时，请转发 Host 头或设置 MINIO_BROWSER_REDIRECT_URL。',
  ],
  PasswordIncorrect: ['The current password is incorrect.', '当前密码不正确。'],
  SessionMissing: ['You are not logged in.', '您尚未登录。'],
  SlowDown: ['The server is overloaded. Try again later.', '服务器过载。请稍后重试。'],
  SlowDownRead: [
    'Too few drives are online to read this. Try again when the cluster has recovered.',
    '在线磁盘不足，无法读取。请在集群恢复后重试。',
  ],
  SlowDownWrite: [
    'Too few drives are online to write. Try again when the cluster has recovered.',
    '在线磁盘不足，无法写入。请在集群恢复后重试。',
  ],
  XMinioAdminBucketQuotaExceeded: [
    'The quota of the bucket is reached. Delete objects, or raise the quota.',
    '已达到存储桶配额。请删除对象或提高配额。',
  ],
  ...shared(
    ['XMinioAdminNoSuchAccessKey', 'XMinioInvalidIAMCredentials'],
    ['The access key does not exist.', '访问密钥不存在。'],
  ),
  XMinioAdminNoSuchJob: ['The job does not exist.', '任务不存在。'],
  ...shared(
    ['XMinioHealInvalidClientToken', 'XMinioHealNoSuchProcess'],
    ['The server no longer knows this heal. Start it again.', '服务器上已没有此修复任务。请重新启动。'],
  ),
  XMinioServerNotInitialized: ['The server is starting. Try again later.', '服务器正在启动。请稍后重试。'],
  XMinioStorageFull: ['The drives are full. Delete objects, or add drives.', '磁盘已满。请删除对象或添加磁盘。'],
};

/**
 * For these codes, the server's message, which is in English, names the reason, such as the policy statement that
 * denies a request. An English page shows that message instead of the text below. A Chinese page shows the text below,
 * followed by that message.
 */
export const ERRORS_WITH_REASON: Table = {
  AccessDenied: ['Access denied. You do not have permission for this action.', '访问被拒绝。您没有执行此操作的权限。'],
  ...shared(
    ['BadRequest', 'CallMalformed', 'InvalidArgument', 'InvalidRequest', 'MalformedXML', 'XMinioAdminInvalidArgument'],
    ['The input is invalid.', '输入无效。'],
  ),
  InternalError: ['The server failed. Its log has the details.', '服务器出错。详情请查看服务器日志。'],
  InvalidBucketState: ['The state of the bucket does not allow this.', '存储桶的当前状态不允许此操作。'],
  InvalidTag: ['The tag is invalid.', '标签无效。'],
  LoginRefused: ['The login was refused.', '登录被拒绝。'],
  LoginSlowed: ['Too many failed login attempts. Try again later.', '登录失败次数过多。请稍后重试。'],
  MalformedPolicy: ['The policy is invalid.', '策略无效。'],
  ...shared(['MethodNotAllowed', 'NotImplemented'], ['The server does not offer this.', '服务器不提供此功能。']),
  ServiceUnavailable: ['The service is unavailable. Try again later.', '服务不可用。请稍后重试。'],
  XMinioAdminEntityExists: ['This name is already in use.', '该名称已被使用。'],
  XMinioAdminInvalidAccessKey: ['The access key is invalid.', '访问密钥无效。'],
  XMinioAdminInvalidSecretKey: ['The secret key is invalid.', '私有密钥无效。'],
  ...shared(
    ['XMinioAdminJobConflict', 'XMinioHealOverlappingPaths'],
    ['The state of a job does not allow this.', '任务的当前状态不允许此操作。'],
  ),
  XMinioAdminNoSuchGroup: ['The group does not exist.', '用户组不存在。'],
  XMinioAdminNoSuchPolicy: ['The policy does not exist.', '策略不存在。'],
  XMinioAdminNoSuchUser: ['The user does not exist.', '用户不存在。'],
  XMinioConfigError: ['The setting is invalid.', '配置无效。'],
  XMinioIAMPolicyInUse: [
    'The policy is attached to a user or group. Detach it first.',
    '该策略已附加到用户或用户组。请先解除附加。',
  ],
  XMinioInvalidObjectName: ['This name cannot be used for an object.', '该名称不能用作对象名称。'],
};

/** On a Chinese page, this text precedes the server's message if neither table above has the error code. */
export const OTHER_ERROR = '请求失败。';
