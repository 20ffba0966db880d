/** The server configuration in the text form of `mts admin config`, and the calls that apply an edit to it. */
import { adminPath } from '../base/admin.js';
import type { Consent } from '../base/consent.js';
import { expectUnchanged } from '../base/documents.js';
import { call } from '../base/http.js';
import { t } from '../base/text.js';

export interface Config {
  /**
   * The configuration line of each target, keyed by its first word, such as `notify_webhook:primary` or `api`. The
   * server leaves secrets that are set out of the lines.
   */
  readonly targets: ReadonlyMap<string, string>;
  /** The environment variables that override these settings, as `NAME=value`. */
  readonly variables: readonly string[];
}

export async function readConfig(subsystem: string, signal?: AbortSignal): Promise<Config> {
  const text = await (await call(adminPath('get-config-kv', { key: subsystem }), { signal })).text();
  const variables = text.split('\n').flatMap((line) => (line.startsWith('#') ? [line.slice(2)] : []));
  return { targets: targetsIn(subsystem, text), variables };
}

/** Rejects if one of the targets in `names` differs on the server from `seen`, the configuration that the user saw. */
export async function expectTargets(
  subsystem: string,
  seen: Config,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { targets } = await readConfig(subsystem, signal);
  for (const name of names) expectUnchanged(seen.targets.get(name), targets.get(name));
}

/** Splits `text` into lines by target name. Throws for a line of another subsystem and for a duplicate target. */
export function targetsIn(subsystem: string, text: string): ReadonlyMap<string, string> {
  const targets = new Map<string, string>();
  for (const line of text.split('\n').map((one) => one.trim())) {
    if (line === '' || line.startsWith('#')) continue;
    const [name = ''] = line.split(/\s/);
    if (name.split(':')[0] !== subsystem) throw new Error(t('Every line must start with {name}.', { name: subsystem }));
    if (targets.has(name)) throw new Error(t('The target {name} already exists.', { name }));
    targets.set(name, line);
  }
  return targets;
}

/** Parses the keys and values of a line such as `api requests_max=0 cors_allow_origin="a b"`. */
export const valuesIn = (line = ''): ReadonlyMap<string, string> =>
  new Map(
    [...line.matchAll(/\s(\w+)=(?:"(.*?)"(?=\s|$)|(\S*))/g)].map(([, key = '', quoted, plain = '']) => [
      key,
      quoted ?? plain,
    ]),
  );

/** Returns a message that says when the change takes effect. */
function outcomeOf({ headers }: Response): string {
  const ignored = headers.get('x-mts-config-idle');
  if (ignored !== null) return t('Saved, but mts does not use these settings: {names}', { names: ignored });
  return headers.has('x-minio-config-applied')
    ? t('Saved. The change is in effect.')
    : t('Saved. Restart the servers to apply the change.');
}

const set = async (lines: readonly string[]): Promise<string> =>
  outcomeOf(await call(adminPath('set-config-kv'), { method: 'PUT', body: lines.join('\n') }));

/** Sets some keys of `name`, which is `subsystem` or `subsystem:target`. Returns a message for the user. */
export async function saveValues(
  _: Consent,
  name: string,
  seen: Config,
  changes: Readonly<Record<string, string>>,
): Promise<string> {
  // The server ends a value at a quote that is followed by a space, and would read the rest as further keys.
  const [ambiguous] = Object.entries(changes).find(([, value]) => /"\s/.test(value)) ?? [];
  if (ambiguous !== undefined)
    throw new Error(t('The value of {name} cannot contain a double quote followed by a space.', { name: ambiguous }));
  const { targets } = await readConfig(name.split(':')[0] ?? '');
  expectUnchanged(seen.targets.has(name), targets.has(name));
  const before = valuesIn(seen.targets.get(name));
  const current = valuesIn(targets.get(name));
  for (const key of Object.keys(changes)) expectUnchanged(before.get(key), current.get(key));
  // The server enables a subsystem or target when it receives a line without `enable`. Send the current value of
  // `enable` again, so that editing a disabled one does not enable it.
  const enable = current.get('enable');
  const pairs = Object.entries({ ...(enable !== undefined && { enable }), ...changes });
  return set([`${name} ${pairs.map(([key, value]) => `${key}="${value}"`).join(' ')}`]);
}

export const removedTargets = (seen: Config, wanted: Config['targets']): readonly string[] =>
  [...seen.targets.keys()].filter((name) => !wanted.has(name));

/**
 * Writes the targets that are new or changed in `wanted`, and removes the targets of `seen` that `wanted` lacks.
 * Returns a message for the user.
 */
export async function saveTargets(
  consent: Consent,
  subsystem: string,
  seen: Config,
  wanted: Config['targets'],
): Promise<string> {
  const edited = [...wanted].filter(([name, line]) => seen.targets.get(name) !== line);
  const removed = removedTargets(seen, wanted);
  const current = await readConfig(subsystem);
  for (const name of [...edited.map(([one]) => one), ...removed])
    expectUnchanged(seen.targets.get(name), current.targets.get(name));
  // The server keeps a key that a line omits, so deleted keys are cleared explicitly.
  const lines = edited.map(([name, line]) => {
    const kept = valuesIn(line);
    const cleared = [...valuesIn(seen.targets.get(name)).keys()].filter((key) => key !== 'enable' && !kept.has(key));
    return [line, ...cleared.map((key) => `${key}=""`)].join(' ');
  });
  const outcome = lines.length === 0 ? t('No changes.') : await set(lines);
  if (removed.length === 0) return outcome;
  const answer = await call(adminPath('del-config-kv'), { method: 'DELETE', consent, body: removed.join('\n') });
  const { targets } = await readConfig(subsystem);
  const name = removed.find((one) => one !== subsystem && targets.has(one));
  if (name !== undefined)
    throw new Error(t('{name} is still defined by environment variables. Remove it there.', { name }));
  return lines.length === 0 ? outcomeOf(answer) : outcome;
}
