/** The admin calls for the server's built-in groups, as opposed to those of an identity provider. */
import type { IdentityCalls } from './calls.js';
import type { AccountStatus } from './users.js';

export interface GroupInfo {
  readonly name: string;
  readonly status: AccountStatus;
  readonly members: readonly string[] | null;
  /** Comma-separated names; empty for none. */
  readonly policy: string;
}

export class Groups {
  constructor(private readonly calls: IdentityCalls) {}

  /** Creates the group if it does not exist. */
  add(group: string, members: readonly string[]): Promise<void> {
    return this.#update(group, members, false);
  }

  /** Removes members from the group. If `members` is empty, removes the group itself, which must have no members. */
  remove(group: string, members: readonly string[]): Promise<void> {
    return this.#update(group, members, true);
  }

  async list(): Promise<readonly string[]> {
    return (await this.calls.json<readonly string[] | null>('GET', 'groups')) ?? [];
  }

  info(group: string): Promise<GroupInfo> {
    return this.calls.json('GET', 'group', { query: { group } });
  }

  /** The policies of each of these groups. */
  async policies(groups: readonly string[]): Promise<ReadonlyMap<string, readonly string[]>> {
    const infos = await Promise.all([...new Set(groups)].map((group) => this.info(group)));
    return new Map(infos.map(({ name, policy }) => [name, policy === '' ? [] : policy.split(',')]));
  }

  async setStatus(group: string, status: AccountStatus): Promise<void> {
    await this.calls.bytes('PUT', 'set-group-status', { query: { group, status } });
  }

  async #update(group: string, members: readonly string[], isRemove: boolean): Promise<void> {
    const body = Buffer.from(JSON.stringify({ group, members, groupStatus: '', isRemove }));
    await this.calls.bytes('PUT', 'update-group-members', { body });
  }
}
