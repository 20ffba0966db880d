/** The three states that a start compares: the server, the file of the previous start, and the new file. */
import { mapParallel } from '../../base/index.js';
import { readSettings, SETTING_NAMES } from '../buckets/settings.js';
import { readIdentities, type ServerIdentities } from '../identities/state.js';
import { CONCURRENCY, type Target } from '../target.js';
import { SECTION_NAMES, type Declared, type Entries, type Json, type Section } from '../types.js';

export interface ServerState extends ServerIdentities {
  /** All buckets, with the declared settings that could be read. */
  readonly buckets: ReadonlyMap<string, Entries['buckets']>;
}

export interface Versions<T> {
  readonly current: T;
  /** Undefined if the previous file did not declare it. */
  readonly previous: T | undefined;
  readonly next: T;
}

export const ACCOUNT_SECTIONS = ['users', 'accessKeys'] as const;

/** Replaces each entry, and drops those for which `convert` returns undefined. */
export function mapEntries(
  declared: Declared,
  convert: (entry: Json, section: Section, name: string) => Json | undefined,
): Declared {
  const sections = SECTION_NAMES.map((section) => {
    const entries = [...declared[section]].map(([name, entry]) => [name, convert(entry, section, name)] as const);
    return [section, new Map(entries.filter(([, entry]) => entry !== undefined))];
  });
  return Object.fromEntries(sections) as Declared;
}

export const NOTHING_DECLARED = Object.fromEntries(
  SECTION_NAMES.map((section) => [section, new Map()]),
) as unknown as Declared;

/** @param isTemporary true for the errors that end the reading; a setting with another error is left out */
export async function readServer(
  target: Target,
  declared: Declared,
  isTemporary: (error: unknown) => boolean,
): Promise<ServerState> {
  const buckets = await mapParallel(await target.s3.listBuckets(), CONCURRENCY, async ({ name }) => {
    const settings: Entries['buckets'] = {};
    for (const setting of SETTING_NAMES.filter((one) => one in (declared.buckets.get(name) ?? {})))
      try {
        Object.assign(settings, await readSettings(target, name, [setting]));
      } catch (error) {
        if (isTemporary(error)) throw error;
      }
    return [name, settings] as const;
  });
  return { ...(await readIdentities(target)), buckets: new Map(buckets) };
}

/** The accounts for which the file has a secret key that the server does not have now. */
export const differingSecrets = (declared: Declared, current: ServerIdentities): Map<string, string> =>
  new Map(
    ACCOUNT_SECTIONS.flatMap((section) =>
      [...declared[section]].flatMap(([name, { secretKey }]) =>
        secretKey === undefined || secretKey === current[section].get(name)?.secretKey
          ? []
          : [[name, secretKey] as const],
      ),
    ),
  );
