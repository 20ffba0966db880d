/** What differs between a server and the provisioning file that it started with, and the command that resolves it. */
import { shell } from '../../base/index.js';
import { SECTION_NAMES, SECTIONS, subjectOf, type Section } from '../types.js';
import { planStart } from './plan.js';
import type { Start } from './types.js';

export interface Difference {
  readonly section: Section;
  readonly name: string;
  /**
   * - `secret`: the file has a secret key that was since replaced or removed on the server.
   * - `confirmation`: the change is risky, and needs the operator's confirmation in `mts apply`.
   * - `refusal`: the server refuses the change.
   * - `withheld`: the change needs no confirmation, but has not been made yet.
   */
  readonly cause: 'secret' | 'confirmation' | 'refusal' | 'withheld';
  /** Never contains a secret. */
  readonly problem: string;
}

export function resolutionOf({ section, name, cause }: Difference, alias: string, path: string) {
  const apply = shell`mts apply ${alias} ${path}`;
  const editFirst = `${shell`vi ${path}`} && ${apply}`;
  const review = 'Change the file if the server is right. Otherwise review all changes with --dry-run, then';
  const [advice, command] = {
    secret: ['Replace the secret key in the file, or delete it. Only a confirmed "mts apply" puts it back.', editFirst],
    confirmation: [`${review} confirm them.`, apply],
    refusal: ['Correct the entry or the server, then apply the file or restart.', editFirst],
    withheld: [`${review} apply them.`, apply],
  }[cause] as [string, string];
  return { subject: subjectOf([section, name]), advice, command };
}

/**
 * @param outlook why a `withheld` change has not been made; it is appended to the `problem` of such a difference
 * @param failures the reasons for the requests that the server has rejected, keyed by entry, such as `user app`
 */
export async function findDifferences(
  start: Start,
  outlook = '',
  failures: ReadonlyMap<string, string> = new Map(),
): Promise<Difference[]> {
  const { plan, skipped } = await planStart(start);
  const declined = skipped.map(({ place: [section, name, field], cause, reason }): Difference => {
    if (cause === 'refusal') return { section, name, cause, problem: reason };
    const meanwhile =
      field === 'lifecycle' ? '; until then, an earlier rule is off if it expires more than the file' : '';
    const problem = `its ${field} needs a confirmation: ${reason}${meanwhile}`;
    return { section, name, cause: field === 'secretKey' ? 'secret' : cause, problem };
  });
  const pending = plan.changes.map(({ action, kind, name, fields }): Difference => {
    const section = SECTION_NAMES.find((one) => SECTIONS[one].kind === kind) as Section;
    const failure = failures.get(`${kind} ${name}`);
    const differs = `it differs in ${fields.map(({ field }) => field).join(', ')}`;
    const state = { create: 'it does not exist', update: differs, remove: 'it is to be removed' }[action];
    return { section, name, cause: failure ? 'refusal' : 'withheld', problem: `${state}; ${failure ?? outlook}` };
  });
  return [...declined, ...pending];
}
