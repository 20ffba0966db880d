/** `mts/ssh-keys`: the SSH public keys of a built-in user. */
import { addSshKey, parseKeyLine, removeSshKey, userOf } from '../../iam/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { readPlain, requiredParameter, textIn } from '../sealed.js';
import { grantorOf } from './grantor.js';
import { refuseParentsCredentials } from './users.js';

export const SSH_KEY_CALLS = [
  { method: 'GET', path: 'mts/ssh-keys', name: 'ListSSHKeys', needs: ['GetUser'], call: listSshKeys },
  { method: 'PUT', path: 'mts/ssh-keys', name: 'AddSSHKey', needs: ['CreateUser'], call: putSshKey },
  { method: 'DELETE', path: 'mts/ssh-keys', name: 'RemoveSSHKey', needs: ['CreateUser'], call: deleteSshKey },
];

async function listSshKeys({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const name = requiredParameter(request, 'accessKey');
  const { sshKeys = [] } = userOf({ directory: await changes.directory(), root: changes.root }, name);
  return { json: { keys: sshKeys.map(wireKey) } };
}

/**
 * An SSH key lets its holder log in as the user, so adding one is subject to the same checks as setting the user's
 * secret key.
 */
async function putSshKey({ changes, authority }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const name = requiredParameter(request, 'accessKey');
  refuseParentsCredentials(request, name, 'SSH keys');
  const line = (textIn(await readPlain(request), 'publicKey') ?? '').trim();
  await changes.make((draft) => {
    grantorOf(authority, request, draft).checkUser(name);
    return addSshKey(draft, name, line);
  });
  return { json: wireKey(line) };
}

async function deleteSshKey({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const [name, fingerprint] = [requiredParameter(request, 'accessKey'), requiredParameter(request, 'fingerprint')];
  await changes.make((draft) => removeSshKey(draft, name, fingerprint));
  return { empty: 204 };
}

function wireKey(publicKey: string): object {
  const { fingerprint, type, comment } = parseKeyLine(publicKey) ?? {};
  return { fingerprint, type, comment, publicKey };
}
