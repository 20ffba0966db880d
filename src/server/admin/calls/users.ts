/** Users: `list-users`, `user-info`, `add-user`, `set-user-status`, `remove-user`. */
import { isAboutBucket } from '../../../shared/policy/index.js';
import { putUser, removeDerived, removeUser, setUserStatus, userOf, type Directory } from '../../iam/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { invalidArgument } from '../errors.js';
import { isEnabledBy, readSealed, sealedJson, textIn, requiredParameter } from '../sealed.js';
import { refuseExisting } from './create-only.js';
import { grantorOf } from './grantor.js';
import { ldapHolders, ldapName } from './ldap-names.js';

/** As in MinIO, LDAP users who have a policy are listed by their DN. */
export async function listUsers(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const directory = await context.changes.directory();
  const bucket = request.query.get('bucket');
  const all = [...directory.users.keys(), ...(await ldapHolders(context, 'user')).keys()];
  const names = all.filter((name) => bucket === undefined || concerns(directory, name, bucket));
  return sealedJson(request, Object.fromEntries(names.sort().map((name) => [name, wireUser(directory, name)])));
}

/** Users may view their own account. */
export async function userInfo(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { changes } = context;
  const name = requiredParameter(request, 'accessKey');
  request.demand(['GetUser'], { unlessDenied: name === request.who.accessKey });
  const directory = await changes.directory();
  const dn = name.includes('=') && !directory.users.has(name) ? await ldapName(context, 'user', name) : undefined;
  if (dn === undefined) userOf({ directory, root: changes.root }, name);
  return { json: wireUser(directory, dn ?? name) };
}

/** Users may change their own secret key, but not with one of their access keys. */
export async function addUser({ changes, authority }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const name = requiredParameter(request, 'accessKey');
  const { who } = request;
  const isOwn = name === who.accessKey;
  request.demand(isOwn ? ['CreateUser', 'ChangeMyPassword'] : ['CreateUser'], { unlessDenied: isOwn });
  refuseParentsCredentials(request, name, 'secret key');
  const members = await readSealed(request);
  const [secretKey = '', status] = [textIn(members, 'secretKey'), textIn(members, 'status')];
  request.note({ status });
  const isEnabled = status === undefined ? undefined : isEnabledBy(status);
  await changes.make((draft) => {
    const user = { secretKey, isEnabled: isEnabled ?? draft.directory.users.get(name)?.isEnabled ?? true };
    refuseExisting(request, draft.directory.users.has(name), `The user ${name}`);
    grantorOf(authority, request, draft).checkUser(name);
    if (draft.directory.users.get(name)?.isEnabled === !user.isEnabled && !isOwn)
      request.demand([user.isEnabled ? 'EnableUser' : 'DisableUser'], { unlessDenied: true });
    return putUser(draft, name, user);
  });
  return { empty: 200 };
}

export async function setStatusOfUser({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const name = requiredParameter(request, 'accessKey');
  const isEnabled = isEnabledBy(requiredParameter(request, 'status'));
  request.demand([isEnabled ? 'EnableUser' : 'DisableUser']);
  refuseOneself(request, name);
  await changes.make((draft) => setUserStatus(draft, name, isEnabled));
  return { empty: 200 };
}

export async function deleteUser({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const name = requiredParameter(request, 'accessKey');
  refuseOneself(request, name);
  // The user's temporary credentials are removed too. Read them from the drives first, because other nodes and worker
  // processes do not notify this process of the temporary credentials that they issue.
  await changes.prepareRemoval(name);
  await changes.make((draft) => removeUser(draft, name));
  // Temporary credentials are issued without a lock, so more may have been stored meanwhile.
  if ((await changes.latestDependents()).derivedFrom(name).length > 0)
    await changes.make(async (draft) => {
      if (!draft.directory.users.has(name)) await removeDerived(draft, draft.directory.derivedFrom(name));
    });
  return { empty: 200 };
}

export function refuseParentsCredentials({ who }: AdminRequest, name: string, what: string): void {
  if (who.user === name && who.accessKey !== name)
    throw invalidArgument(`An access key cannot change the ${what} of its parent user.`);
}

function refuseOneself({ who }: AdminRequest, name: string): void {
  if (name === who.user) throw invalidArgument('Users cannot disable, enable or remove themselves.');
}

function wireUser(directory: Directory, name: string): object {
  const user = directory.users.get(name);
  const attached = (user ? directory.userAttachments : directory.externalAttachments).get(name);
  const memberOf = directory.groupsOf(name);
  return {
    ...(attached !== undefined && { policyName: attached.policies.join(',') }),
    status: user?.isEnabled === false ? 'disabled' : 'enabled',
    ...(memberOf.length > 0 && { memberOf }),
    updatedAt: attached?.updatedAt ?? user?.updatedAt,
  };
}

const concerns = (directory: Directory, user: string, bucket: string): boolean =>
  directory.policies(directory.attachedTo(user, [])).some((policy) => isAboutBucket(policy, bucket));
