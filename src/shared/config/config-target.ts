/**
 * Parses and formats the name of a subsystem and target, and formats invalid values for error messages.
 *
 * A subsystem is a group of settings, such as `api`. A target is one instance of a subsystem, such as `primary` in
 * `notify_webhook:primary`. Every subsystem also has an unnamed target.
 */
import { closest, UsageError } from '../base/index.js';
import { MAIN_TARGET } from './stored.js';
import { subsystemNamed, SUBSYSTEMS } from './table/index.js';
import type { Setting, Subsystem } from './table/setting.js';

export interface ConfigTarget {
  readonly subsystem: Subsystem;
  readonly target: string;
}

/** Parses a name such as `api` or `notify_webhook:primary`. Throws a UsageError. */
export function parseConfigTarget(text: string): ConfigTarget {
  const [name = '', named = ''] = text.split(/:(.*)/s);
  const target = named || MAIN_TARGET;
  const subsystem = subsystemNamed(name);
  if (subsystem === undefined) {
    const names = SUBSYSTEMS.map((one) => one.name);
    const meant = closest(name, names);
    throw new UsageError(
      `unknown configuration subsystem ${quoted(name)}`,
      meant === undefined ? `valid subsystems are ${names.join(', ')}` : `did you mean ${meant}?`,
    );
  }
  if (target !== MAIN_TARGET && subsystem.hasTargets !== true)
    throw new UsageError(`${name} does not support named targets`, `did you mean ${name}?`);
  return { subsystem, target };
}

export const nameOf = ({ subsystem, target }: ConfigTarget): string =>
  target === MAIN_TARGET ? subsystem.name : `${subsystem.name}:${target}`;

/** Formats an invalid value for an error message. Hides secrets, and URLs that may contain a password. */
export const shown = ({ isSecret, type }: Setting, text: string): string =>
  isSecret === true || (/^ur[il]$/.test(type) && text.includes('@')) ? 'an invalid value' : quoted(text);

export const quoted = (text: string): string => JSON.stringify(cut(text));

const LENGTH_MAX = 100;

export const cut = (text: string): string => (text.length > LENGTH_MAX ? `${text.slice(0, LENGTH_MAX)}…` : text);
