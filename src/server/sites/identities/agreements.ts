/**
 * MinIO shows no time for an access key, so a difference alone does not say which site has changed it. An agreement
 * records that a MinIO peer has had a value of this site. While this site keeps that value, a difference is the peer's change.
 */
import { createHmac } from 'node:crypto';
import { canonicalJson } from '../../../shared/policy/index.js';
import { sessionPolicyOf, type Account } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import type { Site } from '../state.js';

/** The limits of an access key are its policy and its expiration. */
export type Aspect = 'secret' | 'limits';

const PREFIX = 'agreed/';

export const isAgreement = (key: string): boolean => key.startsWith(PREFIX);

/** A key of the peer's known identities. It is a keyed digest of the value, so a later value has no agreement yet. */
export function agreementOf(account: Account, aspect: Aspect, siteSecret: string): string {
  const { accessKey, parent, secretKey, sessionToken, expiresMs = 0 } = account;
  const value = aspect === 'secret' ? secretKey : [canonicalJson(sessionPolicyOf(sessionToken)), expiresMs];
  const digest = createHmac('sha256', siteSecret).update(JSON.stringify([aspect, accessKey, parent, value]));
  return PREFIX + digest.digest('base64url').slice(0, 22);
}

export async function noteAgreement(
  { known, recorder }: SiteContext,
  minio: Site,
  account: Account,
  aspect: Aspect,
): Promise<void> {
  known.noteKey(minio, agreementOf(account, aspect, await recorder.secretKey()), true);
}

export async function hasAgreement(
  { known, recorder }: SiteContext,
  minio: Site,
  account: Account,
  aspect: Aspect,
): Promise<boolean> {
  return (await known.of(minio)).has(agreementOf(account, aspect, await recorder.secretKey()));
}
