/**
 * Makes this site's identities equal to those of the primary, the site on which all changes of identities and buckets
 * are made first.
 */
import { inSlices } from '../../../shared/base/index.js';
import { checkName } from '../../../shared/policy/index.js';
import { pathOf, SITE_ACCESS_KEY, type Document, type Draft } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import type { Site } from '../state.js';
import {
  accountIn,
  contentOf,
  isAccount,
  isLoginRecord,
  labelOf,
  merged,
  sharedAt,
  sharedIdentities,
  subjectAt,
  withStatus,
} from './shared.js';
import type { IdentityListing, Scope, Stored, Subject } from './shared.js';

/** Batches are small because no other change of an identity, such as disabling a user, can be made during one. */
const BATCH_SIZE = 50;

export interface IdentityCopy {
  readonly theirs: IdentityListing;
  /** This site's identities from before `theirs` was read. */
  readonly own: ReadonlyMap<string, Stored>;
  readonly scope: Scope;
  /**
   * True if both sites got each user's `createdAt` from the same primary. A different time then means a recreated user.
   */
  readonly hasSameOrigin: boolean;
  /** The peers that must be sent each revoked temporary credential, because MinIO keeps those of a removed user. */
  readonly unaware: readonly Site[];
}

interface Step extends Subject {
  readonly path: string;
  readonly before: Document | undefined;
  readonly after: Document | undefined;
  /** Revokes the temporary credentials under the user's name: the user is removed, new, or may have been recreated. */
  readonly endsSessions: boolean;
}

/** Accounts lose access first and gain it last, so that none is usable with half of a change. */
function rankOf({ kind, before, after }: Step): number {
  if (!isAccount(kind)) return after === undefined ? 3 : kind === 'policy' ? 1 : 2;
  if (after === undefined || accountIn(before)?.isEnabled === true) return 0;
  return kind === 'user' ? 4 : 5;
}

async function stepsOf({ theirs, own, scope, hasSameOrigin }: IdentityCopy): Promise<Step[]> {
  const steps: Step[] = [];
  for await (const path of inSlices(new Set(theirs.paths ?? [...own.keys(), ...theirs.documents.keys()]))) {
    const [subject, before] = [subjectAt(path), own.get(path)?.()];
    // The policy record of an OpenID or certificate login is not copied: any site writes it, and sends it with the
    // temporary credentials.
    if (subject === undefined || theirs.unknown.has(path) || (before !== undefined && isLoginRecord(path))) continue;
    const after = merged(subject, before, theirs.documents.get(path), scope);
    const [from, to] = subject.kind === 'user' ? [accountIn(before), accountIn(after)] : [];
    const hasOtherOrigin = from?.createdAt !== to?.createdAt && scope === 'all' && theirs.hasOrigins;
    if (!hasOtherOrigin && contentOf(subject.kind, before, 'all') === contentOf(subject.kind, after, 'all')) continue;
    const isReplaced = hasSameOrigin ? hasOtherOrigin || !from || !to : from?.secretKey !== to?.secretKey;
    steps.push({ ...subject, path, before, after, endsSessions: subject.kind === 'user' && isReplaced });
  }
  return steps.sort((a, b) => rankOf(a) - rankOf(b));
}

/**
 * True if an identity changed here while the primary was being read. The comparison is then unreliable: a change made
 * through this site may have been undone on the primary before the read, and would go unnoticed.
 */
async function hasChangedHere({ changes }: SiteContext, { theirs, own }: IdentityCopy): Promise<boolean> {
  // Read under the lock of the identities, which waits for a change that is on the primary but not stored here yet.
  const now = await changes.make((draft) => Promise.resolve(sharedIdentities(draft.directory, draft.root)));
  for await (const path of inSlices(theirs.paths ?? new Set([...own.keys(), ...now.keys()])))
    if (JSON.stringify(now.get(path)?.()) !== JSON.stringify(own.get(path)?.())) return true;
  return false;
}

/** Returns false if an identity has changed here meanwhile, so that the primary must be read again. */
export async function copyIdentities(context: SiteContext, copy: IdentityCopy): Promise<boolean> {
  const { changes, standings, problems, outbox, clock, signal } = context;
  const { theirs, scope } = copy;
  if (scope !== 'extras') {
    for (const path of theirs.paths ?? [...problems.skipped.keys()].filter((one) => subjectAt(one)))
      problems.skipped.delete(path);
    for (const [path, reason] of theirs.unknown) problems.skipped.set(path, `the IAM document ${path} (${reason})`);
  }
  const steps = await stepsOf(copy);
  // Load the temporary credentials that other processes have issued. They do not announce them, so the revocation
  // below would miss them.
  if (steps.some(({ endsSessions, before }) => endsSessions && before !== undefined)) await changes.latestDependents();
  let isComplete = !theirs.hasOrigins || !(await hasChangedHere(context, copy));
  const apply = async (draft: Draft, held: ReadonlySet<string>, step: Step): Promise<void> => {
    const { path, name, before, after } = step;
    if (JSON.stringify(sharedAt(draft.directory, draft.root, path)) !== JSON.stringify(before)) {
      isComplete = false;
      return;
    }
    const obstacle = obstacleTo(draft, step, after);
    if (obstacle !== undefined) return void problems.skipped.set(path, `the ${labelOf(step)} (${obstacle})`);
    for (const accessKey of step.endsSessions ? sessionsOf(draft, name) : []) {
      await outbox.queue(copy.unaware, { kind: 'temporary', name: accessKey, atMs: clock.now(), detail: name });
      await draft.remove(pathOf.temporary(accessKey));
    }
    if (after === undefined) await draft.remove(path);
    else await draft.write(path, held.has(path) ? withStatus(after, false) : after);
  };
  for (let start = 0; start < steps.length; start += BATCH_SIZE) {
    signal.throwIfAborted();
    await changes.make(async (draft) => {
      // These accounts were disabled here, and stay disabled until the primary has that change.
      const held = new Set((await standings.read()).held);
      for (const step of steps.slice(start, start + BATCH_SIZE)) await apply(draft, held, step);
    });
  }
  return isComplete;
}

export const sessionsOf = ({ directory }: Draft, user: string): string[] =>
  directory.derivedFrom(user).filter((accessKey) => directory.temporary.has(accessKey));

/** Why another site's identity cannot be stored or removed here. Sites can have different root users. */
export function obstacleTo(
  { directory, root }: Draft,
  { kind, name }: Subject,
  document: Document | undefined,
): string | undefined {
  try {
    checkName('identity', name);
  } catch {
    return 'its name is invalid';
  }
  if (!isAccount(kind)) return undefined;
  const owners = [name, accountIn(document)?.parent, directory.accessKeys.get(name)?.parent];
  if (owners.includes(root) || name === SITE_ACCESS_KEY)
    return "it has the name of this site's root user or of one of its keys";
  const ownsSiteKey = directory.accessKeys.get(SITE_ACCESS_KEY)?.parent === name;
  return document === undefined && ownsSiteKey ? `it owns ${SITE_ACCESS_KEY}, which site replication uses` : undefined;
}
