/** mc's global flags, and their defaults from the environment. */
import { Flags, type Interfaces } from '@oclif/core';

export const globalFlags = {
  'config-dir': Flags.string({
    char: 'C',
    description: 'directory that contains config.json [default: ~/.mts, env MTS_CONFIG_DIR or MC_CONFIG_DIR]',
    helpGroup: 'GLOBAL',
  }),
  json: Flags.boolean({ description: 'print one JSON object per line [env MTS_JSON or MC_JSON]', helpGroup: 'GLOBAL' }),
  quiet: Flags.boolean({
    char: 'q',
    description: 'disable the progress bar [env MTS_QUIET or MC_QUIET]',
    helpGroup: 'GLOBAL',
  }),
  'no-color': Flags.boolean({
    description: 'disable colored output [env MTS_NO_COLOR, MC_NO_COLOR or NO_COLOR]',
    helpGroup: 'GLOBAL',
  }),
  debug: Flags.boolean({
    description: 'print HTTP requests and responses to stderr [env MTS_DEBUG or MC_DEBUG]',
    helpGroup: 'GLOBAL',
  }),
  insecure: Flags.boolean({
    description: 'skip TLS certificate verification [env MTS_INSECURE or MC_INSECURE]',
    helpGroup: 'GLOBAL',
  }),
  resolve: Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description: 'resolve a host name to a fixed address: HOST[:PORT]=IP',
    helpGroup: 'GLOBAL',
  }),
  'limit-upload': Flags.string({ description: 'limit the upload rate per second, e.g. 10MiB', helpGroup: 'GLOBAL' }),
  'limit-download': Flags.string({
    description: 'limit the download rate per second, e.g. 10MiB',
    helpGroup: 'GLOBAL',
  }),
  'custom-header': Flags.string({
    char: 'H',
    multiple: true,
    multipleNonGreedy: true,
    description: 'add a header to every request: key:value',
    helpGroup: 'GLOBAL',
  }),
  'disable-pager': Flags.boolean({
    aliases: ['dp'],
    hidden: true,
    description: 'ignored; accepted for mc compatibility',
  }),
};

export const fromEnvironment = (name: string): string | undefined =>
  process.env[`MTS_${name}`] ?? process.env[`MC_${name}`];
export const isOn = (value: string | undefined): boolean =>
  value !== undefined && !['', '0', 'false', 'off', 'no'].includes(value.toLowerCase());

/** Fills what the command line left out from MTS_* and MC_* variables. */
export function withEnvironment<F extends Interfaces.InferredFlags<typeof globalFlags>>(flags: F): F {
  const filled: Record<string, unknown> = { ...flags };
  for (const [name, variable] of [
    ['json', 'JSON'],
    ['quiet', 'QUIET'],
    ['no-color', 'NO_COLOR'],
    ['debug', 'DEBUG'],
    ['insecure', 'INSECURE'],
  ] as const) {
    filled[name] = flags[name] ?? isOn(fromEnvironment(variable));
  }
  for (const [name, variable] of [
    ['limit-upload', 'LIMIT_UPLOAD'],
    ['limit-download', 'LIMIT_DOWNLOAD'],
  ] as const) {
    const value = flags[name] ?? fromEnvironment(variable);
    if (value !== undefined && value !== '') filled[name] = value;
  }
  const resolve = fromEnvironment('RESOLVE');
  if (flags.resolve === undefined && resolve) filled['resolve'] = resolve.split(',');
  return filled as F;
}
