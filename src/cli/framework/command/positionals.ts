/** Positional arguments. One declaration gives the help and the number of arguments that a command accepts. */
import { Args, type Interfaces } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';

/** `list` is one or more. */
type Count = 'one' | 'optional' | 'list' | 'optional list';

export function argument(description: string, count: Count = 'one'): Interfaces.ArgInput[string] {
  const required = count === 'one' || count === 'list';
  const multiple = count === 'list' || count === 'optional list';
  return { ...Args.string({ description }), required, multiple };
}

/** The one argument of commands that take locations. */
export function targetArguments(count: Count = 'list'): Interfaces.ArgInput {
  return { target: argument('ALIAS/BUCKET/PREFIX, or a local path', count) };
}

const REPORTING_FLAGS = new WeakMap<object, readonly string[]>();

/**
 * Declares the first argument of a command that can report on a server. If the user omits the argument, a default alias
 * is used (see the help text below). `reportingFlags` lists the command's flags that change nothing on the server. Any
 * other flag, apart from the global ones, requires the user to name the server. So a flag that is added later cannot
 * change a default server by accident.
 */
export function defaultAlias(
  reportingFlags: readonly string[] = [],
  description = 'ALIAS',
  count: 'optional' | 'optional list' = 'optional',
): Interfaces.ArgInput[string] {
  const declared = argument(`${description} [default: MTS_ALIAS, the only alias, or this node's service]`, count);
  REPORTING_FLAGS.set(declared, reportingFlags);
  return declared;
}

export function takesDefaultAlias(args: Interfaces.ArgInput, givenFlags: readonly string[]): boolean {
  const [first] = Object.values(args);
  const allowed = first && REPORTING_FLAGS.get(first);
  return allowed !== undefined && givenFlags.every((flag) => allowed.includes(flag));
}

/** True if the command cannot run without a value, whether the user or the default alias supplies it. */
export const isNeeded = (declared: Interfaces.ArgInput[string]): boolean =>
  declared.required === true || REPORTING_FLAGS.has(declared);

/** The smallest and the largest number of arguments that the declarations allow. */
export function countsOf(args: Interfaces.ArgInput): readonly [least: number, most: number] {
  const all = Object.values(args);
  return [all.filter(isNeeded).length, all.some(({ multiple }) => multiple) ? Infinity : all.length];
}

/** Missing or surplus arguments. `usage` is printed below the message, except with --json. */
export class ArgumentError extends UsageError {
  constructor(
    message: string,
    hint: string | undefined,
    readonly usage: readonly string[],
  ) {
    super(message, hint);
  }
}
