/** What differs between a server and the provisioning file that it started with, and the command that resolves it. */
import { shell } from '../../base/index.js';
import { SECTION_NAMES, SECTIONS, subjectOf, type Section } from '../types.js';
import { planStart } from './plan.js';
import type { Start } from './types.js';

export interface Difference {
  readonly section: Section;
  readonly name: string;
  /**
   * `secret`: the file has a secret key that was since replaced or removed on the server. `withheld`: the change needs
   * no confirmation from the operator, but is yet to be made.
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
 * @param outlook ends the message of a difference that was neither skipped nor rejected: why it has not been applied
 * @param failures why the server has rejected requests, by entry, such as `user app`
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
