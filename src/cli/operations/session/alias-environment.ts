/**
 * Reads aliases from `MC_HOST_<alias>` environment variables, and from lines of the same form in the file that
 * MC_CONFIG_ENV_FILE names. `MTS_HOST_<alias>` and MTS_CONFIG_ENV_FILE work in the same way.
 */
import { UsageError } from '../../../shared/base/index.js';
import { ALIAS_NAME, parseAliasUrl, type Alias } from '../../../shared/client/index.js';
import { readSettings } from '../input/settings-file.js';

const VARIABLE = /^(MTS|MC)_HOST_(.+)$/;

/** Returns the alias with that name. Errors in other aliases are ignored. */
export function aliasFromEnvironment(name: string): Alias | undefined {
  refuseTokenService(name);
  for (const variable of [`MTS_HOST_${name}`, `MC_HOST_${name}`]) {
    const value = process.env[variable];
    if (value !== undefined && value !== '') return parseAliasUrl(name, value, 'env', variable);
  }
  return aliasesFromFile().get(name)?.();
}

export function aliasesFromEnvironment(): Alias[] {
  const variables = Object.keys(process.env).flatMap((variable) => VARIABLE.exec(variable)?.[2] ?? []);
  const names = new Set([...variables, ...aliasesFromFile().keys()]);
  return [...names].filter((name) => ALIAS_NAME.test(name)).flatMap((name) => aliasFromEnvironment(name) ?? []);
}

/** Each URL is parsed only when its alias is requested. */
function aliasesFromFile(): ReadonlyMap<string, () => Alias> {
  const file = process.env['MTS_CONFIG_ENV_FILE'] || process.env['MC_CONFIG_ENV_FILE'];
  if (file === undefined || file === '') return new Map();
  const text = readSettings(file);
  if (text === undefined)
    throw new UsageError(
      `MC_CONFIG_ENV_FILE is set to ${file}, which does not exist.`,
      'Correct the path, or unset the variable.',
    );
  const found = new Map<string, () => Alias>();
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    const match = /^\s*(?:export\s+)?([^\s=#]+)\s*=\s*(.*?)\s*$/.exec(line);
    if (match === null) {
      if (/^\s*(#|$)/.test(line)) continue;
      throw new UsageError(
        `Line ${index + 1} of ${file} does not have the format MC_HOST_alias=https://ACCESSKEY:SECRETKEY@host:port.`,
      );
    }
    const [, variable = '', quoted = ''] = match;
    const name = VARIABLE.exec(variable)?.[2];
    const value = quoted.replace(/^(["'])(.*)\1$/, '$2');
    // As in mc, a line may also be `ALIAS=URL`, without the `MC_HOST_` prefix. Such a line is skipped as an unrelated
    // variable if its value is not a URL.
    if (name === undefined && !/^https?:\/\//i.test(value)) continue;
    const alias = name ?? variable;
    found.set(alias, () => parseAliasUrl(alias, value, file, `${variable} in line ${index + 1} of ${file}`));
  }
  return found;
}

function refuseTokenService(name: string): void {
  const variable = `MC_STS_ENDPOINT_${name}`;
  if (process.env[variable])
    throw new UsageError(
      `${variable} is set, but mts does not support fetching credentials from an STS endpoint.`,
      `Obtain temporary credentials, set MC_HOST_${name}=https://ACCESSKEY:SECRETKEY:SESSIONTOKEN@host, and ` +
        `unset ${variable}.`,
    );
}
