/** A user who is created, changed, removed and created again, with all the credentials that were ever issued. */
import type { Key } from '../../sites/site.js';
import type { Member } from './member.js';

export const USER_CHANGES = ['remove', 'recreate', 'recreate', 'disable', 'rotate', 'detach'] as const;

export class ModelUser {
  /** Undefined while the user does not exist. */
  #current: { user: Key; key: Key; isAllowed: boolean } | undefined;
  readonly #revoked: Key[] = [];
  #counter = 0;

  constructor(readonly name: string) {}

  get exists(): boolean {
    return this.#current !== undefined;
  }

  /** The permissions come from a group, which outlives the user. */
  async create(site: Member): Promise<void> {
    const { name } = this;
    const isFirst = this.#counter === 0;
    const [user, key] = [this.#newKey(name), this.#newKey(`${name}-key-${this.#counter}`)];
    await site.putUser(user);
    await site.iam.groups.add(`${name}-team`, [name]);
    if (isFirst) await site.iam.policies.attach(['readwrite'], { group: `${name}-team` });
    await site.addKey(name, key);
    this.#current = { user, key, isAllowed: true };
  }

  async change(site: Member, change: (typeof USER_CHANGES)[number]): Promise<string> {
    const { name } = this;
    const current = this.#current;
    if (current === undefined) return this.create(site).then(() => `${name} create`);
    if (!current.isAllowed && change !== 'remove') change = 'recreate';
    if (change === 'disable') await site.iam.users.setStatus(name, 'disabled');
    else if (change === 'detach') await site.iam.groups.remove(`${name}-team`, [name]);
    else if (change === 'rotate') {
      this.#revoked.push(current.user);
      current.user = this.#newKey(name);
      await site.putUser(current.user);
    } else {
      await site.iam.users.remove(name);
      this.#revoked.push(current.user, current.key);
      this.#current = undefined;
      if (change === 'recreate') await this.create(site);
    }
    current.isAllowed = change === 'rotate';
    return `${name} ${change}`;
  }

  /** A change on a removed site. Its revocations reach the members with the join, and its grants never do. */
  async changeOutside(site: Member, change: (typeof USER_CHANGES)[number]): Promise<string> {
    const before = this.#current && { ...this.#current };
    const text = await this.change(site, change);
    const after = this.#current;
    if (after === undefined || after.user === before?.user) return text;
    const isRotated = after.key === before?.key;
    if (isRotated) this.#revoked.pop();
    this.#revoked.push(after.user, ...(isRotated ? [] : [after.key]));
    this.#current = isRotated ? before : undefined;
    return text;
  }

  /** Repeats on a member whatever a removed site has revoked. */
  async removeOn(member: Member): Promise<void> {
    await member.iam.users.remove(this.name);
    if (this.#current !== undefined) this.#revoked.push(this.#current.user, this.#current.key);
    this.#current = undefined;
  }

  /** New credentials on a site that has missed the removal of the user. They must end with it. */
  async changeRemoved(site: Member): Promise<void> {
    const [user, key] = [this.#newKey(this.name), this.#newKey(`${this.name}-key-${this.#counter}`)];
    await site.putUser(user);
    await site.addKey(this.name, key);
    this.#revoked.push(user, key);
  }

  /** Whether each of the credentials must work. */
  get expected(): (readonly [Key, boolean])[] {
    const { user, key, isAllowed = false } = this.#current ?? {};
    // The keys of a disabled user work on some releases of MinIO.
    const current = [user, isAllowed ? key : undefined].flatMap((one) => (one ? [[one, isAllowed] as const] : []));
    return [...current, ...this.#revoked.map((one) => [one, false] as const)];
  }

  #newKey(accessKey: string): Key {
    return { accessKey, secretKey: `secret-number-${++this.#counter}` };
  }
}
