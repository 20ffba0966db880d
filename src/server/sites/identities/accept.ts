/**
 * Applies, on the leader (the mts site that orders all changes), a change of an identity that a client sent to another
 * site (a follower).
 */
import { hash } from 'node:crypto';
import { StorageError } from '../../../shared/base/index.js';
import {
  groupOf,
  leaveGroup,
  removeDerived,
  removePolicy,
  removeUser,
  type Document,
  type Draft,
} from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { IdentityChange } from '../messages.js';
import { obstacleTo, sessionsOf } from './copy.js';
import {
  accountIn,
  contentOf,
  isAccount,
  isOrphan,
  labelOf,
  merged,
  sharedAt,
  subjectAt,
  withStatus,
} from './shared.js';
import type { Scope, Subject } from './shared.js';

/** A follower sends this digest of the identity that it has changed, so that the leader can detect an outdated one. */
export const digestOf = ({ kind }: Subject, document: Document | undefined, scope: Scope): string =>
  hash('sha256', contentOf(kind, document, scope), 'base64url');

/**
 * Throws precondition-failed if the follower decided on an outdated state. It then copies the leader and decides again.
 */
export async function acceptIdentity(context: SiteContext, change: IdentityChange, scope: Scope): Promise<void> {
  const { changes, standings } = context;
  const { path } = change;
  const subject = subjectAt(path);
  if (subject === undefined)
    throw new SiteError('Invalid site replication message: path: expected that of an identity');
  const { kind, name } = subject;
  if (kind === 'user' && change.type === 'identity' && change.after === undefined) await changes.prepareRemoval(name);
  await changes.make(async (plain) => {
    const counting = (at: string, work: () => Promise<void>): Promise<void> =>
      subjectAt(at) === undefined ? work() : standings.count(at, work);
    const draft: Draft = {
      ...plain,
      write: (at, document) => counting(at, () => plain.write(at, document)),
      remove: (at) => counting(at, () => plain.remove(at)),
    };
    const own = sharedAt(draft.directory, draft.root, path);
    if (change.type === 'disable') {
      if (own !== undefined && accountIn(own)?.isEnabled === true) await draft.write(path, withStatus(own, false));
      return;
    }
    const after = merged(subject, own, change.after, scope);
    // Beside MinIO, the leader owns only SSH keys. A user with another secret key may be a different person.
    const isApplicable = scope === 'all' || accountIn(own)?.secretKey === accountIn(change.after)?.secretKey;
    if (digestOf(subject, own, scope) !== change.before || !isApplicable || lacksHolder(draft, subject, own, after))
      throw new StorageError('precondition-failed', `The ${labelOf(subject)} has changed on the primary site`);
    const isTaken =
      isAccount(kind) && own === undefined && after !== undefined && draft.directory.account(name) !== undefined;
    const obstacle = obstacleTo(draft, subject, after) ?? (isTaken ? 'another account has its name' : undefined);
    if (obstacle !== undefined)
      throw new StorageError(
        'identity-refused',
        `The primary site refuses the ${labelOf(subject)}, because ${obstacle}`,
      );
    if (after !== undefined) {
      if (kind === 'user' && own === undefined) await removeDerived(draft, sessionsOf(draft, name));
      return draft.write(path, after);
    }
    if (own === undefined) return;
    // Use the ordinary removals, which refuse or clean up whatever has come to depend on the identity meanwhile.
    if (kind === 'user') return removeUser(draft, name);
    if (kind === 'group') return leaveGroup(draft, name, []);
    return kind === 'policy' ? removePolicy(draft, name) : draft.remove(path);
  });
}

/** True if the change refers to a user or group that does not exist here. */
function lacksHolder(
  { directory, root }: Draft,
  subject: Subject,
  own: Document | undefined,
  after: Document | undefined,
): boolean {
  if (after === undefined) return false;
  if (subject.kind !== 'group')
    return own === undefined && isOrphan(subject, after, (path) => sharedAt(directory, root, path) !== undefined);
  const members = new Set(groupOf(own ?? {}).members);
  return groupOf(after).members.some((member) => !members.has(member) && !directory.users.has(member));
}
