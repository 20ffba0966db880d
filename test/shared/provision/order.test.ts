// @module-tag long
/**
 * Runs the steps of generated plans on a model, in a random order within each stage.
 * test/beside-minio/provisioning.test.ts checks the model against a real MinIO server.
 */
import { expect, it } from 'vitest';
import { HOLD_POLICY } from '../../../src/shared/provision/identities/holds.js';
import { readIdentities } from '../../../src/shared/provision/identities/state.js';
import { identitySteps, policyUpdates } from '../../../src/shared/provision/identities/steps.js';
import { Transition } from '../../../src/shared/provision/identities/transition.js';
import type { Target } from '../../../src/shared/provision/index.js';
import { safeWrites, stepsOf } from '../../../src/shared/provision/policy-steps.js';
import { STAGES } from '../../../src/shared/provision/types.js';
import {
  applied,
  emptyState,
  generateFile,
  mayRead,
  normal,
  probesOf,
  type Entry,
  type State,
} from '../../support/models/provisioning/files.js';
import { scaled } from '../../support/soak.js';
import { Random } from '../../support/transfers/random.js';

const namesIn = (entry: Entry | undefined, field: string): string[] => (entry?.[field] ?? []) as string[];

/** A server that keeps its identities in `state`. */
function targetOn(state: State, afterWrite = (): void => undefined): Target {
  const write = (section: keyof State, name: string, fields?: Entry): Promise<void> => {
    if (fields === undefined) Reflect.deleteProperty(state[section], name);
    else state[section][name] = normal({ ...state[section][name], ...JSON.parse(JSON.stringify(fields)) }) as Entry;
    afterWrite();
    return Promise.resolve();
  };
  const members = (group: string): string[] => namesIn(state.groups[group], 'members');
  const leave = (group: string, names: string[]): Promise<void> =>
    write(
      'groups',
      group,
      names.length > 0 ? { members: members(group).filter((name) => !names.includes(name)) } : undefined,
    );
  const create = ({ accessKey, targetUser, secretKey, description, policy }: Entry): Promise<void> =>
    write('accessKeys', String(accessKey), { user: targetUser, secretKey, description, policy, status: 'enabled' });
  const exported = (section: keyof State, convert = (entry: Entry): unknown => entry): unknown[] =>
    Object.entries(state[section]).map(([name, entry]) => [name, convert(entry)]);
  const mapping = (entry: Entry): Entry => ({ policy: namesIn(entry, 'policies').join() });
  const files: Record<string, unknown[]> = {
    policies: exported('policies', ({ policy }) => policy),
    users: exported('users'),
    groups: exported('groups'),
    svcaccts: exported('accessKeys', (key) => ({ ...key, parent: key['user'], sessionPolicy: key['policy'] })),
    user_mappings: exported('users', mapping),
    group_mappings: exported('groups', mapping),
  };
  const iam = {
    exportedEntries: () => Promise.resolve((file: string) => files[file] ?? []),
    importEntry: (file: string, name: string, entry: Entry) =>
      file === 'svcaccts'
        ? create({ ...entry, targetUser: entry['parent'], policy: entry['sessionPolicy'] })
        : write(file === 'user_mappings' ? 'users' : 'groups', name, {
            policies: String(entry['policy']).split(',').filter(Boolean),
          }),
    policies: {
      create: (name: string, text: string) => write('policies', name, { policy: JSON.parse(text) }),
      remove: (name: string) => write('policies', name),
      replace: (policies: string[], { user, group }: Record<string, string>) =>
        write(user ? 'users' : 'groups', user ?? group!, { policies }),
    },
    users: {
      put: (name: string, secretKey: string, status: string) => write('users', name, { secretKey, status }),
      setStatus: (name: string, status: string) => write('users', name, { status }),
      remove: (name: string) =>
        Promise.all([...Object.keys(state.groups).map((group) => leave(group, [name])), write('users', name)]),
    },
    groups: {
      add: (name: string, added: string[]) =>
        write('groups', name, { status: 'enabled', ...state.groups[name], members: [...members(name), ...added] }),
      remove: leave,
      setStatus: (name: string, status: string) => write('groups', name, { status }),
    },
    accessKeys: {
      create,
      remove: (name: string) => write('accessKeys', name),
      edit: (name: string, { newSecretKey, newStatus, newPolicy, newDescription }: Entry) =>
        write('accessKeys', name, {
          secretKey: newSecretKey,
          status: newStatus === 'on' ? 'enabled' : 'disabled',
          policy: newPolicy,
          description: newDescription,
        }),
    },
  };
  return { iam, s3: { credentials: { accessKey: 'root' } } } as unknown as Target;
}

/** Returns the state after each write. */
async function statesBetween(before: State, after: State, random: Random): Promise<State[]> {
  const [state, states] = [structuredClone(before), [before]];
  const target = targetOn(state, () => void states.push(structuredClone(state)));
  const wanted = await readIdentities(targetOn(after));
  // The file declares every second user, so that both declared and undeclared users get the temporary deny-all policy.
  const users = new Map([...wanted.users].filter((_, index) => index % 2 === 0));
  const transition = new Transition(await readIdentities(target), wanted, { ...wanted, users, buckets: new Map() });
  const steps = [
    ...identitySteps(target.iam, transition),
    ...policyUpdates(target.iam, transition).flatMap((update) => stepsOf(update, safeWrites(update))),
  ];
  for (const stage of STAGES)
    for (const step of random.shuffled(steps.filter((one) => one.stage === stage))) await step.run();
  return states;
}

it('applying a file grants no unintended access between its steps, and a new run finishes after any interruption', async () => {
  const seed = process.env['MTS_TEST_SEED'];
  const random = new Random(seed ?? '1');
  let before = emptyState();
  for (let left = seed === undefined ? scaled(150, 5000) : 3000; left > 0; left--) {
    const after = applied(before, { ...generateFile(random, before, true), buckets: {} }, random.chance(0.15));
    const forbidden = probesOf(before, after).filter((probe) =>
      [before, after].every((state) => !mayRead(state, ...probe, true)),
    );
    const states = await statesBetween(before, after, random);
    const resumed = await statesBetween(random.pick(states), after, random);
    const wrong = [...states, ...resumed].find((state) => forbidden.some((probe) => mayRead(state, ...probe, true)));
    expect(wrong, JSON.stringify({ before, after })).toBeUndefined();
    expect([states.at(-1), resumed.at(-1)]).toEqual([after, after]);
    before = after;
  }
});

it('mts apply does not interrupt a user whose policy is extended, and who joins a group', async () => {
  const policy = (...keys: string[]): Entry => ({
    policy: {
      Version: '2012-10-17',
      Statement: [
        { Effect: 'Allow', Action: ['s3:GetObject'], Resource: keys.map((key) => `arn:aws:s3:::data/${key}`) },
      ],
    },
  });
  const change = (state: State, file: Partial<State>): State => applied(state, { ...emptyState(), ...file }, false);
  const before = change(emptyState(), {
    policies: { own: policy('a') },
    users: { ann: { secretKey: 'secret', policies: ['own'] } },
  });
  const after = change(before, {
    policies: { own: policy('a', 'b'), team: policy('c') },
    groups: { team: { members: ['ann'], policies: ['team'] } },
  });
  for (const state of await statesBetween(before, after, new Random(''))) {
    expect(mayRead(state, ['ann', 'secret'], 'a', true)).toBe(true);
    expect(state.policies).not.toHaveProperty(HOLD_POLICY);
  }
});
