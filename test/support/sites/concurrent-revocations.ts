/** Disconnected sites change the same identities. One of them does not say which grants its changes named. */
import { expect } from 'vitest';

import { entriesIn, ENTRIES, policyOf } from '../models/sites/collections.js';
import { Member, shortenTimers } from '../models/sites/member.js';
import { keyOf, setPolicy, WAIT, type Key } from './site.js';

const [X, Y, Z] = ENTRIES as [string, string, string];
const [SOON, LATE] = [30, 60].map((days) => new Date((Math.floor(Date.now() / 1000) + days * 86_400) * 1000));
export const keyPolicy = (...entries: string[]): object => ({ newPolicy: JSON.parse(policyOf(entries)) as unknown });
export const rotated = (name: string): Key => ({ accessKey: name, secretKey: 'a-new-secret' });

/** The identities whose names end with the name of the site that revokes parts of them. */
class Identities {
  constructor(private readonly suffix: string) {}

  #name = (stem: string): string => `${stem}-${this.suffix}`;

  async create(site: Member): Promise<void> {
    for (const user of ['attached', 'rotated', 'disabled', 'removed']) {
      await site.putUser(keyOf(this.#name(user)));
      await setPolicy(site.s3, this.#name(user), user === 'attached' ? `${X},${Y}` : 'readwrite');
    }
    await site.iam.policies.create(this.#name('policy'), policyOf(ENTRIES));
    await site.iam.groups.add(this.#name('group'), [X, Y]);
    await site.addKey(X, keyOf(this.#name('key')));
    await site.editKey(this.#name('key'), { ...keyPolicy(...ENTRIES), newExpiration: LATE });
  }

  async revoke(site: Member): Promise<void> {
    await setPolicy(site.s3, this.#name('attached'), Y);
    await site.iam.policies.create(this.#name('policy'), policyOf([Y, Z]));
    await site.iam.groups.remove(this.#name('group'), [X]);
    await site.editKey(this.#name('key'), { ...keyPolicy(Y), newExpiration: SOON });
    await site.iam.users.setStatus(this.#name('disabled'), 'disabled');
    await site.iam.users.remove(this.#name('removed'));
    await site.putUser(rotated(this.#name('rotated')));
  }

  async edit(site: Member): Promise<void> {
    await setPolicy(site.s3, this.#name('attached'), ENTRIES.join());
    await site.iam.policies.create(this.#name('policy'), policyOf([X, Y]));
    await site.iam.groups.add(this.#name('group'), [Z]);
    await site.editKey(this.#name('key'), { ...keyPolicy(...ENTRIES), newDescription: 'edited' });
    for (const user of ['disabled', 'removed']) await site.putUser(rotated(this.#name(user)));
    for (const status of ['disabled', 'enabled'] as const)
      await site.iam.users.setStatus(this.#name('rotated'), status);
  }

  async on(site: Member): Promise<object> {
    const read = (path: string, query: Record<string, string>): Promise<string> => site.admin('GET', path, query);
    const key = await site.iam.accessKeys.serviceAccount(this.#name('key'));
    const accepts = async (user: string): Promise<boolean> =>
      (await site.accepts(keyOf(this.#name(user)))) || site.accepts(rotated(this.#name(user)));
    return {
      attached: entriesIn(await read('user-info', { accessKey: this.#name('attached') })),
      statements: entriesIn(await read('info-canned-policy', { name: this.#name('policy') })),
      members: entriesIn(await read('group', { group: this.#name('group') })),
      keyPolicy: entriesIn(key.policy),
      expiresMs: new Date(key.expiration ?? 0).getTime(),
      revokedUsers: [await accepts('disabled'), await accepts('removed')],
      oldSecret: await site.accepts(keyOf(this.#name('rotated'))),
    };
  }
}

export const IDENTITY_CALLS = /peer\/iam-item|metainfo|export-iam/;
export const FROM_MINIO = /^(?=[^]*(peer\/iam-item|metainfo))(?![^]*x-mts-sender)/;

export async function delivered(site: Member): Promise<void> {
  const status = async (): Promise<string> => JSON.stringify((await site.sites.sitesStatus({})).mts);
  await expect.poll(status, WAIT).not.toMatch(/"pendingChanges":[1-9]/);
}

/** @param program the path of MinIO */
export async function revocationsSurvive(program: string, siteCount: 2 | 3): Promise<void> {
  shortenTimers();
  await using old = await Member.start('old', { program });
  await using next = await Member.start('new');
  await using third = siteCount === 3 ? await Member.start('third') : undefined;
  const sites = third === undefined ? [next, old] : [next, old, third];
  await next.join(sites.slice(1));
  const [ofOld, ofNext] = [new Identities('old'), new Identities('new')];
  const shows = async (identities: Identities, state: object): Promise<void> => {
    for (const site of sites)
      await expect
        .poll(() => identities.on(site), { ...WAIT, interval: 1000, message: site.name })
        .toMatchObject(state);
  };
  for (const name of ENTRIES) {
    await next.putUser(keyOf(name));
    await next.iam.policies.create(name, policyOf([name]));
  }
  for (const identities of [ofOld, ofNext]) {
    await identities.create(next);
    await shows(identities, { keyPolicy: ENTRIES, expiresMs: LATE!.getTime(), members: [X, Y], oldSecret: true });
  }

  // The mts sites still reach each other.
  old.gateway.refuses = IDENTITY_CALLS;
  for (const site of sites) if (site.isMts) site.gateway.refuses = FROM_MINIO;
  await ofNext.revoke(next);
  await ofOld.revoke(old);
  await ofNext.edit(old);
  await ofOld.edit(next);
  for (const site of sites) site.gateway.refuses = undefined;

  const merged = {
    attached: [Y, Z],
    statements: [Y],
    members: [Y, Z],
    keyPolicy: [Y],
    expiresMs: SOON!.getTime(),
    revokedUsers: [false, false],
    oldSecret: false,
  };
  await shows(ofNext, merged);
  await shows(ofOld, merged);
  for (const site of sites) expect(await site.accepts(rotated('rotated-old')), site.name).toBe(true);

  // Once the sites agree, either one can grant the same things again.
  for (const site of sites) if (site.isMts) await delivered(site);
  for (const [site, suffix, identities] of [
    [old, 'new', ofNext],
    [next, 'old', ofOld],
  ] as const) {
    await setPolicy(site.s3, `attached-${suffix}`, ENTRIES.join());
    await site.iam.policies.create(`policy-${suffix}`, policyOf(ENTRIES));
    await site.iam.groups.add(`group-${suffix}`, [X]);
    // MinIO drops its changes of access keys for as long as it takes the peer for offline.
    const widen = async (): Promise<object> => {
      await site.editKey(`key-${suffix}`, keyPolicy(...ENTRIES));
      return identities.on(next);
    };
    await expect.poll(widen, { ...WAIT, interval: 1000 }).toMatchObject({ keyPolicy: ENTRIES });
    await shows(identities, { attached: ENTRIES, statements: ENTRIES, members: ENTRIES, keyPolicy: ENTRIES });
  }
}
