/** Named policies and their attachment to built-in or LDAP users and groups. */
import { isS3Error } from '../errors.js';
import { writePolicy } from '../policy-writes.js';
import type { IdentityCalls } from './calls.js';
import type { Simulation, SimulationQuestion } from './simulation.js';

export interface PolicyInfo {
  readonly PolicyName: string;
  readonly Policy: PolicyDocument;
  readonly CreateDate?: string;
  readonly UpdateDate?: string;
}

export interface PolicyDocument {
  readonly Version?: string;
  readonly Statement?: readonly object[];
}

export interface PolicyChange {
  readonly policiesAttached?: readonly string[];
  readonly policiesDetached?: readonly string[];
}

/** Exactly one of `user` and `group` is set. */
export interface PolicyHolder {
  readonly user?: string | undefined;
  readonly group?: string | undefined;
}

export interface PolicyEntities {
  readonly timestamp: string;
  readonly userMappings?: readonly UserPolicies[];
  readonly groupMappings?: readonly GroupPolicies[];
  readonly policyMappings?: readonly {
    readonly policy: string;
    readonly users: readonly string[] | null;
    readonly groups: readonly string[] | null;
  }[];
}

export interface UserPolicies {
  readonly user: string;
  readonly policies: readonly string[] | null;
  readonly memberOfMappings?: readonly GroupPolicies[];
}

export interface GroupPolicies {
  readonly group: string;
  readonly policies: readonly string[] | null;
}

/** The identity provider of the users and groups. */
export type Directory = 'builtin' | 'ldap';

export class Policies {
  constructor(private readonly calls: IdentityCalls) {}

  /** Replaces an existing policy with that name. */
  async create(name: string, document: string): Promise<void> {
    const write = (text: string): Promise<unknown> =>
      this.calls.bytes('PUT', 'add-canned-policy', { query: { name }, body: Buffer.from(text) });
    const read = (): Promise<string> =>
      this.info(name).then(
        ({ Policy }) => JSON.stringify(Policy),
        (error: unknown) => {
          if (isS3Error(error, 'XMinioAdminNoSuchPolicy')) return '';
          throw error;
        },
      );
    await writePolicy(this.calls.s3, document, {
      read,
      write,
      restore: (text) => (text === '' ? this.remove(name) : write(text)),
    });
  }

  async list(): Promise<readonly string[]> {
    return Object.keys(await this.calls.json<object>('GET', 'list-canned-policies'));
  }

  /** Servers before 2022 return only the document. */
  async info(name: string): Promise<PolicyInfo> {
    const answer = await this.calls.json<PolicyInfo | PolicyDocument>('GET', 'info-canned-policy', {
      query: { name, v: '2' },
    });
    return 'PolicyName' in answer ? answer : { PolicyName: name, Policy: answer };
  }

  /** Combines the statements of these policies. */
  async merged(names: readonly string[]): Promise<PolicyDocument> {
    const infos = await Promise.all(names.map((name) => this.info(name)));
    return { Version: '2012-10-17', Statement: infos.flatMap(({ Policy: { Statement = [] } }) => Statement) };
  }

  /** True if one of the policies has a Deny statement, so that attaching it takes access away. */
  async haveDenial(names: readonly string[]): Promise<boolean> {
    const { Statement = [] } = await this.merged(names);
    return Statement.some((statement) => !('Effect' in statement) || statement.Effect !== 'Allow');
  }

  async remove(name: string): Promise<void> {
    await this.calls.bytes('DELETE', 'remove-canned-policy', { query: { name } });
  }

  /** Attaching an already attached policy is not an error. */
  attach(policies: readonly string[], holder: PolicyHolder, directory: Directory = 'builtin'): Promise<PolicyChange> {
    return this.#change('attach', policies, holder, directory);
  }

  detach(policies: readonly string[], holder: PolicyHolder, directory: Directory = 'builtin'): Promise<PolicyChange> {
    return this.#change('detach', policies, holder, directory);
  }

  /** Replaces all attached policies in one step. */
  async replace(policies: readonly string[], { user, group }: PolicyHolder): Promise<void> {
    const query = { policyName: policies.join(), userOrGroup: group ?? user, isGroup: String(group !== undefined) };
    await this.calls.bytes('PUT', 'set-user-or-group-policy', { query });
  }

  /** Without filters, lists the users and groups attached to each policy. */
  async entities(
    { user, group, policy }: Readonly<Partial<Record<'user' | 'group' | 'policy', readonly string[] | undefined>>>,
    directory: Directory = 'builtin',
  ): Promise<PolicyEntities> {
    const answer = await this.calls.sealed<PolicyEntities>('GET', `idp/${directory}/policy-entities`, {
      query: { user, group, policy },
    });
    return answer ?? { timestamp: '' };
  }

  /** Only mts has this call. */
  simulate(question: SimulationQuestion): Promise<Simulation> {
    return this.calls.json('POST', 'mts/simulate-policy', { body: Buffer.from(JSON.stringify(question)) });
  }

  async #change(
    verb: 'attach' | 'detach',
    policies: readonly string[],
    { user, group }: PolicyHolder,
    directory: Directory,
  ): Promise<PolicyChange> {
    const body = await this.calls.seal({ policies, user, group });
    const answer = await this.calls
      .sealed<PolicyChange>('POST', `idp/${directory}/policy/${verb}`, { body })
      .catch((error: unknown) => {
        if (isS3Error(error, 'XMinioAdminPolicyChangeAlreadyApplied')) return undefined;
        throw error;
      });
    // Servers before 2023 do not report the changes.
    return answer ?? (verb === 'attach' ? { policiesAttached: policies } : { policiesDetached: policies });
  }
}
