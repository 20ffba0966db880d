/** What still differs between a server and its file after a start, and the command that resolves it. */
import { mapParallel, shell } from '../../base/index.js';
import { isSamePolicy, unordered } from '../documents.js';
import type { ProvisioningFile } from '../file/read.js';
import { HOLD_POLICY } from '../identities/holds.js';
import { IDENTITY_SECTIONS, readIdentities } from '../identities/state.js';
import type { IdentitySection, ServerIdentities } from '../identities/state.js';
import { CONCURRENCY, type Target } from '../target.js';
import { ROOT_USER, SECTIONS, type Json, type Section } from '../types.js';
import { bucketChecker } from './buckets.js';

export interface Difference {
  readonly section: Section;
  readonly name: string;
  /** `secret`: the file has a secret key that startup does not set. `withheld`: no edit has asked for the change. */
  readonly cause: 'secret' | 'confirmation' | 'refusal' | 'withheld';
  /** Never contains a secret. */
  readonly problem: string;
}

export interface Resolution {
  /** Such as `user app`. */
  readonly subject: string;
  readonly advice: string;
  readonly command: string;
}

export function resolutionOf({ section, name, cause }: Difference, alias: string, path: string): Resolution {
  const apply = shell`mts apply ${alias} ${path}`;
  const editFirst = `${shell`vi ${path}`} && ${apply}`;
  const [advice, command] = {
    secret: [
      'If the secret key was revoked, delete it from the file or replace it; apply would put it back.',
      editFirst,
    ],
    confirmation: ['Review the changes with --dry-run, then confirm them.', shell`mts apply --yes ${alias} ${path}`],
    refusal: ['Correct the entry or the server, then apply the file.', editFirst],
    withheld: [
      'Change the file if the server is right. Otherwise review the changes with --dry-run, then apply it.',
      apply,
    ],
  }[cause] as [string, string];
  return { subject: `${SECTIONS[section].kind} ${name}`, advice, command };
}

const differsIn = (fields: readonly string[]): string => `it differs from the file in ${fields.join(', ')}`;
const MISSING = 'the file declares it, but it does not exist';

/** @param skipped the reasons why the start has skipped entries, such as `user app` */
export async function findDifferences(
  target: Target,
  file: ProvisioningFile,
  skipped: ReadonlyMap<string, string>,
  isTemporary: (error: unknown) => boolean,
): Promise<Difference[]> {
  const check = bucketChecker(target, file, isTemporary);
  const existing = new Set((await target.s3.listBuckets()).map(({ name }) => name));
  const buckets = await mapParallel([...file.declared.buckets], CONCURRENCY, async ([name, settings]) => {
    const { fields, confirmation, refusal } = await check(name, settings);
    const of = (cause: Difference['cause'], problem: string): Difference[] => [
      { section: 'buckets', name, cause, problem },
    ];
    if (refusal !== undefined) return of('refusal', refusal);
    if (fields === undefined) return [];
    if (confirmation !== undefined) return of('confirmation', `the change needs a confirmation: ${confirmation}`);
    return of('withheld', existing.has(name) ? differsIn(fields) : MISSING);
  });
  const hasIdentities = IDENTITY_SECTIONS.some((section) => file.declared[section].size > 0);
  const current = hasIdentities ? await readIdentities(target) : undefined;
  const identities = IDENTITY_SECTIONS.flatMap((section) =>
    [...file.declared[section].keys()].flatMap(
      (name) => (current && identityDifference(file, current, section, name)) ?? [],
    ),
  );
  return [...buckets.flat(), ...identities].map((difference) => {
    const reason = skipped.get(`${SECTIONS[difference.section].kind} ${difference.name}`);
    return reason === undefined ? difference : { ...difference, cause: 'refusal', problem: reason };
  });
}

function identityDifference(
  { declared }: ProvisioningFile,
  current: ServerIdentities,
  section: IdentitySection,
  name: string,
): Difference | undefined {
  const [written = {}, now]: (Json | undefined)[] = [declared[section].get(name), current[section].get(name)];
  const isOfRoot = written['user'] === ROOT_USER && !current.users.has(ROOT_USER);
  const entry: Json = isOfRoot ? { ...written, user: current.caller.user } : written;
  const of = (cause: Difference['cause'], problem: string): Difference => ({ section, name, cause, problem });
  const hasExpired = (key: Json): boolean => Date.parse(String(key['expiration'])) <= Date.now();
  if (hasExpired(entry) && (now === undefined || hasExpired(now) || now['status'] === 'disabled')) return undefined;
  const fields = Object.keys(entry).filter((field) =>
    field === 'policy'
      ? !isSamePolicy(now?.[field] as Json, entry[field] as Json)
      : unordered(now?.[field]) !== unordered(entry[field]),
  );
  if (section === 'users' && current.held.has(name)) fields.push(`the policy ${HOLD_POLICY}`);
  if (now !== undefined && fields.length === 0) return undefined;
  for (const [field, other] of [
    ['policies', 'policies'],
    ['members', 'users'],
    ['user', 'users'],
  ] as const) {
    const unknown = ([entry[field] ?? []].flat() as string[]).find(
      (one) => !current[other].has(one) && !declared[other].has(one) && one !== current.caller.user,
    );
    if (unknown !== undefined) return of('refusal', `${unknown} is not among the ${other} of the file or the server`);
  }
  const problem = now === undefined ? MISSING : differsIn(fields);
  if (fields.includes('secretKey')) return of('secret', problem);
  const lacksSecret = now === undefined && (section === 'users' || section === 'accessKeys');
  return lacksSecret
    ? of('refusal', 'it does not exist, and the file has no secretKey for it')
    : of('withheld', problem);
}
