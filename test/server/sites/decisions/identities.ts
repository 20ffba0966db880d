/** The identity messages of the peer protocol, and their effect on a scripted site. */
import { expect } from 'vitest';

import { parseDocument, pathOf, signToken, type IdentityKind } from '../../../../src/server/iam/index.js';
import { isAgreement } from '../../../../src/server/sites/identities/agreements.js';
import { ownIdentities } from '../../../../src/server/sites/identities/heal.js';
import { receiveIdentity } from '../../../../src/server/sites/identities/receive.js';
import { identityItemSchema, readMessage } from '../../../../src/server/sites/messages.js';
import { wireTime } from '../../../../src/server/sites/state.js';
import { failureOf, NOW_MS, Scripted, SECRET, type Kind, type Message } from './scripted.js';
import { heldLock } from '../../../support/doubles/held-lock.js';

export const POLICY = {
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: ['s3:GetObject'], Resource: ['arn:aws:s3:::b/*'] }],
};
export const user = (accessKey: string, status = 'enabled', secretKey = 'a-secret-key'): Message => ({
  type: 'iam-user',
  iamUser: { accessKey, userReq: { secretKey, status } },
});
export const noUser = (accessKey: string): Message => ({ type: 'iam-user', iamUser: { accessKey, isDeleteReq: true } });
export const group = (update: Message, isComplete = false): Message => ({
  type: 'group-info',
  groupInfo: { updateReq: { group: 'team', ...update } },
  mts: { isComplete },
});
export const mapping = (userOrGroup: string, policy: string, more = {}): Message => ({
  type: 'policy-mapping',
  policyMapping: { userOrGroup, policy, ...more },
});
export const key = (change: 'Create' | 'Update' | 'Delete', fields: Message = {}): Message => ({
  type: 'service-account',
  serviceAccountChange: {
    [`crSvcAcc${change}`]: {
      accessKey: 'key',
      ...(change === 'Create' && { parent: 'ada', secretKey: 'a-secret-key' }),
      ...fields,
    },
  },
});
export function temporary(claims: Message = {}, fields: Message = {}, secret = SECRET): Message {
  const { accessKey = 'sts', parentUser = 'ada' } = fields;
  const sessionToken = signToken({ accessKey, parent: parentUser, exp: 4e9, ...claims }, secret);
  return {
    type: 'sts-account',
    stsCredential: { accessKey, secretKey: 'a-secret-key', sessionToken, parentUser, ...fields },
  };
}

/** Resolves to the reason of a refusal. `mts` without `from` is an item of MinIO. */
export function receive(
  { context, state }: Scripted,
  item: Message,
  atMs = 2000,
  mts: Message = {},
  isSiteKey = false,
): Promise<string> {
  const message = JSON.stringify({ ...item, updatedAt: wireTime(atMs), mts: { ...(item['mts'] as Message), ...mts } });
  return failureOf(receiveIdentity(context, state, readMessage(identityItemSchema, message), isSiteKey));
}

/** Everything dates from 1000 ms, no peer is known to have it, and nothing is queued. */
export async function populated(kind?: Kind, peers?: string[]): Promise<Scripted> {
  const site = new Scripted(kind, peers);
  const attachments = [mapping('ada', 'reads'), mapping('team', 'reads', { isGroup: true })];
  for (const item of [
    { type: 'policy', name: 'reads', policy: POLICY },
    user('ada'),
    user('bob'),
    group({ members: ['ada'] }),
    ...attachments,
    key('Create'),
  ])
    expect(await receive(site, item, 1000)).toBe('');
  await site.context.known.clear(site.peer.site, heldLock());
  site.entries.clear();
  return site;
}

async function factsOf({ context }: Scripted): Promise<string[]> {
  const directory = await context.changes.directory();
  const own = [...ownIdentities(directory, 'root', NOW_MS)].map(({ kind, name, content }) =>
    `${kind} ${name} ${kind === 'policy' ? '' : content.replace(/["[\]{}]|isEnabled":|members":/g, '')}`.trim(),
  );
  return [...own, ...(directory.account('sts') ? [`temporary ${directory.account('sts')!.groups.join()}`.trim()] : [])];
}

/** The facts that `work` removes (`-`) and adds (`+`). */
export async function changesBy(site: Scripted, work: () => Promise<unknown>): Promise<string> {
  const before = await factsOf(site);
  await work();
  const after = await factsOf(site);
  return [
    ...before.flatMap((one) => (after.includes(one) ? [] : `-${one}`)),
    ...after.flatMap((one) => (before.includes(one) ? [] : `+${one}`)),
  ].join('; ');
}
export const documentOf = (
  site: Scripted,
  kind: IdentityKind,
  name: string,
): ReturnType<typeof parseDocument> | undefined => {
  const bytes = site.identityFiles.get(pathOf[kind](name));
  return bytes && parseDocument(bytes);
};
export const knownTo = async ({ context, peer }: Scripted): Promise<string[]> =>
  [...(await context.known.of(peer.site))].filter((key) => !isAgreement(key));

export const NO_TEAM = '-group team true,ada; -attachedToGroup team reads';
export const team = (now: string): string => `-group team true,ada; +group team ${now}`;
