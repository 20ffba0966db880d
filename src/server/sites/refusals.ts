/**
 * MinIO ends its first synchronization at the first refusal, so what cannot be applied is reported here instead. A refusal
 * ends when the item changes on this site, when its sender is removed, or when healing finds the two sites equal.
 */
import { errorMessage, isStorageError } from '../../shared/base/index.js';
import { checkName } from '../../shared/policy/index.js';
import { parseDocument, pathOf, type IdentityKind } from '../iam/index.js';
import { S3Error } from '../s3/index.js';
import { findBucket } from './buckets/identity.js';
import { SETTINGS, wireType } from './buckets/settings.js';
import type { SiteContext } from './context.js';
import { SiteError } from './errors.js';
import { documentTimeMs } from './identities/precedence.js';
import type { Subject } from './outbox.js';
import type { Refusal } from './problems.js';
import type { Site, SiteState } from './state.js';

export type RefusableItem = Pick<Refusal, 'kind' | 'name' | 'label'>;

/** @param type of a setting, also as it is on the wire */
export function settingItem(type: string, bucket: string): RefusableItem {
  const kind = SETTINGS.find((setting) => [setting.type, wireType(setting)].includes(type))?.type ?? 'bucket';
  return { kind, name: bucket, label: `the ${type.replace(/-config$/, '')} setting of bucket ${bucket}` };
}

export const isIdentity = <Item extends Subject>(item: Item): item is Item & { readonly kind: IdentityKind } =>
  item.kind in pathOf;

/** Failures that a retry can overcome are still thrown. */
export async function skippingRefusal(
  context: SiteContext,
  senders: readonly Site[],
  item: RefusableItem,
  apply: () => Promise<void>,
): Promise<void> {
  const { problems, log } = context;
  try {
    await apply();
    problems.noteAcceptance(item);
  } catch (error) {
    const isKnown = error instanceof SiteError || error instanceof S3Error || isStorageError(error);
    if (!isKnown || isStorageError(error, 'read-quorum', 'write-quorum', 'timed-out', 'aborted', 'bucket-not-found'))
      throw error;
    const reason = errorMessage(error);
    // The name itself may be the reason.
    const revision = await revisionOf(context, item).catch(() => '');
    problems.noteRefusal({ ...item, reason, revision, senders: senders.map(({ deploymentID }) => deploymentID) });
    log.warn(`${item.label} from another site was refused`, { reason });
  }
}

/** Read from the drives, because another node may have changed the item. Empty if it does not exist. */
async function revisionOf({ store, identityDocuments }: SiteContext, subject: Subject): Promise<string> {
  if (isIdentity(subject)) {
    checkName('identity', subject.name);
    const bytes = await identityDocuments.read(pathOf[subject.kind](subject.name));
    return bytes === undefined ? '' : String(documentTimeMs(parseDocument(bytes)));
  }
  const bucket = await findBucket(store, subject.name);
  const setting = SETTINGS.find(({ type }) => type === subject.kind);
  return bucket === undefined ? '' : `${bucket.createdMs} ${setting && bucket.updatedMs.get(setting.document)}`;
}

/** Describes the refusals whose cause still exists. */
export async function refusalWaits(context: SiteContext, { peers, self }: SiteState): Promise<string[]> {
  const waits: string[] = [];
  for (const refusal of context.problems.refusals()) {
    const { label, reason, senders, revision } = refusal;
    const sender = peers.find(({ deploymentID }) => senders.includes(deploymentID));
    if (sender === undefined || revision !== (await revisionOf(context, refusal).catch(() => revision))) {
      context.problems.endRefusal(refusal);
      continue;
    }
    const repair = isIdentity(refusal) ? `run "mts replicate verify --repair ${sender.name} ${self.name}", or ` : '';
    waits.push(`${label} from another site was refused (${reason}); ${repair}correct it there and save it again`);
  }
  return waits;
}
