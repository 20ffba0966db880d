/**
 * Gives the primary (the site on which all changes of identities and buckets are made first) the identities and buckets
 * that only this site has. Copying the primary would remove them, so a site that joins the others sends them first. A
 * subject is the path of an identity, or names a bucket.
 */
import { errorMessage } from '../../../shared/base/index.js';
import { attachmentOf, groupOf, pathOf, type Document } from '../../iam/index.js';
import { creationOf } from '../buckets/copy.js';
import { findBucket } from '../buckets/identity.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import {
  accountIn,
  contentOf,
  holderOf,
  isLoginRecord,
  isOrphan,
  labelOf,
  sharedIdentities,
  subjectAt,
  type Subject,
} from '../identities/shared.js';
import { scopeOf, type Forwarder } from './forward.js';
import type { Snapshot } from './snapshots.js';
import { bucketIn, bucketSubject } from './standing.js';

/** All that this site could bring, in the order in which the items depend on each other. */
export async function ownSubjects({ changes, store }: SiteContext): Promise<string[]> {
  const buckets = (await store.listBuckets()).map(({ name }) => bucketSubject(name));
  return [...sharedIdentities(await changes.directory(), changes.root).keys(), ...buckets];
}

/**
 * Sends this site's own items to the primary; safe to repeat. It throws at an item that the primary refuses, because
 * copying the primary would then remove that item here.
 */
export async function bring(
  context: SiteContext,
  to: Forwarder,
  theirs: Snapshot,
  subjects: readonly string[],
): Promise<void> {
  const { changes, store, clock, signal } = context;
  const directory = await changes.directory();
  const own = sharedIdentities(directory, changes.root);
  const { documents } = theirs.identities;
  // True unless the primary has a different identity under this path. Access keys, policies and memberships of a user
  // here are left out in that case, because they would go to the primary's user of the same name.
  const isSame = (path: string): boolean => {
    const [subject, there] = [subjectAt(path), documents.get(path)];
    if (subject === undefined || there === undefined) return own.has(path);
    return contentOf(subject.kind, own.get(path)?.(), 'shared') === contentOf(subject.kind, there, 'shared');
  };
  const brought = (subject: Subject, document: Document): Document | undefined => {
    const has = (path: string): boolean => own.has(path);
    const holder = holderOf(subject, document, has);
    if (isOrphan(subject, document, has) || (holder !== undefined && !isSame(holder))) return undefined;
    if ((accountIn(document)?.expiresMs ?? Infinity) <= clock.now()) return undefined;
    if (subject.kind === 'group')
      return { ...document, members: groupOf(document).members.filter((member) => isSame(pathOf.user(member))) };
    if (!subject.kind.startsWith('attachedTo')) return document;
    const policies = attachmentOf(document).policies.filter((name) => directory.policy(name) !== undefined);
    return policies.length === 0 ? undefined : { ...document, policy: policies.join(',') };
  };
  const naming = (label: string) => (error: unknown) => {
    throw new SiteError(`the ${label} cannot be added to site ${to.primary.site.name}: ${errorMessage(error)}`);
  };
  for (const path of subjects) {
    signal.throwIfAborted();
    const [bucket, subject, document] = [bucketIn(path), subjectAt(path), own.get(path)?.()];
    const settings = bucket === undefined ? undefined : await findBucket(store, bucket);
    if (bucket !== undefined && settings !== undefined) {
      const creation = creationOf(to.view.state, bucket, settings, scopeOf(to.primary));
      // An earlier attempt may have ended between the bucket and its settings.
      const change = theirs.buckets.has(bucket)
        ? ({ type: 'bucket-settings', bucket, settings: creation.settings } as const)
        : creation;
      await to.bucket(change).catch(naming(`bucket ${bucket}`));
    }
    if (subject === undefined || document === undefined || documents.has(path)) continue;
    const after = isLoginRecord(path) && to.primary.product !== 'mts' ? undefined : brought(subject, document);
    if (after !== undefined)
      await to.identity({ ...subject, before: undefined, after }).catch(naming(labelOf(subject)));
  }
}
