/** Combines two states of an identity: the later one, with the revocations of the earlier one that it has missed. */
import { grantsMore } from '../../../shared/policy/index.js';
import { accountOf, signToken, tokenClaims, type Document, type IdentityKind } from '../../iam/index.js';
import {
  EXPIRATION,
  expiryOf,
  isAttachment,
  isDisabled,
  isNarrower,
  isRevocation,
  itemsOf,
  loadPolicyEdits,
  POLICY,
  policyIn,
  STATUS,
  type GrantTimes,
} from './grant-times.js';
import { isCredential } from './precedence.js';

export interface IdentityState {
  /** Undefined if the identity was removed. */
  readonly document: Document | undefined;
  readonly times: GrantTimes;
}

/** Whether adding this member or policy takes permissions away. */
export type Restricts = (item: string, isGroupDisabled: boolean) => Promise<boolean>;

const credentialsOf = (document: Document = {}): Document => document['credentials'] as Document;

const withCredentials = (document: Document, fields: Document): Document => ({
  ...document,
  credentials: { ...credentialsOf(document), ...fields },
});

export const disabled = (kind: IdentityKind, document: Document): Document =>
  kind === 'group' ? { ...document, status: 'disabled' } : withCredentials(document, { status: 'off' });

/** The result has the very document of `later` if that has missed nothing. */
export async function merged(
  kind: IdentityKind,
  later: IdentityState,
  earlier: IdentityState,
  restricts: Restricts,
): Promise<IdentityState> {
  const times = { ...later.times };
  for (const [key, ms] of Object.entries(earlier.times))
    if (isRevocation(key)) times[key] = Math.max(ms, times[key] ?? 0);
  // A removal stays, except that of all attachments. That of a user or access key has its own rule.
  let document = later.document ?? (isAttachment(kind) ? { version: 1 } : undefined);
  if (document === undefined || (earlier.document === undefined && isCredential(kind)))
    return { document: later.document, times };
  const unchanged = document;
  const missed = (key: string, opposite: string): boolean => (earlier.times[key] ?? 0) > (later.times[opposite] ?? 0);
  const isRevoked = (grant: string): boolean => missed(`-${grant}`, `+${grant}`);

  if (isRevoked(STATUS) && isDisabled(kind, earlier.document) && !isDisabled(kind, document))
    document = disabled(kind, document);
  if (isRevoked(EXPIRATION) && expiryOf(earlier.document) < expiryOf(document))
    document = withCredentials(document, { expiration: credentialsOf(earlier.document)['expiration'] });
  if (isRevoked(POLICY)) document = await withinPolicy(kind, document, policyIn(kind, earlier.document));

  const [own, other] = [itemsOf(kind, document), itemsOf(kind, earlier.document)];
  const kept = [...own].flatMap(([grant, item]) => (isRevoked(grant) && !other.has(grant) ? [] : [item]));
  const added: string[] = [];
  for (const [grant, item] of other)
    if (!own.has(grant) && missed(`+${grant}`, `-${grant}`) && (await restricts(item, isDisabled(kind, document)))) {
      added.push(item);
      times[`+${grant}`] = earlier.times[`+${grant}`] ?? 0;
    }
  if (kept.length < own.size || added.length > 0) {
    const items = [...kept, ...added];
    const field = kind === 'user' ? 'sshKeys' : 'members';
    document = { ...document, ...(isAttachment(kind) ? { policy: items.join(',') } : { [field]: items }) };
  }
  return { document: document === unchanged ? later.document : document, times };
}

/** The named policy or access key with only the permissions that the limit has too. */
async function withinPolicy(kind: IdentityKind, document: Document, limit: Document | undefined): Promise<Document> {
  const own = policyIn(kind, document);
  if (limit === undefined || (await isNarrower(own, limit))) return document;
  const { commonPolicy, withStatement } = await loadPolicyEdits();
  const policy = withStatement(own === undefined || (await isNarrower(limit, own)) ? limit : commonPolicy(own, limit));
  if (own !== undefined && !grantsMore(own, policy)) return document;
  if (kind === 'policy') return { ...document, Policy: policy };
  const { sessionToken = '', secretKey = '' } = accountOf(document, '') ?? {};
  const sessionPolicy = Buffer.from(JSON.stringify(policy)).toString('base64');
  const claims = { ...tokenClaims(sessionToken), 'sa-policy': 'embedded-policy', sessionPolicy };
  return withCredentials(document, { sessionToken: signToken(claims, secretKey) });
}
